import { lettersNameOf, partitionName, sourceNameOf } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { decodeLog, keys, ownCopy, partitionedNameOf } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { type Clock, Pace } from '@commitlog/runtime';
import type { IndexedLog } from '../logs/log-index.js';
import { isPrefix } from '../logs/patterns.js';
import type { ConsumeRules } from '../logs/selections.js';
import { isBacklog, subscribersOf } from '../logs/subscriptions.js';
import type { Group } from '../state/group.js';
import { keysMax } from '../state/key-limits.js';

/** A log that this node stores. */
export type LocalLog = Pick<
  IndexedLog,
  'id' | 'name' | 'partitioned' | 'createdMs' | 'isForDeadLetters' | 'deadLettersOf'
>;

/** A group in this node's copy of the store. */
export interface ScannedGroup extends Pick<Group, 'name' | 'record' | 'createRevision'> {
  /** The ids of the logs in which it has a cursor. */
  readonly begun: Set<string>;
}

export interface WaitingLogsComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly access: ConsumeRules['access'];
}

/** Number of logs that are checked without a pause. */
const pageLogs = 500;

/**
 * Finds the logs that wait for the first member of a group, without asking the coordinator. Checks
 * at most as many pairs as there can be cursors.
 */
export async function* waitingLogs(
  groups: Iterable<ScannedGroup>,
  logs: readonly LocalLog[],
  { store, clock, access }: WaitingLogsComponents,
): AsyncGenerator<{ readonly group: string; readonly log: string }, void, undefined> {
  const sorted = logs.toSorted((one, other) => (one.name < other.name ? -1 : 1));
  const sources = new Map<string, CatalogLog | undefined>();
  const pace = new Pace({ clock }, pageLogs);
  let checked = 0;
  for (const group of groups) {
    const { subscriptions = [] } = group.record;
    const find = subscribersOf(subscriptions, { access, index: sources });
    const patterns = new Set(subscriptions.flatMap((each) => each.patterns));
    for (const log of new Set([...patterns].flatMap((pattern) => matching(sorted, pattern)))) {
      if (group.begun.has(log.id)) continue;
      checked += 1;
      if (checked > keysMax.existingGroup) return;
      if (!pace.tryNext()) await pace.next();
      if (log.deadLettersOf !== undefined && !sources.has(log.deadLettersOf)) {
        const source = await store.get(keys.log(log.deadLettersOf), ownCopy);
        sources.set(log.deadLettersOf, source && decodeLog(source));
      }
      const subscribers = find({ ...log, sharedName: await sharedNameOf(sources.get(log.deadLettersOf ?? ''), store) });
      if (subscribers.length === 0) continue;
      const createRevision = (await store.get(keys.log(log.id), ownCopy))?.createRevision ?? 0;
      if (isBacklog({ ...log, createRevision }, group, subscribers)) yield { group: group.name, log: log.id };
    }
  }
}

function matching(sorted: readonly LocalLog[], pattern: string): readonly LocalLog[] {
  // All characters of names are between the space and `~`.
  const between = (first: string, last: string) =>
    sorted.slice(countBefore(sorted, first), countBefore(sorted, first + last));
  if (isPrefix(pattern)) return between(pattern.slice(0, -1), '~');
  const source = sourceNameOf(pattern);
  return [
    ...between(pattern, ' '),
    ...between(`${pattern}/`, '~').filter((log) => log.partitioned === pattern),
    ...(source === undefined ? [] : between(`${source}/`, '~').filter((log) => log.isForDeadLetters)),
  ];
}

/** See `IndexedLog.sharedName`. */
async function sharedNameOf(source: CatalogLog | undefined, store: SystemStore): Promise<string | undefined> {
  const partitioned = source && partitionedNameOf(source);
  if (partitioned === undefined) return undefined;
  const name = lettersNameOf(partitioned);
  // A partitioned log may have the name too.
  const owners = await Promise.all([name, partitionName(name, 0)].map((each) => store.get(keys.name(each), ownCopy)));
  return owners.some((owner) => owner !== undefined) ? undefined : name;
}

function countBefore(sorted: readonly LocalLog[], name: string): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]!.name < name) low = middle + 1;
    else high = middle;
  }
  return low;
}
