/** Time and timers. A single interface, so that a simulation controls both. */
export interface Clock {
  /**
   * Milliseconds since an arbitrary start, with fractions. It never goes back, and does not follow
   * changes of the system time: use it for timeouts and leases.
   */
  monotonicMs(): number;

  /**
   * Whole milliseconds since 1970-01-01T00:00:00Z. It jumps when the system time is changed: use it
   * only for display, never for ordering.
   */
  wallMs(): number;

  /**
   * Calls back once, after at least `delayMs`, and never before this method has returned.
   *
   * @param delayMs 0 to 2^31−1 milliseconds; a longer delay throws a `RangeError`
   */
  after(delayMs: number, callback: () => void): Timer;
}

/** A pending timer. */
export interface Timer {
  /** Cancels the timer. Has no effect after the callback has run, or when called again. */
  cancel(): void;
}

/**
 * Resolves after at least `delayMs` on this clock, or as soon as the signal is aborted. A delay of
 * 0 lets timers and other events run.
 *
 * @param delayMs 0 to 2^31−1 milliseconds; a longer delay rejects with a `RangeError`
 */
export function sleep(delayMs: number, clock: Pick<Clock, 'after'>, signal?: AbortSignal): Promise<void> {
  if (signal === undefined) return new Promise((resolve) => void clock.after(delayMs, resolve));
  return new Promise((resolve) => {
    const done = (): void => {
      timer.cancel();
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = clock.after(delayMs, done);
    signal.addEventListener('abort', done, { once: true });
    if (signal.aborted) done();
  });
}
