import { setMaxListeners } from 'node:events';
import { ApiError } from '@commitlog/api';
import type { Caller } from '@commitlog/broker';
import type { Clock } from '@commitlog/runtime';

/** Runs a request as a caller whose signal also aborts after `waitMs`, with `DEADLINE_EXCEEDED`. */
export async function withDeadline<T>(
  caller: Caller,
  waitMs: number,
  clock: Clock,
  work: (limited: Caller) => Promise<T>,
): Promise<T> {
  caller.signal.throwIfAborted();
  // Not `AbortSignal.any`: Node.js 20 would remember all requests of the connection.
  const limit = new AbortController();
  setMaxListeners(0, limit.signal);
  const abort = (): void => limit.abort(caller.signal.reason);
  caller.signal.addEventListener('abort', abort, { once: true });
  const timer = clock.after(waitMs, () => limit.abort(new ApiError('DEADLINE_EXCEEDED', `no answer in ${waitMs} ms`)));
  try {
    return await work({ ...caller, signal: limit.signal, deadlineMs: clock.wallMs() + waitMs });
  } finally {
    timer.cancel();
    caller.signal.removeEventListener('abort', abort);
  }
}
