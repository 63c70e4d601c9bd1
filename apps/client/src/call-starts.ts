import { type Clock, Queue, type Timer } from '@commitlog/runtime';

/** Maximum number of reads without a first response. A node answers them in about 0.2 s. */
const unansweredMax = 512;
/**
 * After this time without a response, those reads no longer count, in ms. They probably wait for
 * a stopped server or a quorum, and must not hold up the reads of other logs.
 */
const stalledMs = 250;

/** One attempt at a read, until its first response or its end. */
export interface ReadStart {
  /**
   * Absent if the attempt may begin at once. Resolves when it may, or has ended, with the time for
   * which the servers were answering other reads meanwhile, in ms.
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
 * Limits the reads of a client that have no first response. If thousands were sent together, most
 * would time out in the server's queue, and be sent again.
 */
export class ReadStarts {
  readonly #clock: Clock;
  readonly #unanswered = new Set<Attempt>();
  readonly #waiting = new Queue<Attempt>();
  #answeredMs = Number.NEGATIVE_INFINITY;
  /** Runs while attempts wait. */
  #stallTimer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  enter(): ReadStart {
    const sinceMs = this.#clock.monotonicMs();
    const waited = this.#unanswered.size < unansweredMax ? undefined : Promise.withResolvers<number>();
    const attempt: Attempt = { isOver: false, begin: () => waited?.resolve(Math.max(0, this.#answeredMs - sinceMs)) };
    if (waited === undefined) this.#unanswered.add(attempt);
    else this.#waiting.push(attempt);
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
    while (this.#waiting.length > 0 && this.#unanswered.size < unansweredMax) {
      const attempt = this.#waiting.shift()!;
      if (!attempt.isOver) this.#unanswered.add(attempt);
      attempt.begin();
    }
    this.#watch();
  }

  #watch(): void {
    if (this.#waiting.length === 0) {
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
