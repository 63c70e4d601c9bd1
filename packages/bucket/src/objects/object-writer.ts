import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { baseOffsetOf, batchBytesMaxLargest, checkBatch, nextOffsetOf } from '@commitlog/record';
import { putAndCompare } from '../access.js';
import type { Bucket, RequestOptions } from '../bucket.js';
import { objectBytesMax } from '../limits.js';
import { type BlockEntry, checksumOf, encodeIndex, indexBytesMax, type StoredObject } from './object-index.js';

/** A block ends with the batch that reaches this size, so an object has at most 64 blocks. */
const blockBytesMin = 256 * 1024;

export interface FinishedObject {
  /** The caller owns it. */
  readonly content: Buffer;
  /** The part of `content` after the index. */
  readonly batches: Buffer;
  /** See {@link StoredObject.checksum}. */
  readonly checksum: string;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** Packs batches into objects, one after the other. An empty writer holds no memory. */
export class ObjectWriter {
  /** Space for the index, and then the batches up to `#end`. */
  #buffer = Buffer.alloc(0);
  #end = indexBytesMax;
  #blockAt = indexBytesMax;
  #blocks: BlockEntry[] = [];
  #nextOffset = 0;
  readonly #bytesMax: number;

  /** @param bytesMax size of an object's batches, unless it has only one. Default: nearly 16 MiB */
  constructor({ bytesMax = objectBytesMax }: { readonly bytesMax?: number } = {}) {
    this.#bytesMax = Math.min(bytesMax, objectBytesMax - indexBytesMax);
  }

  /** Size of the batches in the unfinished object. */
  get bytes(): number {
    return this.#end - indexBytesMax;
  }

  /**
   * Copies one stamped batch into the object.
   *
   * @returns `false` if it does not fit: call {@link finish}, and add it again
   * @throws BatchError if it is damaged; RangeError if it begins before the last one ends
   */
  add(batch: Buffer): boolean {
    const length = checkBatch(batch, 0, { batchBytesMax: batchBytesMaxLargest });
    if (length !== batch.length) throw new RangeError(`expected one batch of ${length} bytes, found ${batch.length}`);
    if (baseOffsetOf(batch) < this.#nextOffset) {
      throw new RangeError(`expected a batch at offset ${this.#nextOffset} or later, found ${baseOffsetOf(batch)}`);
    }
    if (this.bytes > 0 && this.bytes + length > this.#bytesMax) return false;
    this.#reserve(this.#end + length);
    this.#end += batch.copy(this.#buffer, this.#end);
    this.#nextOffset = nextOffsetOf(batch);
    if (this.#end - this.#blockAt >= blockBytesMin) this.#endBlock();
    return true;
  }

  /**
   * Returns the object, and empties the writer.
   *
   * @throws RangeError if no batch was added
   */
  finish(): FinishedObject {
    if (this.bytes === 0) throw new RangeError('expected at least one batch in an object');
    if (this.#end > this.#blockAt) this.#endBlock();
    const firstOffset = baseOffsetOf(this.#buffer, indexBytesMax);
    const index = encodeIndex(firstOffset, this.#blocks);
    const content = this.#buffer.subarray(indexBytesMax - index.length, this.#end);
    index.copy(content);
    const batches = content.subarray(index.length);
    const object = { content, batches, checksum: checksumOf(index), firstOffset, nextOffset: this.#nextOffset };
    this.#buffer = Buffer.alloc(0);
    this.#end = indexBytesMax;
    this.#blockAt = indexBytesMax;
    this.#blocks = [];
    this.#nextOffset = 0;
    return object;
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(Math.max(bytes, Math.min(4 * bytes, indexBytesMax + this.#bytesMax)));
    this.#buffer.copy(larger);
    this.#buffer = larger;
  }

  #endBlock(): void {
    const block = this.#buffer.subarray(this.#blockAt, this.#end);
    this.#blocks.push({ nextOffset: this.#nextOffset, bytes: block.length, crc: crc32(block) });
    this.#blockAt = this.#end;
  }
}

/**
 * Stores an object, and checks it like {@link putAndCompare}.
 *
 * @throws BucketError `damaged` if the server returns other bytes. The object is not deleted
 */
export async function uploadObject(
  bucket: Bucket,
  key: string,
  { content, checksum }: FinishedObject,
  options: RequestOptions = {},
): Promise<StoredObject> {
  await putAndCompare(bucket, key, content, options);
  return { key, bytes: content.length, checksum };
}
