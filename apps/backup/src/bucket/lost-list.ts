import { isDeepStrictEqual } from 'node:util';
import { ObjectScan } from '@commitlog/bucket';
import { type LogPosition, positionAfter } from '@commitlog/log';
import { baseOffsetOf, batchBytesMaxLargest, batches, indexOf } from '@commitlog/record';
import { copyNamed, onlyCopy } from '../backup-place.js';
import type { BackupBucket } from './backup-bucket.js';
import { type BucketList, type CopyObject, emptyList } from './bucket-list.js';
import type { DataObject } from './keys.js';
import { NamedObjects } from './named-objects.js';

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

/** Objects of two runs that have entries with the same index in one copy. */
interface Overlap {
  readonly older: Extent;
  readonly newer: Extent;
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
  const named = await NamedObjects.of(list, backup);
  const unused: Record<string, string[]> = {};
  for (const { key, owner } of objects.filter((object) => !named.mayName(object.key))) {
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
  for (const { owner, start, key, bytes, checksum, end } of withoutSuperseded(extents)) {
    const name = owner === onlyCopy ? onlyCopy : copyNamed(owner);
    copies[name] ??= { start, objects: [] };
    const { objects } = copies[name];
    if (end.index > (objects.at(-1)?.end.index ?? 0)) objects.push({ key, bytes, checksum, end });
  }
  return copies;
}

/**
 * A cluster that was restored during a run continues with other records than that run has uploaded.
 * So where two runs overlap, the later one wins, and nothing that continued the earlier one counts.
 *
 * @param extents ordered by their starts
 */
function withoutSuperseded(extents: readonly Extent[]): ReadonlySet<Extent> {
  const valid = new Set(extents);
  for (const { older, newer } of overlapsOf(extents).sort((one, other) => other.newer.number - one.newer.number)) {
    if (!valid.has(newer) || !valid.has(older)) continue;
    for (const each of valid) {
      const isBetween = each.number >= older.number && each.number < newer.number;
      if (each.owner === older.owner && isBetween && each.start.index >= older.start.index) valid.delete(each);
    }
  }
  return valid;
}

/** Objects that end with the same entry do not count: they have the same history. */
function overlapsOf(extents: readonly Extent[]): Overlap[] {
  const overlaps: Overlap[] = [];
  const reachingByOwner = new Map<string, readonly Extent[]>();
  for (const extent of extents) {
    const reaching = (reachingByOwner.get(extent.owner) ?? []).filter(({ end }) => end.index > extent.start.index);
    for (const other of reaching) {
      if (other.number === extent.number || isDeepStrictEqual(other.end, extent.end)) continue;
      overlaps.push(other.number < extent.number ? { older: other, newer: extent } : { older: extent, newer: other });
    }
    reachingByOwner.set(extent.owner, [...reaching, extent]);
  }
  return overlaps;
}
