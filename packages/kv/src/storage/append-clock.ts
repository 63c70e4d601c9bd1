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
  #lastMs = 0;
  /** Term of the end of the log at the last call. */
  #term = 0;

  constructor(clock: Clock, tail: () => LogPosition) {
    this.#clock = clock;
    this.#tail = tail;
  }

  wallMs(): number {
    const { term, appendTime } = this.#tail();
    // Forget a time that the log does not have: another leader has replaced its entry.
    if (term !== this.#term && appendTime < this.#lastMs) this.#offsetMs = Number.NEGATIVE_INFINITY;
    const monotonicMs = Math.floor(this.#clock.monotonicMs());
    const timeMs = Math.max(this.#clock.wallMs(), appendTime, monotonicMs + this.#offsetMs);
    this.#term = term;
    this.#lastMs = timeMs;
    this.#offsetMs = timeMs - monotonicMs;
    return timeMs;
  }
}
