import { partitionName } from '@commitlog/api';
import type { ListOptions, LogDescription, Logs } from '@commitlog/client';
import { hasErrorCode } from '@commitlog/runtime';

/** The partitioned log with this name, if the client may use one of its partitions. */
export async function findPartitioned(logs: Logs, name: string): Promise<LogDescription | undefined> {
  // The log with exactly this name comes first.
  for await (const first of logs.list({ prefix: name, partitioned: true }))
    return first.name === name ? first : undefined;
  return undefined;
}

export async function listPartitioned(logs: Logs, options: ListOptions = {}): Promise<readonly LogDescription[]> {
  const found: LogDescription[] = [];
  for await (const log of logs.list({ ...options, partitioned: true })) found.push(log);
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

/** Whether a call for one log fails in this way for the name of a partitioned log. */
export function mayBePartitioned(error: unknown): boolean {
  return hasErrorCode(error, 'LOG_NOT_FOUND', 'PERMISSION_DENIED');
}
