import type { Clock, Timer } from '@commitlog/runtime';

/** The handlers of one log. */
interface LimitedLog {
  /** It may start a handler now. */
  touch(): void;
}

/** A log that does not use its turn within this time has nothing to start any more. */
const turnMs = 10;

/** Limits the running handlers of several logs, or of a log and its replay. They take turns. */
export class HandlerLimit {
  readonly #clock: Clock;
  readonly #running = new Map<LimitedLog, number>();
  readonly #waiting = new Set<LimitedLog>();
  /** Each holds a slot. Otherwise the log whose handler has ended would always take it again. */
  readonly #turns = new Map<LimitedLog, Timer>();
  #free: number;

  constructor(handlersMax: number, clock: Clock) {
    this.#free = handlersMax;
    this.#clock = clock;
  }

  /** Whether a log may start a handler. If not, it is touched when it may. */
  admits(log: LimitedLog): boolean {
    if (this.#free > 0 || this.#turns.has(log)) return true;
    this.#waiting.add(log);
    return false;
  }

  /** Whether a log waits for a slot, and has none. */
  holdsUp(log: LimitedLog): boolean {
    return this.#waiting.has(log) && !this.#running.get(log);
  }

  /** Call this right after {@link admits}. */
  started(log: LimitedLog): void {
    this.#turns.get(log)?.cancel();
    if (!this.#turns.delete(log)) this.#free -= 1;
    this.#running.set(log, (this.#running.get(log) ?? 0) + 1);
  }

  ended(log: LimitedLog): void {
    const running = this.#running.get(log);
    if (!running) return;
    this.#running.set(log, running - 1);
    this.#release(1);
  }

  /** Frees the slots of a log's abandoned handlers, which may never end. */
  remove(log: LimitedLog): void {
    this.#waiting.delete(log);
    this.#release(this.#running.get(log) ?? 0);
    this.#running.delete(log);
  }

  #release(slots: number): void {
    this.#free += slots;
    for (const log of this.#waiting) {
      if (this.#free === 0) return;
      this.#free -= 1;
      this.#waiting.delete(log);
      const unused = this.#clock.after(turnMs, () => {
        this.#turns.delete(log);
        this.#release(1);
      });
      this.#turns.set(log, unused);
      log.touch();
    }
  }
}
