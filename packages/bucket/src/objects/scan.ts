import type { Buffer } from 'node:buffer';
import { setMaxListeners } from 'node:events';
import { childController } from '@commitlog/runtime';
import type { Bucket, RequestOptions } from '../bucket.js';
import { type BucketError, isBucketError } from '../errors.js';
import { objectBytesMax } from '../limits.js';
import { checkBlock, type Download, downloadObject } from './download.js';
import type { StoredObject } from './object-index.js';

export interface ScanOptions extends RequestOptions {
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

  /**
   * Yields the slices of whole, checked batches of the object at any position. A slice stays valid,
   * and keeps its whole object in memory. Reads may overlap.
   *
   * @throws BucketError after all slices before the failure
   */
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
    const download = downloadObject(this.#bucket, this.#objects[position]!, { signal: request.signal });
    // The error is thrown when this object is read, which may never happen.
    download.catch(() => {});
    return { download, request };
  }
}

async function* slicesOf(requested: Requested, { signal, onDamage }: ScanOptions): AsyncGenerator<Buffer, void> {
  const skipOrThrow = (error: unknown): undefined => {
    if (onDamage === undefined || !isBucketError(error, 'damaged', 'missing')) throw error;
    onDamage(error);
  };
  const download = await requested.download.catch(skipOrThrow);
  if (download === undefined) return;
  for (const block of download.blocks) {
    signal?.throwIfAborted();
    try {
      yield checkBlock(download, block);
    } catch (error) {
      skipOrThrow(error);
    }
  }
}
