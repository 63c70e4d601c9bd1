import type { Clock } from '@commitlog/runtime';
import type { Lane } from './lane.js';

/** A last attempt that is running may succeed, so a lane asks again after this time at most. */
const askAgainMs = 1000;

/**
 * Limits the last attempts that fail to what the running handlers alone could reach. Otherwise an
 * outage that spares a few records would make dead letters in a thousand lanes at once.
 */
export class LastAttempts {
  readonly #limit: { readonly count: number; readonly durationMs: number };
  readonly #clock: Clock;
  /** Those that run or have failed, oldest first. */
  #recent: { readonly offset: number; readonly untilMs: number }[] = [];

  constructor(limit: { readonly count: number; readonly durationMs: number }, clock: Clock) {
    this.#limit = limit;
    this.#clock = clock;
  }

  /** How long a further one must wait; 0 if it may start. */
  waitMs(): number {
    const nowMs = this.#clock.monotonicMs();
    this.#recent = this.#recent.filter(({ untilMs }) => untilMs > nowMs);
    if (this.#recent.length < this.#limit.count) return 0;
    return Math.min(askAgainMs, Math.ceil(this.#recent[0]!.untilMs - nowMs));
  }

  started({ offset }: Lane): void {
    this.#recent.push({ offset, untilMs: this.#clock.monotonicMs() + this.#limit.durationMs });
  }

  /** The attempt has made no dead letter. */
  passed(lane: Lane): void {
    this.#recent = this.#recent.filter(({ offset }) => offset !== lane.offset);
  }
}
