/*
 * What the names in a policy stand for. This follows from a name alone, so that a decision comes
 * before the lookup of a log, and `commitlog acl check` needs no cluster.
 */

/** What a request is about. A log and a consumer group can have the same name. */
export type NameKind = 'log' | 'group';

const groupPrefix = 'group:';
/** As in `@commitlog/api`, which this package does not depend on. */
const partitionsMax = 1024;
const scheduleEnd = '..schedule';
const deadLetterEnd = /(\.[0-9a-f]{8}(-\d)?)?\.dead$/;

/** Reads the name in a rule. `group:billing` names only the group. */
export function parseRuleName(text: string): { readonly name: string; readonly isGroupOnly: boolean } {
  const isGroupOnly = text.startsWith(groupPrefix);
  return { name: isGroupOnly ? text.slice(groupPrefix.length) : text, isGroupOnly };
}

/** How a rule names a consumer group alone: `group:billing`. */
export function groupRuleName(group: string): string {
  return `${groupPrefix}${group}`;
}

/** The name of the source of a dead-letter log: `orders` for `orders.dead`. Other names stay. */
export function formerSourceOf(name: string): string {
  return name.replace(deadLetterEnd, '');
}

/**
 * The logs that lend their permissions to a schedule log: `orders` and `orders/0` for
 * `orders..schedule`. Either is enough here. Once the broker knows which kind of log `orders` is,
 * it checks that one, or all its partitions.
 *
 * @returns `undefined` for any other name
 */
export function scheduleTargetsOf(log: string): readonly [plain: string, partition: string] | undefined {
  if (!log.endsWith(scheduleEnd)) return undefined;
  const target = log.slice(0, -scheduleEnd.length);
  return [target, `${target}/0`];
}

/** The partitioned log of a partition or its dead letters: `orders` for `orders/3.dead`. */
export function partitionedLogOf(log: string): string | undefined {
  const [, name, index, rest] = /^(.+)\/(0|[1-9]\d*)(\.[^/]*)?$/.exec(log) ?? [];
  if (name === undefined || Number(index) >= partitionsMax) return undefined;
  let end = rest ?? '';
  // A group that reads dead letters can write dead letters of its own.
  while (deadLetterEnd.test(end)) end = formerSourceOf(end);
  return end === '' ? name : undefined;
}
