import { type Clock, Wakeup } from '@commitlog/runtime';

/** With this many unanswered batches, further requests wait. Five requests to one log never do. */
const batchesMax = 16;
/** A log without a quorum must not hold up the others for long. */
const waitMsMax = 1000;

/**
 * Group commit for one connection. A client has up to five requests in flight, each with a batch
 * for every partition. Started one by one, each batch would cost its own Raft messages and syncs.
 * So the requests of a busy connection wait, and then start together.
 */
export class Waves {
  readonly #wakeup: Wakeup;
  readonly #signal: AbortSignal;
  #unanswered = 0;
  #next: Promise<void> | undefined;

  constructor({ clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal }) {
    this.#wakeup = new Wakeup({ clock });
    this.#signal = signal;
  }

  /** @returns resolves when a request that arrives now may start; `undefined` if it may at once */
  next(): Promise<void> | undefined {
    if (this.#unanswered < batchesMax) return this.#next;
    this.#next ??= this.#wakeup.next(waitMsMax, this.#signal).then(() => {
      this.#next = undefined;
    });
    return this.#next;
  }

  /** Counts a batch until it has its outcome. A rejection of `outcome` counts as handled. */
  add(outcome: Promise<unknown>): void {
    this.#unanswered += 1;
    const answered = (): void => {
      this.#unanswered -= 1;
      if (this.#unanswered === batchesMax - 1) this.#wakeup.ring();
    };
    outcome.then(answered, answered);
  }
}
