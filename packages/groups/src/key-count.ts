import { ownCopy } from '@commitlog/catalog/internal';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster/internal';
import type { Clock } from '@commitlog/runtime';

export interface KeyCountInit {
  /** Keys that begin with this text are counted. */
  readonly prefix: string;
  /** Maximum number of keys. */
  readonly max: number;
  /** A larger value counts as several keys. */
  readonly valueBytes: number;
  /** Interval between two counts, in ms. */
  readonly everyMs: number;
}

/**
 * Limits the number of keys of one kind in the store. The limit is approximate: each node counts
 * from time to time, and adds what it creates in between.
 */
export class KeyCount {
  readonly #init: KeyCountInit;
  readonly #store: SystemStore;
  readonly #clock: Clock;
  #countedAtMs = Number.NEGATIVE_INFINITY;
  #count: Promise<number> = Promise.resolve(0);
  /** Number of keys that were created since the last count. */
  #created = 0;

  constructor(init: KeyCountInit, { store, clock }: { readonly store: SystemStore; readonly clock: Clock }) {
    this.#init = init;
    this.#store = store;
    this.#clock = clock;
  }

  /**
   * Counts further keys.
   *
   * @param sizes of their values, in bytes. Default: one small value
   * @returns whether they are within the limit
   */
  async hasRoom(sizes: readonly number[] = [1]): Promise<boolean> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#countedAtMs >= this.#init.everyMs) {
      this.#countedAtMs = nowMs;
      this.#created = 0;
      this.#count = this.#counted();
    }
    const counted = await this.#count;
    const created = sizes.reduce((sum, bytes) => sum + this.#weightOf(bytes), this.#created);
    if (counted + created > this.#init.max) return false;
    this.#created = created;
    return true;
  }

  #weightOf(bytes: number): number {
    return Math.ceil(bytes / this.#init.valueBytes);
  }

  async #counted(): Promise<number> {
    let count = 0;
    const range = { prefix: this.#init.prefix, ...ownCopy };
    for await (const { entries } of pagesOf(range, { store: this.#store, clock: this.#clock })) {
      for (const { value } of entries) count += this.#weightOf(value.length);
    }
    return count;
  }
}
