/** One view of the console. */
export interface View {
  readonly root: HTMLElement;
  /** Shows current data until `signal` is aborted. */
  run(signal: AbortSignal): Promise<void>;
}

/** Repeats a request for as long as a view is open. */
export class Polling {
  readonly #everyMs: number;
  readonly #pauseFactor: number;
  #wake = new AbortController();

  /** @param pauseFactor a pause is at least this many times as long as requests take */
  constructor(everyMs: number, pauseFactor = 2) {
    this.#pauseFactor = pauseFactor;
    this.#everyMs = everyMs;
  }

  /** Starts the request again at once: the visitor wants to see something else. */
  restart(): void {
    this.#wake.abort();
  }

  /** @throws errors of `request`, unless it was aborted */
  async run(signal: AbortSignal, request: (signal: AbortSignal) => Promise<void>): Promise<void> {
    for (let previousMs = 0; !signal.aborted;) {
      this.#wake = new AbortController();
      const either = AbortSignal.any([signal, this.#wake.signal]);
      const beganMs = performance.now();
      try {
        await request(either);
      } catch (error) {
        if (!either.aborted) throw error;
      }
      const tookMs = performance.now() - beganMs;
      // A node that takes long, as for many partitions, is asked less often, unless it hung once.
      await pause(Math.max(this.#everyMs, this.#pauseFactor * Math.min(tookMs, previousMs)), either);
      previousMs = tookMs;
    }
  }
}

/**
 * Resolves after a time, or when `signal` is aborted. In a hidden tab it waits until the visitor
 * returns.
 */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    let isOver = false;
    const check = (): void => {
      if (!signal.aborted && (!isOver || document.hidden)) return;
      clearTimeout(timer);
      // The page may be open for days.
      signal.removeEventListener('abort', check);
      document.removeEventListener('visibilitychange', check);
      resolve();
    };
    const timer = setTimeout(() => {
      isOver = true;
      check();
    }, ms);
    signal.addEventListener('abort', check);
    document.addEventListener('visibilitychange', check);
    check();
  });
}

/** Resolves when `signal` is aborted. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
