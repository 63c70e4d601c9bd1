import type { Buffer } from 'node:buffer';
import { type Block, type ByteRange, ObjectReader, type StoredObject, urlOf } from '@commitlog/bucket';
import { TaskLimit, unpooled, untilAborted } from '@commitlog/runtime';
import type { ArchivedObject } from '../archive/archive-types.js';
import type { ArchiveBucket } from './archive-bucket.js';
import { type Loaded, ObjectCache } from './object-cache.js';
import { decodeIndex } from './object-format.js';

/** An object of batches, whose list of blocks was downloaded and checked. */
export interface OpenObject {
  readonly key: string;
  readonly reader: ObjectReader;
}

/** Number of requests for which readers wait. Each gets one block, head or index. */
const requestsMax = 16;
/** The share of the memory for requests that run ahead of their readers. The cache has the rest. */
const aheadShare = 1 / 4;
/** The memory for the description of a block. */
const blockEntryBytes = 128;

/**
 * Downloads parts of objects for all readers of a node, through one cache. A request that has begun
 * ends in the cache, also if its reader has left. Otherwise, clients that wait only briefly, such
 * as Kafka's, would make no progress with a slow bucket.
 */
export class Downloads {
  /** Size of all requests that may run ahead. */
  readonly aheadBytesMax: number;
  readonly #bucket: ArchiveBucket;
  readonly #cache: ObjectCache;
  readonly #requests = new TaskLimit(requestsMax);
  #aheadBytes = 0;

  constructor(bytesMax: number, bucket: ArchiveBucket) {
    this.aheadBytesMax = aheadShare * bytesMax;
    this.#bucket = bucket;
    this.#cache = new ObjectCache(bytesMax - this.aheadBytesMax);
  }

  childrenOf(index: StoredObject, signal: AbortSignal | undefined): Promise<readonly ArchivedObject[]> {
    return this.#get(index.key, () => this.#loadIndex(index), signal);
  }

  open(object: StoredObject, signal: AbortSignal | undefined): Promise<OpenObject> {
    return this.#get(object.key, () => this.#loadHead(object), signal);
  }

  /** The checked batches of a block. The cache owns them. */
  batchesOf(object: OpenObject, block: Block, signal: AbortSignal | undefined): Promise<Buffer> {
    return this.#get(partOf(object, block), () => this.#loadBlocks(object, [block])[0]!, signal);
  }

  /** Whether a block is cached, or on its way. */
  has(object: OpenObject, block: Block): boolean {
    return this.#cache.has(partOf(object, block));
  }

  /**
   * Begins to download the blocks that begin in a range.
   *
   * @returns false if there is no memory for it
   */
  prefetch(object: StoredObject, range: ByteRange): boolean {
    if (this.#aheadBytes + range.bytes > this.aheadBytesMax) return false;
    this.#aheadBytes += range.bytes;
    void this.#prefetch(object, range)
      // A reader that reaches these blocks requests them again, and gets the error.
      .catch(() => {})
      .finally(() => {
        this.#aheadBytes -= range.bytes;
      });
    return true;
  }

  async #prefetch(stored: StoredObject, { at, bytes }: ByteRange): Promise<void> {
    const cache = this.#cache;
    const object = await (cache.get<OpenObject>(stored.key) ?? cache.add(stored.key, this.#loadHead(stored)));
    const isAbsent = (block: Block): boolean => block.at >= at && block.at < at + bytes && !this.has(object, block);
    const absent = object.reader.blocks.filter(isAbsent);
    if (absent.length === 0) return;
    const loads = this.#loadBlocks(object, absent);
    await Promise.all(absent.map((block, number) => cache.add(partOf(object, block), loads[number]!)));
  }

  async #get<Value>(part: string, load: () => Promise<Loaded<Value>>, signal: AbortSignal | undefined): Promise<Value> {
    const request = (): Promise<Value> =>
      this.#requests.run(async () => {
        signal?.throwIfAborted();
        return await (this.#cache.get<Value>(part) ?? this.#cache.add(part, load()));
      });
    try {
      // A shared request may fail because of another block.
      const loading = untilAborted(this.#cache.get<Value>(part)?.catch(request) ?? request(), signal);
      const value = await this.#bucket.waitFor(keyOf(part), loading);
      this.#bucket.noteIntact(part);
      return value;
    } catch (error) {
      this.#bucket.noteDamage(part, error, () => this.#get(part, load, undefined));
      throw error;
    }
  }

  #loadIndex(index: StoredObject): Promise<Loaded<readonly ArchivedObject[]>> {
    const { key, bytes } = index;
    return this.#bucket.read(key, async (bucket, signal) => {
      const content = await bucket.getRange(key, { at: 0, bytes }, { signal });
      return { value: decodeIndex(content, index, urlOf(bucket, key)), bytes };
    });
  }

  async #loadHead(object: StoredObject): Promise<Loaded<OpenObject>> {
    const reader = await this.#bucket.read(object.key, (bucket, signal) =>
      ObjectReader.open(bucket, object, { signal }),
    );
    return { value: { key: object.key, reader }, bytes: reader.blocks.length * blockEntryBytes };
  }

  /** Makes one request, from the first block to the last. */
  #loadBlocks({ key, reader }: OpenObject, blocks: readonly Block[]): Promise<Loaded<Buffer>>[] {
    const [first, last] = [blocks[0]!, blocks.at(-1)!];
    const from = reader.blocks.findLast(({ at }) => at < first.at)?.nextOffset;
    const loading = this.#bucket.read(key, async (_, signal) => {
      const content = await reader.read({ from, bytesMax: last.at + last.bytes - first.at, signal });
      this.#bucket.counts.readBytes += content.length;
      return content;
    });
    return blocks.map(async ({ at, bytes }) => {
      const view = (await loading).subarray(at - first.at, at - first.at + bytes);
      // A view would keep the other blocks in memory, and a small download its slab of the pool.
      return { value: unpooled(view), bytes };
    });
  }
}

function partOf({ key }: OpenObject, { at }: Block): string {
  return `${key} ${at}`;
}

function keyOf(part: string): string {
  return part.split(' ', 1)[0]!;
}
