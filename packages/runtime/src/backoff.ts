import type { Random } from './random.js';

/** The first and the longest delay, in milliseconds. */
export interface BackoffRange {
  readonly first: number;
  readonly max: number;
}

/** Exponential backoff without jitter: the delay before a retry, counted from 0. */
export function backoffMs(retry: number, { first, max }: BackoffRange): number {
  // The limit keeps the factor finite.
  return Math.min(first * 2 ** Math.min(retry, 64), max);
}

/** For calls to servers. */
const rangeDefault: BackoffRange = { first: 20, max: 1000 };

/**
 * Delay before the next attempt. It doubles each time and is randomized, so that clients do not
 * retry together.
 */
export class Backoff {
  readonly #random: Random;
  readonly #rangeMs: BackoffRange;
  #tries = 0;

  /** @param rangeMs before the jitter, which takes off up to half. Default: 20 ms to 1 s */
  constructor(random: Random, rangeMs: BackoffRange = rangeDefault) {
    this.#random = random;
    this.#rangeMs = rangeMs;
  }

  /** Number of attempts since the last success. */
  get tries(): number {
    return this.#tries;
  }

  nextMs(): number {
    const ceilingMs = backoffMs(this.#tries, this.#rangeMs);
    this.#tries += 1;
    return (ceilingMs * (1 + this.#random.uint32() / 2 ** 32)) / 2;
  }

  reset(): void {
    this.#tries = 0;
  }
}
