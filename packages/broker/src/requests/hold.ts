import { ApiError } from '@commitlog/api';
import type { Clock, Wakeup } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import type { LogRouter } from '../routing/log-router.js';

export interface HoldComponents {
  readonly router: Pick<LogRouter, 'expectsLeader'>;
  /** Rung when a log has a new leader. */
  readonly wakeup: Wakeup;
  readonly clock: Clock;
}

/** For what an append waits, instead of failing. */
export interface Waits {
  readonly forRoom: boolean;
  /** During a move, a transfer of the leadership, or an election. */
  readonly forLeader: boolean;
}

/** A log that accepts nothing for this long has a fault. Kafka's clients wait for 30 s. */
const holdMsMax = 20_000;
/** The refusal must reach the caller before its deadline, after which the outcome is unknown. */
const answerMs = 250;
/** Busy nodes can seem to be down for a moment. */
const doubtMs = 1000;
const delayMs = { first: 5, max: 100 };

/**
 * Decides whether a node holds a refused append and tries it again. A client without a producer
 * would send it again behind later ones, so a healthy cluster must not refuse it.
 */
export class Hold {
  readonly #log: string;
  readonly #caller: Caller;
  readonly #with: HoldComponents;
  #sinceMs: number | undefined;
  /** When a leader could last be expected. */
  #hopefulMs: number | undefined;
  #delayMs = delayMs.first;

  constructor(log: string, caller: Caller, components: HoldComponents) {
    this.#log = log;
    this.#caller = caller;
    this.#with = components;
  }

  /** Call this when the log has accepted an append. */
  reset(): void {
    this.#sinceMs = undefined;
    this.#hopefulMs = undefined;
    this.#delayMs = delayMs.first;
  }

  /** @returns true when it is time for the next attempt; false if the caller gets the error */
  async wait(error: unknown, waits: Waits): Promise<boolean> {
    if (!(await this.#isWorthWaiting(error, waits))) {
      this.reset();
      return false;
    }
    await this.#with.wakeup.next(this.#delayMs);
    this.#delayMs = Math.min(2 * this.#delayMs, delayMs.max);
    return !this.#caller.signal.aborted;
  }

  async #isWorthWaiting(error: unknown, { forRoom, forLeader }: Waits): Promise<boolean> {
    const { router, clock } = this.#with;
    const code = error instanceof ApiError ? error.code : undefined;
    const needsLeader = code === 'NOT_LEADER' || code === 'NO_LEADER';
    if (!(needsLeader ? forLeader : forRoom && code === 'OVERLOADED')) return false;
    this.#sinceMs ??= clock.monotonicMs();
    const sinceMs = this.#sinceMs;
    if (clock.monotonicMs() - sinceMs >= holdMsMax) return false;
    if (clock.wallMs() + this.#delayMs + answerMs >= this.#caller.deadlineMs) return false;
    if (!needsLeader || (await router.expectsLeader(this.#log))) this.#hopefulMs = clock.monotonicMs();
    return clock.monotonicMs() - (this.#hopefulMs ?? sinceMs) < doubtMs;
  }
}
