import { partitionName } from '@commitlog/api';
import type { ListOptions, LogDescription, Logs } from '@commitlog/client';
import { hasErrorCode } from '@commitlog/runtime';

/** The log with this name, if the client may use it. `describe` needs the permission `admin`. */
export async function findLog(logs: Logs, name: string, options?: ListOptions): Promise<LogDescription | undefined> {
  // The log with exactly this name comes first.
  for await (const first of logs.list({ ...options, prefix: name })) return first.name === name ? first : undefined;
  return undefined;
}

/** The partitioned log with this name, if the client may use one of its partitions. */
export function findPartitioned(logs: Logs, name: string): Promise<LogDescription | undefined> {
  return findLog(logs, name, { partitioned: true });
}

export async function listLogs(logs: Logs, options: ListOptions): Promise<LogDescription[]> {
  const found: LogDescription[] = [];
  for await (const log of logs.list(options)) found.push(log);
  return found;
}

/** The deleted logs that forks still read. They keep their names, and other lists lack them. */
export async function deletedSources(logs: Logs, prefix = '', sizes = false): Promise<LogDescription[]> {
  const found: LogDescription[] = [];
  for await (const log of logs.list({ prefix, forkSources: true, sizes })) if (log.state === 'deleted') found.push(log);
  return found;
}

/** The names of the partitions; an empty list for a plain log. */
export function partitionNames({ name, partitions = 0 }: LogDescription): readonly string[] {
  return Array.from({ length: partitions }, (_, index) => partitionName(name, index));
}

/** Puts partitioned logs in the place of their partitions. Ordered by name. */
export function folded(
  logs: readonly LogDescription[],
  partitioned: readonly LogDescription[],
): readonly LogDescription[] {
  const ids = new Set(partitioned.map(({ id }) => id));
  const others = logs.filter(({ partition }) => partition === undefined || !ids.has(partition.id));
  return [...others, ...partitioned].sort(
    (one, other) => Number(one.name > other.name) - Number(one.name < other.name),
  );
}

/** Gives each partitioned log the size of its listed partitions, unless one of those is unknown. */
export function withSummedSizes(
  partitioned: readonly LogDescription[],
  logs: readonly LogDescription[],
): readonly LogDescription[] {
  const sums = new Map<string, number>();
  for (const { partition, bytes = Number.NaN } of logs) {
    if (partition !== undefined) sums.set(partition.id, (sums.get(partition.id) ?? 0) + bytes);
  }
  return partitioned.map((log) => {
    const bytes = sums.get(log.id) ?? Number.NaN;
    return Number.isNaN(bytes) ? log : { ...log, bytes };
  });
}

/** Logs of the same size keep their order, and those of unknown size come last. */
export function largestFirst(logs: readonly LogDescription[]): readonly LogDescription[] {
  return logs.toSorted((one, other) => (other.bytes ?? -1) - (one.bytes ?? -1));
}

/** Whether a call for one log fails in this way for the name of a partitioned log. */
export function mayBePartitioned(error: unknown): boolean {
  return hasErrorCode(error, 'LOG_NOT_FOUND', 'PERMISSION_DENIED');
}
