import type { Clock } from '@commitlog/runtime';

/** Number of logs that a client reads at the same time. They take up to 13 calls to a server. */
const turnsMaxDefault = 100_000;
/** While other logs wait, a turn ends after this time without a record, in ms. */
const idleMs = 250;
/** While other logs wait, a turn ends after this time in any case, in ms. */
const busyMs = 2000;

/** The permission to read one log. */
export interface ReadTurn {
  /** Aborted when the turn is over. */
  readonly signal: AbortSignal;
  /** Records have arrived. */
  used(): void;
  /** Must be called when the read has ended. */
  end(): void;
}

interface Waiting {
  readonly begin: (turn: ReadTurn | undefined) => void;
  readonly signal: AbortSignal;
}

interface OpenTurn {
  readonly abort: AbortController;
  readonly beganMs: number;
  usedMs: number;
}

/** Lets logs take turns if there are more of them than can be read at the same time. */
export class ReadTurns {
  readonly #clock: Clock;
  readonly #turnsMax: number;
  readonly #open = new Set<OpenTurn>();
  readonly #waiting = new Set<Waiting>();
  #isWatching = false;

  /** @param turnsMax number of logs that can be read at the same time */
  constructor(clock: Clock, turnsMax: number = turnsMaxDefault) {
    this.#clock = clock;
    this.#turnsMax = turnsMax;
  }

  /** Resolves with the next free turn, or with `undefined` once the signal is aborted. */
  take(signal: AbortSignal): Promise<ReadTurn | undefined> {
    if (signal.aborted) return Promise.resolve(undefined);
    if (this.#open.size < this.#turnsMax) return Promise.resolve(this.#begin(signal));
    return new Promise((resolve) => {
      const gaveUp = (): void => begin(undefined);
      const begin = (turn: ReadTurn | undefined): void => {
        this.#waiting.delete(waiting);
        signal.removeEventListener('abort', gaveUp);
        resolve(turn);
      };
      const waiting = { begin, signal };
      this.#waiting.add(waiting);
      signal.addEventListener('abort', gaveUp, { once: true });
      this.#watch();
    });
  }

  #begin(signal: AbortSignal): ReadTurn {
    const nowMs = this.#clock.monotonicMs();
    const turn = { abort: new AbortController(), beganMs: nowMs, usedMs: nowMs };
    const abort = (): void => turn.abort.abort();
    signal.addEventListener('abort', abort, { once: true });
    this.#open.add(turn);
    return {
      signal: turn.abort.signal,
      used: () => {
        turn.usedMs = this.#clock.monotonicMs();
      },
      end: () => {
        signal.removeEventListener('abort', abort);
        this.#open.delete(turn);
        this.#beginNext();
      },
    };
  }

  #beginNext(): void {
    for (const next of this.#waiting) {
      if (this.#open.size >= this.#turnsMax) return;
      next.begin(this.#begin(next.signal));
    }
  }

  /** Ends turns while other logs wait. */
  #watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#clock.after(idleMs, () => {
      this.#isWatching = false;
      const nowMs = this.#clock.monotonicMs();
      const isOver = ({ usedMs, beganMs }: OpenTurn): boolean => nowMs - usedMs >= idleMs || nowMs - beganMs >= busyMs;
      const over = [...this.#open].filter(isOver).slice(0, this.#waiting.size);
      for (const { abort } of over) abort.abort();
      if (this.#waiting.size > 0) this.#watch();
    });
  }
}
