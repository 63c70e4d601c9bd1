import type { Clock } from './clock.js';

export interface TimeoutSettings {
  /** 0 to 2^31−1 milliseconds. */
  readonly timeoutMs: number;
  /** Creates the signal's reason when the time is over. Default: an `AbortError`. */
  readonly reason?: () => Error;
  /** Also aborts the work's signal, with its own reason. */
  readonly signal?: AbortSignal;
}

/**
 * Runs work with a signal that is aborted after a timeout, unless the work ends first. It
 * waits for the work in any case, so work that takes no signal needs `untilAborted`.
 *
 * @throws errors of the work; the reason of `signal` if that is already aborted
 */
export async function withTimeout<T>(
  { timeoutMs, reason, signal }: TimeoutSettings,
  clock: Pick<Clock, 'after'>,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted();
  const limit = new AbortController();
  const timer = clock.after(timeoutMs, () => limit.abort(reason?.()));
  // With `AbortSignal.any`, a listener that the work leaves would stay as long as `signal` lives.
  const abort = (): void => limit.abort(signal?.reason);
  signal?.addEventListener('abort', abort);
  try {
    return await work(limit.signal);
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', abort);
  }
}
