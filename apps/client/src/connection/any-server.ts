import { ApiError } from '@commitlog/api/client';
import { Backoff, sleep } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { aborted, closed, isPassing, toCommitlogError } from '../failures.js';
import type { ClientScope } from './scopes.js';

/** Fields of a request that make it conditional. */
export interface Condition {
  readonly unchangedSince?: bigint | undefined;
  readonly logId?: string | undefined;
}

export interface CallTimeout {
  readonly timeoutMs: number;
  /** See `CallSettings`. */
  readonly framedTo?: string;
}

export interface AnyServerOptions<C = Condition> {
  /** Whether a call that may have taken effect can be repeated. */
  readonly isRepeatable?: boolean;
  /**
   * Whether the call is a short read. Its first attempt then gets a third of the deadline, which
   * leaves time for another server. A node with a full disk may never answer. Default: false.
   */
  readonly isShortRead?: boolean;
  /** In a burst of calls, the two kinds and all other calls take turns. */
  readonly kind?: 'lookup' | 'transaction';
  /** Shortens the client's deadline for this call. */
  readonly deadlineMs?: number;
  /** Ends the message of a missed deadline. Default: the advice to check the majority. */
  readonly deadlineAdvice?: string;
  /** No further attempt begins once it is aborted. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called before the first attempt, and again after a conflict. With a condition, an attempt that
   * a paused node runs much later is refused, and cannot undo what the caller has done since. The
   * call gets the result, which may also have other findings of the read.
   */
  readonly readCondition?: (how: CallTimeout) => Promise<C>;
}

const majorityAdvice = 'check that a majority of the nodes is running';
const burstAdvice = 'make fewer calls at a time on this client, or allow a longer deadline';

/**
 * Makes a call that every server of the cluster answers. Repeats it until one does.
 *
 * @throws CommitlogError `UNSUPPORTED` if the servers do not know the method
 */
export async function askAnyServer<T, C extends object = Condition>(
  scope: ClientScope,
  call: (how: CallTimeout, condition: C) => Promise<T>,
  options: AnyServerOptions<C> = {},
): Promise<T> {
  const { isRepeatable = true, isShortRead = false, signal, readCondition } = options;
  let { deadlineAdvice } = options;
  const { clock, random } = scope.components;
  const deadlineMs = Math.min(options.deadlineMs ?? Number.POSITIVE_INFINITY, scope.init.deadlineMs);
  let endMs = clock.monotonicMs() + deadlineMs;
  // With the default deadline, a busy cluster only slows the caller down.
  const isPatient = scope.init.isPatient && options.deadlineMs === undefined;
  const backoff = new Backoff(random);
  let attemptEndMs = isShortRead ? clock.monotonicMs() + deadlineMs / 3 : endMs;
  // A crowded server closes framed connections, also in the middle of a call.
  const route = isRepeatable ? {} : { framedTo: '' };
  const timeLeft = (): CallTimeout => ({ ...route, timeoutMs: Math.max(attemptEndMs - clock.monotonicMs(), 1) });
  let condition = readCondition === undefined ? ({} as C) : undefined;
  const attempt = async (): Promise<T> => {
    condition ??= await readCondition!(timeLeft());
    return await call(timeLeft(), condition);
  };
  for (;;) {
    if (scope.isClosed) throw closed('the client');
    if (signal?.aborted) throw aborted(signal);
    const start = scope.connections.requestStarts.enter(options.kind);
    try {
      if (start.turn !== undefined) {
        const timer = isPatient ? undefined : clock.after(Math.max(0, endMs - clock.monotonicMs()), start.end);
        signal?.addEventListener('abort', start.end, { once: true });
        const busyMs = await start.turn;
        signal?.removeEventListener('abort', start.end);
        timer?.cancel();
        if (scope.isClosed || signal?.aborted) continue;
        if (isPatient) {
          endMs += busyMs;
          attemptEndMs += busyMs;
        } else if (clock.monotonicMs() >= endMs) {
          // Servers that have answered other calls meanwhile are not the cause.
          if (busyMs > 0) deadlineAdvice = burstAdvice;
          throw new ApiError('DEADLINE_EXCEEDED', 'the call waited behind others until its deadline');
        }
      }
      const result = await (condition === undefined ? scope.keepOpenFor(attempt()) : attempt());
      start.answered();
      return result;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // A server reports this only while its index of keys catches up.
      const isIndexing = error.metadata.problem === 'indexing';
      if (!isPassing(error) || isIndexing) start.answered();
      start.end();
      if (scope.isClosed && error.code === 'CANCELLED') throw closed('the client');
      const delayMs = backoff.nextMs();
      if (isPatient && isIndexing) endMs = clock.monotonicMs() + deadlineMs;
      // The server reports an open transaction shortly before the deadline of the attempt.
      const isBlocked = error.metadata.problem === 'open-transaction' && attemptEndMs === endMs;
      const isOver = isBlocked || clock.monotonicMs() + delayMs >= endMs;
      if (isOver || !mayRepeat(error, isRepeatable || condition === undefined)) throw explained(error, deadlineAdvice);
      if (error.code === 'ABORTED' && readCondition !== undefined) condition = undefined;
      scope.connections.requireFittingTls();
      attemptEndMs = endMs;
      await sleep(delayMs, clock);
    } finally {
      start.end();
    }
  }
}

function mayRepeat(error: ApiError, isRepeatable: boolean): boolean {
  return error.code === 'ABORTED' || (isRepeatable ? isPassing(error) : error.retry === 'yes');
}

function explained(error: ApiError, deadlineAdvice = majorityAdvice): CommitlogError {
  if (error.code === 'DEADLINE_EXCEEDED') {
    const hasAdvice = ['open-transaction', 'indexing'].includes(error.metadata.problem ?? '');
    const message = hasAdvice ? error.message : `${error.message}: ${deadlineAdvice}`;
    return new CommitlogError('DEADLINE_EXCEEDED', message, { retryable: isPassing(error), cause: error });
  }
  if (error.code === 'ABORTED') {
    const message = 'other changes to this log or group prevented the call until its deadline: try again';
    return new CommitlogError('UNAVAILABLE', message, { retryable: true, cause: error });
  }
  return toCommitlogError(error, { retryable: isPassing(error) });
}
