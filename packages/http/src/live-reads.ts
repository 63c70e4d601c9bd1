import { type Clock, repeat, type Timer } from '@commitlog/runtime';

/** A response that waits for new records. */
export interface LiveRead {
  /** Called once a second. */
  onTick?(): void;
  /** Ends the response properly, so that the client continues where it was: the server stops. */
  end(): void;
}

const tickMs = 1000;

/** All live reads of a gateway. One timer serves them all. */
export class LiveReads {
  readonly #clock: Clock;
  readonly #reads = new Set<LiveRead>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Ends the read at once if the gateway has stopped. */
  add(read: LiveRead): void {
    if (this.#isStopped) {
      read.end();
      return;
    }
    this.#reads.add(read);
    this.#timer ??= repeat({ everyMs: tickMs }, this.#clock, () => this.#tick());
  }

  delete(read: LiveRead): void {
    this.#reads.delete(read);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    for (const read of this.#reads) read.end();
  }

  #tick(): void {
    for (const read of this.#reads) read.onTick?.();
    if (this.#reads.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
