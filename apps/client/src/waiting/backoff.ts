import type { Random } from '@commitlog/runtime';

/** For calls to servers. */
const rangeDefault = { first: 20, max: 1000 };

/**
 * Delay before the next attempt. It doubles each time and is randomized, so that clients do not
 * retry together.
 */
export class Backoff {
  readonly #random: Random;
  readonly #rangeMs: { readonly first: number; readonly max: number };
  #tries = 0;

  /** @param rangeMs the first and the longest delay, before they are randomized */
  constructor(random: Random, rangeMs: { readonly first: number; readonly max: number } = rangeDefault) {
    this.#random = random;
    this.#rangeMs = rangeMs;
  }

  /** Number of attempts since the last success. */
  get tries(): number {
    return this.#tries;
  }

  nextMs(): number {
    const { first, max } = this.#rangeMs;
    const ceilingMs = Math.min(max, first * 2 ** Math.min(this.#tries, 20));
    this.#tries += 1;
    return (ceilingMs * (1 + this.#random.uint32() / 2 ** 32)) / 2;
  }

  reset(): void {
    this.#tries = 0;
  }
}
