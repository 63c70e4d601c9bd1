import type { Clock, Timer } from '@commitlog/runtime';
import { timerMsOf } from '../retries.js';
import type { Lane } from './lane.js';

export interface LastAttemptsComponents {
  readonly clock: Clock;
  /** These lanes have waited, and are admitted now. */
  readonly onAdmitted: (lanes: readonly Lane[]) => void;
}

/**
 * Limits the last attempts that fail to what the running handlers alone could reach. Otherwise an
 * outage that spares a few records would make dead letters in a thousand lanes at once.
 */
export class LastAttempts {
  readonly #limit: { readonly count: number; readonly durationMs: number };
  readonly #with: LastAttemptsComponents;
  /** In the order in which they have asked. */
  readonly #waiting = new Set<Lane>();
  readonly #admitted = new Set<Lane>();
  /** Until when each recent dead letter counts, oldest first. */
  #lettersUntilMs: number[] = [];
  #timer: Timer | undefined;

  constructor(limit: { readonly count: number; readonly durationMs: number }, components: LastAttemptsComponents) {
    this.#limit = limit;
    this.#with = components;
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** Whether a lane may make its last attempt. If not, it waits for `onAdmitted`. */
  admits(lane: Lane): boolean {
    if (!this.hasWaiting && this.#countFree() > 0) this.#admitted.add(lane);
    if (this.#admitted.has(lane)) return true;
    this.#waiting.add(lane);
    this.#admitLater();
    return false;
  }

  /** An attempt of the lane has ended, or its record was removed. */
  release(lane: Lane, isDeadLetter = false): void {
    this.#waiting.delete(lane);
    if (!this.#admitted.delete(lane)) return;
    if (isDeadLetter) this.#lettersUntilMs.push(this.#with.clock.monotonicMs() + this.#limit.durationMs);
    this.#admitLater();
  }

  close(): void {
    this.#timer?.cancel();
  }

  #countFree(): number {
    const nowMs = this.#with.clock.monotonicMs();
    this.#lettersUntilMs = this.#lettersUntilMs.filter((untilMs) => untilMs > nowMs);
    return this.#limit.count - this.#admitted.size - this.#lettersUntilMs.length;
  }

  #admitLater(): void {
    const { clock, onAdmitted } = this.#with;
    this.#timer?.cancel();
    const atMs = this.#countFree() > 0 ? clock.monotonicMs() : this.#lettersUntilMs[0];
    if (!this.hasWaiting || atMs === undefined) return;
    this.#timer = clock.after(timerMsOf(atMs - clock.monotonicMs()), () => {
      const lanes = [...this.#waiting].slice(0, this.#countFree());
      for (const lane of lanes) {
        this.#waiting.delete(lane);
        this.#admitted.add(lane);
      }
      this.#admitLater();
      onAdmitted(lanes);
    });
  }
}
