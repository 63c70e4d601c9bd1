import type { StoreCopy } from '@commitlog/kv';
import type { Clock } from '@commitlog/runtime';
import { decodeLog, prefixes } from './catalog-records.js';
import type { CatalogLog, PartitionedLog } from './catalog-types.js';
import { decodePartitioned, isUsable, partitionedPrefixes, publishedOf } from './partitioned-records.js';

/** The catalog in a copy of the store. It lacks `default`. */
export interface CopiedCatalog {
  /** The logs that have a name, also deleted ones that forks read. Ordered by name. */
  readonly logs: readonly (CatalogLog & { readonly createRevision: number })[];
  readonly partitioned: readonly PartitionedLog[];
  /** The ids of the partitioned logs that are gaining or losing partitions. */
  readonly unfinished: ReadonlySet<string>;
}

export async function catalogIn(copy: StoreCopy, clock: Clock): Promise<CopiedCatalog> {
  const logs: CopiedCatalog['logs'][number][] = [];
  await copy.visit(prefixes.logs, clock, (entry) => {
    const log = Object.assign(decodeLog(entry), { createRevision: entry.createRevision });
    if (!log.isCarrier && (log.state === 'created' || log.state === 'active')) logs.push(log);
  });
  const [partitioned, unfinished]: [PartitionedLog[], Set<string>] = [[], new Set()];
  await copy.visit(partitionedPrefixes.logs, clock, (entry) => {
    const record = decodePartitioned(entry);
    if (isUsable(record)) partitioned.push(publishedOf(record));
    if (record.task !== undefined && record.task.kind !== 'change') unfinished.add(record.log.id);
  });
  return { logs: logs.sort(byName), partitioned: partitioned.sort(byName), unfinished };
}

function byName(one: { readonly name: string }, other: { readonly name: string }): number {
  return one.name < other.name ? -1 : 1;
}
