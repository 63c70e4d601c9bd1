import type { Clock } from '@commitlog/runtime';

/** Spaces the starts of each key evenly. A key has one owner, so its worker alone can do that. */
export class KeyRate {
  readonly #intervalMs: number;
  readonly #clock: Clock;
  /** When each key may start again, the earliest first. Keys that may start are forgotten. */
  readonly #nextMs: Map<string, number> = new Map();

  constructor(intervalMs: number, clock: Clock) {
    this.#intervalMs = intervalMs;
    this.#clock = clock;
  }

  /** @returns 0 if the key may start */
  waitMs(log: string, lane: number): number {
    return Math.max(0, Math.ceil((this.#nextMs.get(`${lane} ${log}`) ?? 0) - this.#clock.monotonicMs()));
  }

  /** Call this only after {@link waitMs} has returned 0. */
  started(log: string, lane: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, nextMs] of this.#nextMs) {
      if (nextMs > nowMs) break;
      this.#nextMs.delete(key);
    }
    this.#nextMs.set(`${lane} ${log}`, nowMs + this.#intervalMs);
  }
}
