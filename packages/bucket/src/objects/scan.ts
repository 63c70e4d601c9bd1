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
  readonly download: Promise<Download>;
  readonly request: AbortController;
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
  const all = [...objects];
  const scan = new ObjectScan(bucket, all, options);
  try {
    for (const position of all.keys()) yield* scan.read(position, options);
  } finally {
    scan.close();
  }
}

/** Reads one object at a time, and meanwhile downloads those that follow it. */
export class ObjectScan {
  readonly #bucket: Bucket;
  readonly #objects: readonly StoredObject[];
  readonly #options: Omit<ScanOptions, 'onDamage'>;
  readonly #scan: AbortController;
  /** The downloads that no read has taken yet, by position. */
  readonly #ahead: Map<number, Requested> = new Map();

  /** @param objects in the order in which they will probably be read */
  constructor(bucket: Bucket, objects: readonly StoredObject[], options: Omit<ScanOptions, 'onDamage'> = {}) {
    this.#bucket = bucket;
    this.#objects = objects;
    this.#options = options;
    this.#scan = childController(options.signal);
    setMaxListeners(0, this.#scan.signal);
  }

  /** Like {@link readObjects}, for the object at any position. Reads may overlap. */
  async *read(position: number, { onDamage }: Pick<ScanOptions, 'onDamage'> = {}): AsyncGenerator<Buffer, void> {
    this.#moveTo(position);
    const requested = this.#ahead.get(position)!;
    this.#ahead.delete(position);
    try {
      yield* slicesOf(requested, { ...this.#options, onDamage });
    } finally {
      requested.request.abort();
    }
  }

  /** Aborts the requests in flight. */
  close(): void {
    this.#scan.abort();
    this.#ahead.clear();
  }

  #moveTo(first: number): void {
    const { aheadBytes = 3 * objectBytesMax } = this.#options;
    const window = this.#objects.slice(first, first + requestsMax);
    if (first < 0 || window.length === 0) throw new RangeError(`the scan has no object at position ${first}`);
    while (window.length > 1 && window.reduce((sum, { bytes }) => sum + bytes, 0) > aheadBytes) window.pop();
    const end = first + window.length;
    for (const [position, { request }] of this.#ahead) {
      if (position >= first && position < end) continue;
      request.abort();
      this.#ahead.delete(position);
    }
    for (let position = first; position < end; position += 1) {
      if (!this.#ahead.has(position)) this.#ahead.set(position, this.#request(position));
    }
  }

  #request(position: number): Requested {
    const request = childController(this.#scan.signal);
    const from = position === 0 ? this.#options.from : undefined;
    const download = downloadFrom(this.#bucket, this.#objects[position]!, from, request.signal);
    // The error is thrown when this object is read, which may never happen.
    download.catch(() => {});
    return { download, request };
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
