import { type Clock, Queue, type Timer } from '@commitlog/runtime';

/**
 * After this time without a response, those calls no longer count, in ms. They probably wait for
 * a stopped server or a quorum, and must not hold up the calls for other logs.
 */
const stalledMs = 250;

/** One attempt at a call, until its first response or its end. */
export interface CallStart {
  /**
   * Absent if the attempt may begin at once. Resolves when it may, or has ended, with the time for
   * which the servers were answering other calls meanwhile, in ms.
   */
  readonly turn: Promise<number> | undefined;
  /** Call this for each response. */
  readonly answered: () => void;
  readonly end: () => void;
}

interface Attempt {
  isOver: boolean;
  readonly begin: () => void;
}

/**
 * Limits the calls of a client that have no first response. If thousands were sent together, most
 * would time out in the server's queue, and be sent again.
 */
export class CallStarts {
  readonly #clock: Clock;
  readonly #unansweredMax: number;
  readonly #unanswered = new Set<Attempt>();
  /** By kind, without empty queues. The kind whose turn is next comes first. */
  readonly #waiting = new Map<string, Queue<Attempt>>();
  #answeredMs = Number.NEGATIVE_INFINITY;
  /** Runs while attempts wait. */
  #stallTimer: Timer | undefined;

  /** @param unansweredMax by default the number of reads that a node answers in about 0.2 s */
  constructor(clock: Clock, unansweredMax: number = 512) {
    this.#clock = clock;
    this.#unansweredMax = unansweredMax;
  }

  /** @param kind kinds take turns, so that a burst of one does not hold up the others */
  enter(kind = ''): CallStart {
    const sinceMs = this.#clock.monotonicMs();
    const waited = this.#unanswered.size < this.#unansweredMax ? undefined : Promise.withResolvers<number>();
    const attempt: Attempt = { isOver: false, begin: () => waited?.resolve(Math.max(0, this.#answeredMs - sinceMs)) };
    if (waited === undefined) this.#unanswered.add(attempt);
    else this.#waiting.getOrInsertComputed(kind, () => new Queue()).push(attempt);
    this.#watch();
    const end = (): void => {
      if (attempt.isOver) return;
      attempt.isOver = true;
      attempt.begin();
      this.#unanswered.delete(attempt);
      this.#admit();
    };
    const answered = (): void => {
      if (!attempt.isOver) this.#answeredMs = this.#clock.monotonicMs();
      end();
    };
    return { turn: waited?.promise, answered, end };
  }

  #admit(): void {
    for (const [kind, queue] of this.#waiting) {
      if (this.#unanswered.size >= this.#unansweredMax) break;
      const attempt = queue.shift()!;
      this.#waiting.delete(kind);
      if (queue.length > 0) this.#waiting.set(kind, queue);
      if (!attempt.isOver) this.#unanswered.add(attempt);
      attempt.begin();
    }
    this.#watch();
  }

  #watch(): void {
    if (this.#waiting.size === 0) {
      this.#stallTimer?.cancel();
      this.#stallTimer = undefined;
      return;
    }
    this.#stallTimer ??= this.#clock.after(stalledMs, () => {
      this.#stallTimer = undefined;
      if (this.#clock.monotonicMs() - this.#answeredMs >= stalledMs) this.#unanswered.clear();
      this.#admit();
    });
  }
}
