import type { SystemStore } from '@commitlog/cluster';
import type { Condition } from '@commitlog/kv';
import { CatalogError } from '../records/catalog-error.js';
import type { CatalogLog } from '../records/catalog-types.js';
import {
  findPartitioned,
  parsePartition,
  partitionedPrefixes,
  partitionsText,
  placeIn,
  readPartitioned,
  recordChange,
  type StoredPartitioned,
} from '../records/partitioned-records.js';
import type { Part } from '../records/transact.js';

/*
 * The partitioned log `orders` reserves that name, and `orders/0` to `orders/1023`. A log with a
 * number beyond its count would look like one more partition.
 */

/**
 * Plans the check that a name is not reserved, or is reserved for this very log.
 *
 * @throws CatalogError `exists`; `unavailable` while the partitioned log changes
 */
export async function unreserved(
  store: SystemStore,
  { name, partition }: Pick<CatalogLog, 'name' | 'partition'>,
): Promise<Part> {
  const same = await holderOf(store, name);
  if (same !== undefined) throw new CatalogError('exists', `${partitionsText(same.log)}: use another name`);
  const place = parsePartition(name);
  if (place === undefined) return { conditions: [isFree(name)], operations: [] };
  const parent = await holderOf(store, place.name);
  // The record is written, so that a concurrent change of all partitions sees this one.
  if (parent !== undefined && parent.log.id === partition?.of) return recordChange(parent, parent);
  if (partition !== undefined) throw changing(place.name);
  if (parent === undefined) return { conditions: [isFree(name), isFree(place.name)], operations: [] };
  const advice =
    place.index < parent.log.count
      ? `"${name}" is reserved for its partition. Use another name, or \`commitlog log undelete ${name}\``
      : `use another name than "${name}", or add partitions with \`commitlog log change ${place.name} --partitions N\``;
  throw new CatalogError('exists', `${partitionsText(parent.log)}: ${advice}`);
}

/**
 * A deleted log under the name with which it comes back. A partition that does not return to its
 * place becomes an ordinary log.
 *
 * @throws CatalogError `invalid` if it would keep the other partitions from coming back
 */
export async function renamed(
  store: SystemStore,
  { partition, ...log }: CatalogLog,
  name: string,
): Promise<CatalogLog> {
  if (partition?.isDeletedWithAll && name === log.name) {
    const all = await readPartitioned(store, partition.of, { isCurrent: false });
    if (all !== undefined) {
      const message = `"${name}" was deleted with all partitions: undelete "${all.log.name}", or this one under another name`;
      throw new CatalogError('invalid', message, { field: 'log' });
    }
  }
  const place = parsePartition(name);
  const parent = place && (await holderOf(store, place.name))?.log;
  if (place === undefined || parent === undefined || place.index >= parent.count) return { ...log, name };
  // A log without the mark may have been deleted while the others were adopted.
  const isOwn =
    partition === undefined
      ? name === log.name && (log.deletedMs ?? 0) > parent.createdMs
      : partition.of === parent.id && partition.index === place.index;
  return { ...log, name, ...(isOwn && { partition: placeIn(parent, place.index, partition) }) };
}

async function holderOf(store: SystemStore, name: string): Promise<StoredPartitioned | undefined> {
  // The transaction checks that there is none, so this node's copy is enough for that.
  const known = await findPartitioned(store, name, { isCurrent: false });
  const found = known && (await findPartitioned(store, name, { isCurrent: true }));
  if (found?.task !== undefined) throw changing(name);
  return found;
}

function isFree(name: string): Condition {
  return { key: `${partitionedPrefixes.names}${name}`, modRevision: 0 };
}

function changing(name: string): CatalogError {
  return new CatalogError(
    'unavailable',
    `the partitions of "${name}" are being created, changed or deleted: try again`,
  );
}
