import type { Block } from '@commitlog/bucket';
import type { ArchivedObject } from '../archive/archive-types.js';
import type { Downloads, OpenObject } from './downloads.js';
import type { ObjectKeys } from './object-format.js';

/** A byte of an object. */
interface Position {
  readonly object: ArchivedObject;
  readonly at: number;
}

const requestsMax = 8;
const requestBytesMin = 256 * 1024;
const requestBytesMax = 2 * 1024 * 1024;

/**
 * The requests that run ahead of one reader, to hide the bucket's latency. They ask for about as
 * much as the reader has used, so a short read wastes little.
 */
export class ReadWindow {
  readonly #keys: ObjectKeys;
  readonly #downloads: Downloads;
  /** The ends of the requests that the reader has not passed, in order. */
  #ends: Position[] = [];
  #usedBlocks = 0;

  constructor(keys: ObjectKeys, downloads: Downloads) {
    this.#keys = keys;
    this.#downloads = downloads;
  }

  /**
   * The reader is about to use a block.
   *
   * @param upcoming the block's object, and those after it
   */
  advance(upcoming: readonly ArchivedObject[], open: OpenObject, block: Block): void {
    // The cache was too small to keep the block until its use, so the window starts small again.
    if (this.#ends.length > 0 && !this.#downloads.has(open, block)) [this.#ends, this.#usedBlocks] = [[], 0];
    const reached = { object: upcoming[0]!, at: block.at + block.bytes };
    this.#ends = this.#ends.filter((end) => isAfter(end, reached));
    const windowBytes = Math.min(this.#usedBlocks * requestBytesMin, this.#downloads.aheadBytesMax);
    const bytes = Math.max(block.bytes, requestBytesMin, Math.min(windowBytes / requestsMax, requestBytesMax));
    while (this.#ends.length < Math.min(this.#usedBlocks, requestsMax, this.#downloads.aheadBytesMax / bytes)) {
      const next = continuationOf(this.#ends.at(-1) ?? reached, upcoming);
      if (next === undefined || !this.#downloads.prefetch(this.#keys.locate(next.object), { at: next.at, bytes }))
        break;
      this.#ends.push({ object: next.object, at: Math.min(next.at + bytes, next.object.objectBytes) });
    }
    this.#usedBlocks += 1;
  }
}

function isAfter(one: Position, other: Position): boolean {
  return one.object === other.object ? one.at > other.at : one.object.nextOffset > other.object.nextOffset;
}

/** `undefined` at the end of the archive, and before an index. */
function continuationOf(end: Position, upcoming: readonly ArchivedObject[]): Position | undefined {
  if (end.at < end.object.objectBytes) return end;
  const object = upcoming.find(({ firstOffset }) => firstOffset === end.object.nextOffset);
  return object?.level === 0 ? { object, at: 0 } : undefined;
}
