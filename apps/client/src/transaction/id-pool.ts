import type { Clock } from '@commitlog/runtime';

/** A transactional id. It runs one request at a time. */
export interface Slot {
  readonly id: string;
  /** The number of its last request. */
  number: number;
  /** The logs of an earlier request, if one of them may still lack the final marker. */
  lateLogs: readonly string[];
}

interface IdleSlot {
  readonly slot: Slot;
  readonly sinceMs: number;
}

/** With this many idle ids, the client creates no further one. */
const idleMax = 64;
/**
 * The cluster forgets an id after an idle hour. If the first attempt with such an id got no answer,
 * the second could not tell whether it has committed.
 */
const idleMsMax = 1_800_000;

/**
 * The idle ids of a client. An id's next transaction waits for the markers of its last one. So an
 * id whose markers may be late is kept for transactions that need the same logs anyway.
 */
export class IdPool {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** The longest idle one first. */
  #idle: IdleSlot[] = [];

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** @returns `undefined` if a transaction with these logs needs a new id */
  take(logs: readonly string[]): Slot | undefined {
    const oldestMs = this.#clock.monotonicMs() - idleMsMax;
    this.#idle = this.#idle.filter(({ sinceMs }) => sinceMs > oldestMs);
    const needed = new Set(logs);
    const fitting = this.#idle.filter(({ slot }) => slot.lateLogs.every((log) => needed.has(log)));
    const oldest = this.#idle.length >= idleMax ? this.#idle[0] : undefined;
    const chosen = fitting.find(({ slot }) => slot.lateLogs.length > 0) ?? fitting.at(-1) ?? oldest;
    this.#idle = this.#idle.filter((each) => each !== chosen);
    return chosen?.slot;
  }

  put(slot: Slot): void {
    this.#idle.push({ slot, sinceMs: this.#clock.monotonicMs() });
  }
}
