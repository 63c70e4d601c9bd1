import { openWritesMax, type RequestId } from '@commitlog/kv';
import { Queue } from '@commitlog/runtime';

/**
 * Numbers the writes of one session of the store. The store keeps the answers from the oldest open
 * write on, but only a limited number, so further writes wait here in the order of their calls.
 */
export class WriteWindow {
  readonly #session: number;
  /** The numbers of the writes without an answer, the oldest first. */
  readonly #open = new Set<number>();
  readonly #waiting = new Queue<(sequence: number) => void>();
  #last = 0;

  /** @param session its id */
  constructor(session: number) {
    this.#session = session;
  }

  /** @param write gets a function that returns the id for each of its attempts */
  async run<Result>(write: (requestOf: () => Required<RequestId>) => Promise<Result>): Promise<Result> {
    const sequence = await new Promise<number>((begin) => {
      this.#waiting.push(begin);
      this.#admit();
    });
    try {
      return await write(() => ({ session: this.#session, sequence, firstOpen: this.#firstOpen }));
    } finally {
      this.#open.delete(sequence);
      this.#admit();
    }
  }

  get #firstOpen(): number {
    return this.#open.values().next().value ?? this.#last + 1;
  }

  #admit(): void {
    while (this.#waiting.length > 0 && this.#last + 1 < this.#firstOpen + openWritesMax) {
      this.#last += 1;
      this.#open.add(this.#last);
      this.#waiting.shift()!(this.#last);
    }
  }
}
