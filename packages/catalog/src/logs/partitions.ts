import { partitionName, partitionsMax } from '@commitlog/api';
import { CatalogError } from '../records/catalog-error.js';
import type { CatalogLog } from '../records/catalog-types.js';
import type { LogNames } from './log-names.js';

/**
 * The names of the logs in a partitioned log.
 *
 * @throws CatalogError `invalid`
 */
export function partitionNames(name: string, count: number): readonly string[] {
  if (Number.isSafeInteger(count) && count >= 1 && count <= partitionsMax) {
    return Array.from({ length: count }, (_, at) => partitionName(name, at));
  }
  throw new CatalogError('invalid', `partitions: expected 1 to ${partitionsMax}, got ${count}`, {
    field: 'partitions',
  });
}

/**
 * Reads partitions that are ordinary logs, with every change that was answered before the call.
 *
 * @returns all of them, or none
 * @throws CatalogError `exists` if there is another number of them: a key would select another log
 */
export async function findPartitions(
  names: LogNames,
  { name, count }: { readonly name: string; readonly count: number },
): Promise<readonly CatalogLog[]> {
  let logs = await readPartitions(names, name, count);
  // Another call may have created all partitions after the first one was read.
  if (logs.length > 0 && logs[0]!.name !== partitionName(name, 0)) logs = await readPartitions(names, name, count);
  const missing = logs.findIndex((log, at) => log.name !== partitionName(name, at));
  if (missing !== -1) {
    const message = `"${partitionName(name, missing)}" is missing among the partitions of "${name}": undelete it, or delete the others, too`;
    throw new CatalogError('exists', message);
  }
  if (logs.length === 0 || logs.length === count) return logs;
  const found = logs.length > partitionsMax ? `more than ${partitionsMax}` : logs.length;
  throw new CatalogError('exists', `${otherCount(name, found, count)}. If the last ones were deleted, undelete them`);
}

export function otherCount(name: string, found: number | string, expected: number): string {
  return `"${name}" has ${found} partitions, expected ${expected}: with another number, the records of a key would be in two logs. Use the same number, or another name`;
}

/** Reads the first `count` partitions and those that follow without a gap, one after the other. */
async function readPartitions(names: LogNames, name: string, count: number): Promise<readonly CatalogLog[]> {
  const logs: CatalogLog[] = [];
  for (let at = 0, isOver = false; at < count || (!isOver && at <= partitionsMax); at += 1) {
    const found = await names.ownerOf(partitionName(name, at), { isCurrent: at === 0 });
    isOver = found === undefined;
    if (found !== undefined) logs.push(found.log);
  }
  return logs;
}
