import { Buffer } from 'node:buffer';
import { type Clock, unpooledCopy, Wakeup } from '@commitlog/runtime';
import type { FeedRecord } from '../calls/feed-types.js';

const pageBytes = 256 * 1024;
/** Roughly what a record needs besides its key and value. */
const recordOverheadBytes = 64;
/** Small keys and values share chunks, because an allocation for each would be slower. */
const chunkBytes = 8 * 1024;
/** Also limits the unused rest of a chunk. */
const sharedBytesMax = chunkBytes / 8;

/** The records that the partitions of a feed have read, and that its reader has not taken yet. */
export class PageBuffer {
  /** Rung when the feed has something to do. */
  readonly filled: Wakeup;
  readonly emptied: Wakeup;
  #records: FeedRecord[] = [];
  #bytes = 0;
  #chunk: Buffer = Buffer.alloc(0);
  #chunkUsedBytes = 0;

  constructor(components: { readonly clock: Clock }) {
    this.filled = new Wakeup(components);
    this.emptied = new Wakeup(components);
  }

  get isFull(): boolean {
    return this.#bytes >= pageBytes;
  }

  /** Copies the key and the value, because views would keep their whole batches in memory. */
  add({ partition, offset, timeMs, key, value, isLocal }: FeedRecord): void {
    const record = {
      partition,
      offset,
      timeMs,
      key: key && this.#copy(key),
      value: value && this.#copy(value),
      ...(isLocal && { isLocal }),
    };
    this.#bytes += (key?.length ?? 0) + (value?.length ?? 0) + recordOverheadBytes;
    if (this.#records.push(record) === 1) this.filled.ring();
  }

  take(): readonly FeedRecord[] {
    const taken = this.#records;
    [this.#records, this.#bytes] = [[], 0];
    this.emptied.ring();
    return taken;
  }

  /**
   * Avoids Node.js's shared pool. Records that arrive one by one while the reader stalls would each
   * keep a slab of it in memory.
   */
  #copy(bytes: Buffer): Buffer {
    if (bytes.length > sharedBytesMax) return unpooledCopy(bytes);
    if (this.#chunkUsedBytes + bytes.length > this.#chunk.length) {
      this.#chunk = Buffer.allocUnsafeSlow(chunkBytes);
      this.#chunkUsedBytes = 0;
    }
    const at = this.#chunkUsedBytes;
    this.#chunk.set(bytes, at);
    this.#chunkUsedBytes += bytes.length;
    return this.#chunk.subarray(at, this.#chunkUsedBytes);
  }
}
