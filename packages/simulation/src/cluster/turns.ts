import type { Clock } from '@commitlog/runtime';

/** How little processor time a process gets. */
export interface Slowness {
  /** Time that each timer or packet takes. */
  readonly callbackMs: number;
  /** Maximum duration of a turn. In a longer queue each callback is faster, as batches grow. */
  readonly turnMsMax: number;
}

/**
 * The event loop of a process that is short of processor time. A turn runs the callbacks that were
 * waiting when it began. Timers and packets that become due meanwhile wait for the next one.
 */
export class Turns {
  /** Undefined: callbacks take no time. */
  slowness: Slowness | undefined;
  readonly #clock: Clock;
  #waiting: (() => void)[] = [];
  #isInTurn = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  run(callback: () => void): void {
    if (this.slowness === undefined && !this.#isInTurn) {
      callback();
      return;
    }
    this.#waiting.push(callback);
    if (!this.#isInTurn) this.#turn();
  }

  #turn(): void {
    const callbacks = this.#waiting;
    this.#waiting = [];
    this.#isInTurn = callbacks.length > 0;
    if (!this.#isInTurn) return;
    const { callbackMs = 0, turnMsMax = 0 } = this.slowness ?? {};
    const turnMs = Math.min(callbacks.length * callbackMs, turnMsMax);
    for (const [at, callback] of callbacks.entries()) {
      this.#clock.after(Math.floor((turnMs * at) / callbacks.length), callback);
    }
    this.#clock.after(turnMs, () => this.#turn());
  }
}
