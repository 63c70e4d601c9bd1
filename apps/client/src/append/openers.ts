import type { Clock, Timer } from '@commitlog/runtime';
import type { CommitlogError } from '../errors.js';
import { whenDue } from '../waiting/when-due.js';
import type { Timeouts } from './timeouts.js';

interface Opener {
  readonly resolve: () => void;
  readonly reject: (error: CommitlogError) => void;
  readonly sinceMs: number;
  readonly deadline: Timer;
}

/** The callers that wait until a producer is open. Their timeouts follow the rule for appends. */
export class Openers {
  readonly #clock: Clock;
  readonly #timeouts: Timeouts;
  readonly #waiting: Set<Opener> = new Set();

  constructor(clock: Clock, timeouts: Timeouts) {
    this.#clock = clock;
    this.#timeouts = timeouts;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** @throws CommitlogError from `tooLate` after `deadlineMs`, or the error of {@link settle} */
  wait(deadlineMs: number, tooLate: () => CommitlogError): Promise<void> {
    const clock = this.#clock;
    const sinceMs = clock.monotonicMs();
    return new Promise((resolve, reject) => {
      const dueMs = (): number => this.#timeouts.dueMsOf(sinceMs, deadlineMs);
      const deadline = whenDue(clock, deadlineMs, dueMs, () => {
        this.#waiting.delete(opener);
        reject(tooLate());
      });
      const opener = { resolve, reject, sinceMs, deadline };
      this.#waiting.add(opener);
    });
  }

  /** The producer is open, or cannot be opened. */
  settle(error?: CommitlogError): void {
    for (const { resolve, reject, sinceMs, deadline } of this.#waiting) {
      deadline.cancel();
      if (error !== undefined) reject(error);
      else {
        this.#timeouts.acknowledged(sinceMs);
        resolve();
      }
    }
    this.#waiting.clear();
  }
}
