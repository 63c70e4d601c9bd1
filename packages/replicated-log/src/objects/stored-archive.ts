import type { Buffer } from 'node:buffer';
import { type Bucket, type BucketError, isBucketError, ObjectScan, type StoredObject, urlOf } from '@commitlog/bucket';
import { batchBytesMaxLargest, batches } from '@commitlog/record';
import type { Archive, ArchivedObject } from '../archive/archive-types.js';
import { decodeIndex, ObjectKeys } from './object-format.js';

interface StoredArchive extends Archive {
  readonly clusterId: string;
  readonly logId: string;
}

interface Options {
  readonly signal: AbortSignal;
  readonly onDamage: (error: BucketError) => void;
}

/**
 * Reads the archive of a stopped member, for a restore. Unlike a reader of the log, it continues
 * after missing and damaged objects. The first batches may be before the archive's first offset.
 *
 * @throws BucketError if a request fails. An outage is never damage
 */
export async function* archivedBatches(
  bucket: Bucket,
  archive: StoredArchive,
  options: Options,
): AsyncGenerator<Buffer, void, undefined> {
  const keys = new ObjectKeys(archive.clusterId, archive.logId);
  const kept = archive.objects.filter(({ nextOffset }) => nextOffset > archive.firstOffset);
  // Levels never rise along the list, so the indexes come first.
  for (const index of kept.filter(({ level }) => level > 0)) {
    const objects = await childrenOf(bucket, keys.locate(index), options);
    yield* archivedBatches(bucket, { ...archive, objects }, options);
  }
  const data = kept.filter(({ level }) => level === 0).map((object) => keys.locate(object));
  const scan = new ObjectScan(bucket, data, options);
  try {
    for (const position of data.keys()) {
      for await (const slice of scan.read(position, options)) {
        yield* batches(slice, { isChecked: true, batchBytesMax: batchBytesMaxLargest });
      }
    }
  } finally {
    scan.close();
  }
}

async function childrenOf(
  bucket: Bucket,
  index: StoredObject,
  { signal, onDamage }: Options,
): Promise<readonly ArchivedObject[]> {
  try {
    const content = await bucket.getRange(index.key, { at: 0, bytes: index.bytes }, { signal });
    return decodeIndex(content, index, urlOf(bucket, index.key));
  } catch (error) {
    if (!isBucketError(error, 'missing', 'damaged')) throw error;
    onDamage(error);
    return [];
  }
}
