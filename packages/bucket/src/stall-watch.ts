import type { Clock, Timer } from '@commitlog/runtime';

const intervalMs = 30_000;

/** Reports at intervals that calls are waiting, and that none of them ends. */
export class StallWatch {
  readonly #onStall: (waitedMs: number) => void;
  readonly #clock: Clock;
  #calls = 0;
  #timer: Timer | undefined;

  constructor(onStall: (waitedMs: number) => void, clock: Clock) {
    this.#onStall = onStall;
    this.#clock = clock;
  }

  async watch<T>(call: Promise<T>): Promise<T> {
    this.#calls += 1;
    if (this.#calls === 1) this.#reportNext(intervalMs);
    try {
      return await call;
    } finally {
      this.#calls -= 1;
      this.#timer?.cancel();
      if (this.#calls > 0) this.#reportNext(intervalMs);
    }
  }

  #reportNext(waitedMs: number): void {
    this.#timer = this.#clock.after(intervalMs, () => {
      this.#reportNext(waitedMs + intervalMs);
      this.#onStall(waitedMs);
    });
  }
}
