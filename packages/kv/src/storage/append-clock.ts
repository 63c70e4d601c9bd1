import type { LogPosition } from '@commitlog/log';
import type { Clock } from '@commitlog/runtime';

/**
 * The leader's source of append times. It follows the wall clock, but never advances more slowly
 * than the monotonic clock. Append times never decrease. So after a wall clock was set back, they
 * would otherwise stay the same until it had caught up, and no session would expire.
 */
export class AppendClock implements Pick<Clock, 'wallMs'> {
  readonly #clock: Clock;
  readonly #tail: () => LogPosition;
  /** Difference between the last result and the monotonic clock. */
  #offsetMs: number = Number.NEGATIVE_INFINITY;
  /** Term of the end of the log at the last call. */
  #term = 0;

  constructor(clock: Clock, tail: () => LogPosition) {
    this.#clock = clock;
    this.#tail = tail;
  }

  wallMs(): number {
    const { term, appendTime } = this.#tail();
    // Continue from the log in each term. Another leader's times may be behind this clock, and a
    // jump forward would end sessions early.
    if (term !== this.#term) this.#offsetMs = Number.NEGATIVE_INFINITY;
    const monotonicMs = Math.floor(this.#clock.monotonicMs());
    const timeMs = Math.max(this.#clock.wallMs(), appendTime, monotonicMs + this.#offsetMs);
    this.#term = term;
    this.#offsetMs = timeMs - monotonicMs;
    return timeMs;
  }
}
