import { type Clock, sleep } from './clock.js';
import { TaskLimit } from './task-limit.js';

export interface PaceComponents {
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Spreads the items of a request over turns of the event loop. A request may name 40,000 logs or
 * groups. Meanwhile other clients must be served, and a node that stands still for a second loses
 * its leaderships.
 *
 * Methods throw the signal's reason, so the rest of a request ends with its connection.
 */
export class Pace {
  readonly #itemsMax: number;
  readonly #clock: Clock;
  readonly #signal: AbortSignal | undefined;
  readonly #limit: TaskLimit;
  #items = 0;
  #pause: Promise<void> = Promise.resolve();

  /** @param itemsMax number of items in one turn, and of those that `run` works on at a time */
  constructor({ clock, signal }: PaceComponents, itemsMax = 256) {
    this.#itemsMax = itemsMax;
    this.#clock = clock;
    this.#signal = signal;
    this.#limit = new TaskLimit(itemsMax);
  }

  /** Await this before each item. Callers that wait at the same time continue in their order. */
  async next(): Promise<void> {
    this.#items += 1;
    if (this.#items % this.#itemsMax === 0) this.#pause = this.#pause.then(() => sleep(0, this.#clock));
    await this.#pause;
    this.#signal?.throwIfAborted();
  }

  /**
   * Counts an item without a promise, for a loop that stays synchronous between its pauses.
   *
   * @returns `false` if the loop must await {@link next} instead
   */
  tryNext(): boolean {
    if ((this.#items + 1) % this.#itemsMax === 0 || this.#signal?.aborted) return false;
    this.#items += 1;
    return true;
  }

  /** Works on an item together with others. */
  run<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#limit.run(() => this.next().then(work));
  }
}
