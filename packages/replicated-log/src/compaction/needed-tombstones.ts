import type { Buffer } from 'node:buffer';
import { appendTimeOf, baseOffsetOf, isLocalTombstone, isTombstone, records } from '@commitlog/record';
import { plainOf } from '@commitlog/record/format';

/*
 * A tombstone in a partition also hides the older values of its key in other partitions. They would
 * come back without it, so it does not expire while one is left.
 */

/** By key, with one character for each byte. `timeMs` is the append time. */
export type ExpiredTombstones = ReadonlyMap<string, { readonly offset: number; readonly timeMs: number }>;

/** Returns the offsets of the tombstones that hide a value in another log. Never rejects. */
export type TombstoneSearch = (tombstones: ExpiredTombstones, signal: AbortSignal) => Promise<readonly number[]>;

/** Roughly the memory of a tombstone in the map, without its key. */
const overheadBytes = 150;
/** Once a run has found this many, all later tombstones stay too. */
const neededMax = 1_000_000;

/** Finds the tombstones that stay although their time is over. It sees the batches in order. */
export class NeededTombstones {
  readonly offsets: Set<number> = new Set();
  /** Only tombstones before this offset may expire. */
  expiredBefore: number;
  readonly #bytesMax: number;
  readonly #search: (tombstones: ExpiredTombstones) => Promise<readonly number[]>;
  /** Those that wait for the next search. */
  readonly #waiting = new Map<string, { readonly offset: number; readonly timeMs: number }>();
  #waitingBytes = 0;

  constructor(
    settings: { readonly expiredBefore: number; readonly bytesMax: number },
    search: (tombstones: ExpiredTombstones) => Promise<readonly number[]>,
  ) {
    this.expiredBefore = settings.expiredBefore;
    this.#bytesMax = settings.bytesMax;
    this.#search = search;
  }

  /** @returns a promise if the memory for keys is full, and a search must empty it first */
  scan(batch: Buffer): Promise<void> | undefined {
    if (baseOffsetOf(batch) >= this.expiredBefore) return undefined;
    for (const record of records(plainOf(batch))) {
      const { key, offset } = record;
      if (key === undefined || offset >= this.expiredBefore) continue;
      if (!isTombstone(record) || isLocalTombstone(record)) continue;
      this.#waiting.set(key.toString('latin1'), { offset, timeMs: appendTimeOf(batch) });
      this.#waitingBytes += key.length + overheadBytes;
    }
    return this.#waitingBytes > this.#bytesMax ? this.flush() : undefined;
  }

  /** Call this after the last batch. */
  async flush(): Promise<void> {
    if (this.#waiting.size === 0) return;
    const found = await this.#search(this.#waiting);
    for (const offset of found.toSorted((a, b) => a - b)) {
      if (this.offsets.size < neededMax) this.offsets.add(offset);
      else this.expiredBefore = Math.min(this.expiredBefore, offset);
    }
    this.#waiting.clear();
    this.#waitingBytes = 0;
  }
}
