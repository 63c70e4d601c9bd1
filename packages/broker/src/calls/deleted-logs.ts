import type { Catalog, CatalogLog, PartitionedLog } from '@commitlog/catalog';
import { isForksOnly, partitionNames } from '@commitlog/catalog';

/* Finds the logs that an undeletion brings back. */

/** The log with this name that was deleted last. An unfinished restore counts as the earliest. */
export async function lastDeleted(name: string, catalog: Catalog): Promise<CatalogLog | undefined> {
  const named = await catalog.find(name, { isCurrent: true, hasForksOnly: true });
  if (named !== undefined && isForksOnly(named.log)) return named.log;
  let latest: CatalogLog | undefined;
  for await (const log of listedLogs({ prefix: name, isDeleted: true }, catalog)) {
    // Logs with exactly this name come first.
    if (log.name !== name) break;
    if (rankOf(log) > rankOf(latest)) latest = log;
  }
  return latest;
}

/** The same for a partitioned log, or the deleted one with this id. */
export async function deletedPartitioned(
  name: string,
  id: string | undefined,
  catalog: Catalog,
): Promise<PartitionedLog | undefined> {
  let found: PartitionedLog | undefined;
  for await (const each of catalog.partitioned.list({ prefix: `${name} `, isDeleted: true })) {
    if (id === undefined ? rankOf(each) > rankOf(found) : each.id === id) found = each;
  }
  return found;
}

function rankOf(log: CatalogLog | PartitionedLog | undefined): number {
  if (log === undefined) return -1;
  return log.restore === undefined ? (log.deletedMs ?? 0) : 0;
}

/** The partitions of a deleted log. */
export async function deletedPartitions({ id, name, count }: PartitionedLog, catalog: Catalog): Promise<CatalogLog[]> {
  const logs: CatalogLog[] = [];
  // First those that forks read: they join the others when their last fork is deleted.
  for (const each of partitionNames(name, count)) {
    const named = await catalog.find(each, { hasForksOnly: true });
    if (named?.log.partition?.of === id) logs.push(named.log);
  }
  for await (const log of listedLogs({ prefix: `${name}/`, isDeleted: true }, catalog))
    if (log.partition?.of === id) logs.push(log);
  return logs;
}

/** The names of some logs, and of their dead-letter logs, which are renamed with them. */
export async function namesWithDeadLetters(logs: readonly CatalogLog[], catalog: Catalog): Promise<string[]> {
  const names = logs.map(({ name }) => name);
  for (const id of logs.flatMap(({ deadLetterLogs = [] }) => deadLetterLogs)) {
    const letters = await catalog.findById(id);
    if (letters !== undefined && letters.log.state !== 'purged') names.push(letters.log.name);
  }
  return names;
}

/** Where a list continues after a log. Deleted logs may share a name. */
export function placeOf({ name, id }: Pick<CatalogLog, 'name' | 'id'>, isDeleted = false): string {
  return isDeleted ? `${name} ${id}` : name;
}

/** The logs on all pages of a list. */
export async function* listedLogs(
  { after = '', ...filter }: NonNullable<Parameters<Catalog['list']>[0]>,
  catalog: Catalog,
): AsyncGenerator<CatalogLog, void, undefined> {
  for (let last = after; ;) {
    const { logs, hasMore } = await catalog.list({ ...filter, ...(last !== '' && { after: last }) });
    yield* logs;
    if (!hasMore || logs.length === 0) return;
    last = placeOf(logs.at(-1)!, filter.isDeleted);
  }
}
