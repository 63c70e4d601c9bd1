import type { Buffer } from 'node:buffer';
import { setMaxListeners } from 'node:events';
import type { Bucket, RequestOptions } from '../bucket.js';
import { childController } from '../child-controller.js';
import { type BucketError, isBucketError } from '../errors.js';
import { objectBytesMax } from '../limits.js';
import {
  batchesFrom,
  blocksFrom,
  checkBlock,
  type Download,
  downloadBlocks,
  downloadIndex,
  downloadObject,
} from './download.js';
import type { StoredObject } from './object-index.js';

export interface ScanOptions extends RequestOptions {
  /** Begin with the first batch that ends after this offset. It should be in the first object. */
  readonly from?: number | undefined;
  /** Maximum size of the objects in memory or in flight, but at least one. Default: 48 MiB. */
  readonly aheadBytes?: number | undefined;
  /** If set, damaged blocks and missing objects are skipped, and reported here in their order. */
  readonly onDamage?: ((error: BucketError) => void) | undefined;
}

interface Requested {
  readonly bytes: number;
  readonly download: Promise<Download>;
}

const requestsMax = 16;

/**
 * Reads objects in the given order, and yields slices of whole, checked batches. A slice stays
 * valid, and keeps its whole object in memory. Leaving the loop aborts the requests in flight.
 *
 * @throws BucketError after all slices before the failure
 */
export async function* readObjects(
  bucket: Bucket,
  objects: Iterable<StoredObject>,
  options: ScanOptions = {},
): AsyncGenerator<Buffer, void> {
  const { aheadBytes = 3 * objectBytesMax } = options;
  const scan = childController(options.signal);
  setMaxListeners(0, scan.signal);
  const queue: Requested[] = [];
  const hasRoomFor = ({ bytes }: StoredObject): boolean =>
    queue.length < requestsMax && queue.reduce((sum, queued) => sum + queued.bytes, bytes) <= aheadBytes;
  try {
    let { from } = options;
    for (const object of objects) {
      while (queue.length > 0 && !hasRoomFor(object)) yield* slicesOf(queue.shift()!, options);
      const download = downloadFrom(bucket, object, from, scan.signal);
      // The error is thrown when the scan reaches this object, which it may never do.
      download.catch(() => {});
      queue.push({ bytes: object.bytes, download });
      from = undefined;
    }
    while (queue.length > 0) yield* slicesOf(queue.shift()!, options);
  } finally {
    scan.abort();
  }
}

async function downloadFrom(
  bucket: Bucket,
  object: StoredObject,
  from: number | undefined,
  signal: AbortSignal,
): Promise<Download> {
  if (from === undefined) return await downloadObject(bucket, object, { signal });
  const { blocks } = await downloadIndex(bucket, object, { signal });
  return await downloadBlocks(bucket, object.key, blocksFrom(blocks, from), { signal });
}

async function* slicesOf(requested: Requested, { from, signal, onDamage }: ScanOptions): AsyncGenerator<Buffer, void> {
  const skipOrThrow = (error: unknown): undefined => {
    if (onDamage === undefined || !isBucketError(error, 'damaged', 'missing')) throw error;
    onDamage(error);
  };
  const download = await requested.download.catch(skipOrThrow);
  if (download === undefined) return;
  for (const block of blocksFrom(download.blocks, from)) {
    signal?.throwIfAborted();
    try {
      yield batchesFrom(checkBlock(download, block), from);
    } catch (error) {
      skipOrThrow(error);
    }
  }
}
