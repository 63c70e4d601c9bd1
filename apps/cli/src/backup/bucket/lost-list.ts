import { ObjectScan } from '@commitlog/bucket';
import type { LogPosition } from '@commitlog/log';
import { baseOffsetOf, batchBytesMaxLargest, batches, indexOf } from '@commitlog/record';
import { copyNamed, onlyCopy } from '../backup-place.js';
import type { BackupBucket } from './backup-bucket.js';
import { type BucketList, type CopyObject, emptyList, namedKeys, positionAfter } from './bucket-list.js';
import type { DataObject } from './keys.js';

interface LostList {
  readonly number: number;
  readonly previous: BucketList | undefined;
  /** All that the list may have named. */
  readonly objects: readonly DataObject[];
}

/** An object with the range of its readable entries. */
interface Extent extends DataObject, CopyObject {
  readonly start: LogPosition;
}

/**
 * Makes a substitute for a list that is lost together with its spare copy. It sets aside all
 * objects that it does not use, because they may have the only copy of records.
 */
export async function replaceLostList(
  { number, previous, objects }: LostList,
  backup: BackupBucket,
): Promise<BucketList> {
  const hasLogs = previous?.contents !== undefined && previous.contents.logs.length > 0;
  const list = hasLogs ? previous : { ...emptyList, copies: chained(await extentsOf(objects, backup)) };
  const named = namedKeys(list);
  const unused: Record<string, string[]> = {};
  for (const { key, owner } of objects.filter((object) => !named.has(object.key))) {
    const name = `damaged/${number}-${owner}`;
    unused[name] ??= [];
    unused[name].push(key);
  }
  return { ...list, number, setAside: { ...list.setAside, ...unused } };
}

async function extentsOf(objects: readonly DataObject[], { bucket, signal, limits }: BackupBucket): Promise<Extent[]> {
  const scan = new ObjectScan(bucket, objects, { signal, aheadBytes: limits.transferBytes });
  const extents: Extent[] = [];
  try {
    for (const [position, object] of objects.entries()) {
      let start: LogPosition | undefined;
      let end: LogPosition | undefined;
      for await (const slice of scan.read(position, { onDamage: () => {} })) {
        for (const entry of batches(slice, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
          end = positionAfter(entry);
          start ??= { ...end, index: indexOf(entry) - 1, nextOffset: baseOffsetOf(entry) };
        }
      }
      if (start !== undefined && end !== undefined) extents.push({ ...object, start, end });
    }
  } finally {
    scan.close();
  }
  return extents;
}

/** Orders the objects of each copy, and leaves out those that add no entry, as after a merge. */
function chained(extents: Extent[]): BucketList['copies'] {
  const copies: Record<string, { start: LogPosition; objects: CopyObject[] }> = {};
  extents.sort((one, other) => one.start.index - other.start.index || other.end.index - one.end.index);
  for (const { owner, start, key, bytes, checksum, end } of extents) {
    const name = owner === onlyCopy ? onlyCopy : copyNamed(owner);
    copies[name] ??= { start, objects: [] };
    const { objects } = copies[name];
    if (end.index > (objects.at(-1)?.end.index ?? 0)) objects.push({ key, bytes, checksum, end });
  }
  return copies;
}
