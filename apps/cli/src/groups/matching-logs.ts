import { awaitedAncestors, defaultLog, type PartitionProgress, partitionName, sourceNameOf } from '@commitlog/api';
import type { Commitlog, CommitlogError } from '@commitlog/client';
import { findPartitioned, listLogs, partitionNames } from '../log-lists.js';

/** Number of logs whose permission is checked at the same time. */
const checksMax = 64;

/** The existing logs that match names and patterns, by the rules of the group coordinator. */
export async function matchingLogs(client: Commitlog, patterns: readonly string[]): Promise<string[]> {
  const found = new Set<string>();
  for (const pattern of patterns) {
    const isPrefix = pattern.endsWith('*');
    const prefix = isPrefix ? pattern.slice(0, -1) : pattern;
    // This log always exists, but is not in the catalog.
    if (isPrefix ? defaultLog.startsWith(prefix) : pattern === defaultLog) found.add(defaultLog);
    for await (const { name, deadLettersOf } of client.logs.list({ prefix })) {
      if (isPrefix ? deadLettersOf === undefined : name === pattern) found.add(name);
      // The log with exactly this name comes first.
      if (!isPrefix) break;
    }
    const partitioned = isPrefix || found.has(pattern) ? undefined : await findPartitioned(client.logs, pattern);
    // Fails if a partition is missing.
    for (const { name } of partitioned ? (await client.partitioned(pattern)).partitions : []) found.add(name);
    if (isPrefix || found.has(pattern) || partitioned !== undefined) continue;
    for (const name of await partitionLetters(client, pattern)) found.add(name);
  }
  return [...found];
}

/** The existing logs such as `orders/0.dead`, for the name `orders.dead`. */
async function partitionLetters({ logs }: Commitlog, name: string): Promise<string[]> {
  const sourceName = sourceNameOf(name);
  const source = sourceName !== undefined && (await findPartitioned(logs, sourceName));
  if (!source) return [];
  const listed = await listLogs(logs, { prefix: `${source.name}/` });
  const partitions = new Set(listed.filter(({ partition }) => partition?.id === source.id).map(({ id }) => id));
  return listed.filter(({ deadLettersOf = '' }) => partitions.has(deadLettersOf)).map((log) => log.name);
}

/**
 * Those of these logs that a group cannot begin, because it is before the end of an ancestor. An
 * unconfirmed end does not count: it may turn out to be reached.
 *
 * @param offsetIn how far the group gets in a log; `undefined` to ignore the log
 */
export async function waitingPartitions(
  client: Commitlog,
  logs: ReadonlySet<string>,
  offsetIn: (log: string) => number | undefined,
): Promise<string[]> {
  const found: string[] = [];
  if (logs.size === 0) return found;
  for (const whole of await listLogs(client.logs, { partitioned: true })) {
    const { name, partitions: count = 0, earlierPartitions: earlierCounts } = whole;
    if (earlierCounts === undefined || !partitionNames(whole).some((log) => logs.has(log))) continue;
    const listed = await listLogs(client.logs, { prefix: `${name}/` });
    const ends = new Map(listed.map((log) => [log.name, log.partition?.generationEnds]));
    const progressIn = (index: number): PartitionProgress | undefined => {
      const log = partitionName(name, index);
      const offset = offsetIn(log);
      return offset === undefined ? undefined : { offset, generationEnds: ends.get(log) };
    };
    for (const [at, log] of partitionNames(whole).entries()) {
      const awaited = awaitedAncestors(at, { count, earlierCounts }, progressIn);
      if (logs.has(log) && awaited.some(({ endOffset }) => endOffset !== undefined)) found.push(log);
    }
  }
  return found;
}

/** The names that match no log, but look like that of partitions which were not adopted. */
export async function unadoptedNames(client: Commitlog, patterns: readonly string[]): Promise<string[]> {
  const exists = async (name: string): Promise<boolean> => (await matchingLogs(client, [name])).length > 0;
  const found: string[] = [];
  for (const name of patterns.filter((pattern) => !pattern.endsWith('*'))) {
    if (!(await exists(name)) && (await exists(partitionName(name, 0)))) found.push(name);
  }
  return found;
}

/**
 * Finds the logs that the client may not consume. The cluster lists a log for any permission, so
 * only a read can tell.
 *
 * @param signal ends the search, because a read of an unavailable log waits
 * @throws CommitlogError if a log stays unavailable until the client's deadline
 */
export async function deniedLogs(client: Commitlog, logs: readonly string[], signal: AbortSignal): Promise<string[]> {
  const denied = new Set<string>();
  const check = async (log: string): Promise<void> => {
    try {
      // A read of the first record could wait for a transaction.
      for await (const _ of client.log(log).read({ from: 'end', consistency: 'committed', signal }).batches()) break;
    } catch (error) {
      const { code, retryable } = error as CommitlogError;
      if (code === 'PERMISSION_DENIED') denied.add(log);
      // After an outage, the result must not look complete.
      else if (retryable && !signal.aborted) throw error;
    }
  };
  for (let at = 0; at < logs.length && !signal.aborted; at += checksMax) {
    await Promise.all(logs.slice(at, at + checksMax).map(check));
  }
  return logs.filter((log) => denied.has(log));
}
