import { ApiError, type ApiErrorCode } from '@commitlog/api';
import type { Clock, Wakeup } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';

export interface RepeatComponents {
  /** Rung when a log has a new leader. */
  readonly wakeup: Wakeup;
  readonly clock: Clock;
}

/** An error is sent this long before the caller's deadline, after which it would learn no cause. */
export const answerMs = 250;
const repeatMs = 50;
const passing: readonly ApiErrorCode[] = [
  'NOT_LEADER',
  'NO_LEADER',
  'OVERLOADED',
  'OUTCOME_UNKNOWN',
  'STOPPING',
  'NODE_FAILED',
  'UNAVAILABLE',
];

/** Controllers that were not aborted, for later calls: a signal takes long to create. */
const unusedLimits: AbortController[] = [];
const unusedLimitsMax = 1024;

/** Whether a later attempt may succeed, on another node if possible. */
export function isPassing({ code }: ApiError): boolean {
  return passing.includes(code);
}

/** Repeats a read after passing errors, at most until its deadline. */
export function repeatUntilDeadline<T>(
  caller: Caller,
  { wakeup, clock }: RepeatComponents,
  attempt: (limited: Caller) => Promise<T>,
): Promise<T> {
  return withDeadline(caller, clock, async (limited) => {
    const { signal } = limited;
    /** It tells the caller more than the end of the time does. */
    let fault: ApiError | undefined;
    for (;;) {
      try {
        signal.throwIfAborted();
        return await attempt(limited);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        // Callers act on a named problem, so an earlier fault must not hide it.
        if (error.metadata.problem !== undefined) fault = undefined;
        if (!isPassing(error) || signal.aborted) throw fault ?? error;
        if (error.retry !== 'yes') fault = error;
      }
      await wakeup.next(repeatMs, signal);
    }
  });
}

/** Runs a call with a signal that also aborts at the caller's deadline. */
export async function withDeadline<T>(caller: Caller, clock: Clock, call: (limited: Caller) => Promise<T>): Promise<T> {
  const { signal, deadlineMs } = caller;
  signal.throwIfAborted();
  const limit = unusedLimits.pop() ?? new AbortController();
  const abort = (): void => limit.abort(signal.reason);
  signal.addEventListener('abort', abort, { once: true });
  const leftMs = Math.min(Math.max(deadlineMs - clock.wallMs(), 0), 2 ** 31 - 1);
  const timer = clock.after(leftMs, () => limit.abort(new ApiError('DEADLINE_EXCEEDED', 'the log did not answer')));
  try {
    const result = await call({ ...caller, signal: limit.signal });
    if (!limit.signal.aborted && unusedLimits.length < unusedLimitsMax) unusedLimits.push(limit);
    return result;
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', abort);
  }
}
