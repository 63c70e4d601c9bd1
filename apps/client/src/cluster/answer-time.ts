import type { Clock } from '@commitlog/runtime';

/** A server that stays silent for this long may have failed, however slow it was before. */
const overdueMsMax = 5000;
/** An older estimate says nothing about the present load. */
const validMs = 15_000;
/** One slow answer, as after an election, counts as this at most, and so delays no failover. */
const outlierMs = 700;
/** The weights of RFC 6298, which TCP uses for the same estimate. */
const weights = { mean: 1 / 8, deviation: 1 / 4 };

/**
 * Estimates how long answers take. With fixed timeouts, a client would take a busy server for a
 * failed one, and its questions for the next leader would use up the time that the server lacks.
 */
export class AnswerTime {
  readonly #clock: Clock;
  #meanMs = 0;
  #deviationMs = 0;
  #notedAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get meanMs(): number {
    this.#expire();
    return this.#meanMs;
  }

  note(tookMs: number): void {
    this.#expire();
    this.#notedAtMs = this.#clock.monotonicMs();
    const errorMs = Math.min(tookMs, this.overdueMs(outlierMs)) - this.#meanMs;
    this.#meanMs += weights.mean * errorMs;
    this.#deviationMs += weights.deviation * (Math.abs(errorMs) - this.#deviationMs);
  }

  /** When an answer is overdue. That is `usualMs` while the answers are quick. */
  overdueMs(usualMs: number): number {
    this.#expire();
    return Math.max(usualMs, Math.min(3 * this.#meanMs + 4 * this.#deviationMs, overdueMsMax));
  }

  #expire(): void {
    if (this.#clock.monotonicMs() - this.#notedAtMs <= validMs) return;
    this.#meanMs = 0;
    this.#deviationMs = 0;
  }
}
