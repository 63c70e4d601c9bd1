import type { Catalog, CatalogLog, PartitionedLog } from '@commitlog/catalog';
import { isForksOnly, partitionNames } from '@commitlog/catalog/internal';

/* Finds the logs that an undeletion brings back. */

/** The log with this name that was deleted last. */
export async function lastDeleted(name: string, catalog: Catalog): Promise<CatalogLog | undefined> {
  const named = await catalog.find(name, { isCurrent: true, hasForksOnly: true });
  if (named !== undefined && isForksOnly(named.log)) return named.log;
  let latest: CatalogLog | undefined;
  for await (const log of deletedLogs(name, catalog)) {
    // Logs with exactly this name come first.
    if (log.name !== name) break;
    if ((log.deletedMs ?? 0) > (latest?.deletedMs ?? -1)) latest = log;
  }
  return latest;
}

/** The partitions of a deleted log. */
export async function deletedPartitions({ id, name, count }: PartitionedLog, catalog: Catalog): Promise<CatalogLog[]> {
  const logs: CatalogLog[] = [];
  // First those that forks read: they join the others when their last fork is deleted.
  for (const each of partitionNames(name, count)) {
    const named = await catalog.find(each, { hasForksOnly: true });
    if (named?.log.partition?.of === id) logs.push(named.log);
  }
  for await (const log of deletedLogs(`${name}/`, catalog)) if (log.partition?.of === id) logs.push(log);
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
export function placeOf({ name, id, state }: CatalogLog): string {
  return state === 'deleted' ? `${name} ${id}` : name;
}

async function* deletedLogs(prefix: string, catalog: Catalog): AsyncGenerator<CatalogLog, void, undefined> {
  for (let from: { readonly after?: string } = {}; ; ) {
    const { logs, hasMore } = await catalog.list({ prefix, isDeleted: true, ...from });
    yield* logs;
    if (!hasMore || logs.length === 0) return;
    from = { after: placeOf(logs.at(-1)!) };
  }
}
