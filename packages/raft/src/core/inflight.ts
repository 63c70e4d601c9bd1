import type { Index } from './entry.js';

/**
 * The appends that were sent to one follower and are not acknowledged: the last index and the size
 * of each. Their number and size are limited, so a slow follower costs its leader bounded memory
 * (thesis §10.2.1; pipelining: §10.2.2).
 */
export class Inflight {
  /**
   * Whether the last append had entries from the disk. Then twice as many may be in flight: with
   * the same window as the others, a follower would never catch up under full load.
   */
  isCatchingUp = false;
  readonly #countMax: number;
  readonly #bytesMax: number;
  #lasts: Index[] = [];
  #sizes: number[] = [];
  #bytes = 0;

  constructor(countMax: number, bytesMax: number) {
    this.#countMax = countMax;
    this.#bytesMax = bytesMax;
  }

  get count(): number {
    return this.#lasts.length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isFull(): boolean {
    const countMax = this.isCatchingUp ? 2 * this.#countMax : this.#countMax;
    return this.#lasts.length >= countMax || this.#bytes >= this.#bytesMax;
  }

  add(last: Index, bytes: number): void {
    this.#lasts.push(last);
    this.#sizes.push(bytes);
    this.#bytes += bytes;
  }

  /** The follower has everything up to `match`. */
  freeTo(match: Index): void {
    let gone = 0;
    while (gone < this.#lasts.length && this.#lasts[gone]! <= match) {
      this.#bytes -= this.#sizes[gone]!;
      gone += 1;
    }
    if (gone > 0) {
      this.#lasts.splice(0, gone);
      this.#sizes.splice(0, gone);
    }
  }

  clear(): void {
    this.#lasts = [];
    this.#sizes = [];
    this.#bytes = 0;
  }
}
