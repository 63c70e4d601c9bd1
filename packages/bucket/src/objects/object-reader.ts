import type { Buffer } from 'node:buffer';
import type { Bucket, RequestOptions } from '../bucket.js';
import { batchesFrom, blocksFrom, checkBlock, downloadBlocks, downloadIndex } from './download.js';
import type { Block, ObjectIndex, StoredObject } from './object-index.js';

export interface ReadOptions extends RequestOptions {
  /** Begin with the first batch that ends after this offset. Default: the first batch. */
  readonly from?: number | undefined;
  /** Maximum size of the request, but it has at least one block. Default: 4 MiB. */
  readonly bytesMax?: number | undefined;
}

/** Reads parts of one object. It holds only the index, and needs no closing. */
export class ObjectReader {
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** The smallest parts that can be read and checked. */
  readonly blocks: readonly Block[];
  readonly #bucket: Bucket;
  readonly #key: string;

  /** @throws BucketError `missing`, `damaged`, `unsupported`, or that of a failed request */
  static async open(bucket: Bucket, object: StoredObject, options: RequestOptions = {}): Promise<ObjectReader> {
    return new ObjectReader(bucket, object.key, await downloadIndex(bucket, object, options));
  }

  private constructor(bucket: Bucket, key: string, { firstOffset, blocks }: ObjectIndex) {
    this.firstOffset = firstOffset;
    this.nextOffset = blocks.at(-1)!.nextOffset;
    this.blocks = blocks;
    this.#bucket = bucket;
    this.#key = key;
  }

  /**
   * Returns whole, checked batches, which the caller owns. The buffer is empty only if `from` is
   * {@link nextOffset} or later.
   *
   * @throws BucketError `missing`, `damaged`, or that of a failed request
   */
  async read({ from, bytesMax = 4 * 1024 * 1024, signal }: ReadOptions = {}): Promise<Buffer> {
    const rest = blocksFrom(this.blocks, from);
    const blocks = rest.filter(({ at, bytes }, number) => number === 0 || at + bytes - rest[0]!.at <= bytesMax);
    const download = await downloadBlocks(this.#bucket, this.#key, blocks, { signal });
    for (const block of blocks) checkBlock(download, block);
    return batchesFrom(download.content, from);
  }
}
