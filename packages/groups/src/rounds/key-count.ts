import { ownCopy } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';

export interface KeyCountInit {
  /** Keys that begin with this text are counted. */
  readonly prefix: string;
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
  /** The result of the last count that has ended, and the keys that were created since. */
  #known = 0;
  /** The last complete count, and the revision of the store at which it began. */
  #last: { readonly revision: number; readonly count: number } | undefined;

  constructor(init: KeyCountInit, { store, clock }: { readonly store: SystemStore; readonly clock: Clock }) {
    this.#init = init;
    this.#store = store;
    this.#clock = clock;
  }

  /**
   * Counts further keys.
   *
   * @param sizes of their values, in bytes
   * @returns whether there are at most `max` keys with them. Otherwise they are not counted
   */
  async hasRoom(sizes: readonly number[], max: number): Promise<boolean> {
    const counted = await this.#countWithin(this.#init.everyMs);
    const created = this.#created + this.#weightOf(sizes);
    if (counted + created > max) return false;
    this.#created = created;
    this.#known = counted + created;
    return true;
  }

  /** Takes back keys that {@link hasRoom} has counted, and that were not created. */
  release(sizes: readonly number[]): void {
    this.#created = Math.max(this.#created - this.#weightOf(sizes), 0);
  }

  /** The last known number of keys. Counts again in the background if it is older than `ageMs`. */
  estimate(ageMs: number): number {
    // After a failure, the estimate stays until the next count.
    this.#countWithin(ageMs).catch(() => {});
    return this.#known;
  }

  #countWithin(ageMs: number): Promise<number> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#countedAtMs >= ageMs) {
      this.#countedAtMs = nowMs;
      this.#created = 0;
      this.#count = this.#counted();
    }
    return this.#count;
  }

  #weightOf(sizes: readonly number[]): number {
    return sizes.reduce((sum, bytes) => sum + Math.ceil(bytes / this.#init.valueBytes), 0);
  }

  async #counted(): Promise<number> {
    let count = 0;
    let revision: number | undefined;
    const range = { prefix: this.#init.prefix, ...ownCopy };
    for await (const page of pagesOf(range, { store: this.#store, clock: this.#clock })) {
      revision ??= page.revision;
      // An idle cluster reads only the first page.
      if (revision === this.#last?.revision) {
        count = this.#last.count;
        break;
      }
      count += this.#weightOf(page.entries.map(({ value }) => value.length));
    }
    this.#last = { revision: revision!, count };
    this.#known = count;
    return count;
  }
}
