import { ApiError } from '@commitlog/api/client';
import { sleep } from '@commitlog/runtime';
import { Backoff } from './backoff.js';
import { CommitlogError } from './errors.js';
import { closed, isOfEarlierRelease, isPassing, toCommitlogError } from './failures.js';
import type { Session } from './session.js';

export interface AnyServerOptions {
  /** Whether a call that may have taken effect can be repeated. */
  readonly isRepeatable?: boolean;
  /** What servers of an earlier release cannot do, such as `manage logs`. */
  readonly feature: string;
}

/**
 * Makes a call that every server of the cluster answers. Repeats it until one does.
 *
 * @throws CommitlogError `UNSUPPORTED` if the servers do not know the method
 */
export async function askAnyServer<T>(
  session: Session,
  call: (how: { readonly timeoutMs: number }) => Promise<T>,
  { isRepeatable = true, feature }: AnyServerOptions,
): Promise<T> {
  const { clock, random } = session.components;
  const endMs = clock.monotonicMs() + session.init.deadlineMs;
  const backoff = new Backoff(random);
  for (;;) {
    if (session.isClosed) throw closed('the client');
    try {
      return await call({ timeoutMs: Math.max(endMs - clock.monotonicMs(), 1) });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const delayMs = backoff.nextMs();
      const isOver = clock.monotonicMs() + delayMs >= endMs;
      if (isOver || !(isRepeatable ? isPassing(error) : error.retry === 'yes')) throw explained(error, feature);
      session.requireFittingTls();
      await sleep(delayMs, clock);
    }
  }
}

function explained(error: ApiError, feature: string): CommitlogError {
  if (error.code === 'DEADLINE_EXCEEDED') {
    const message = `${error.message}: check that a majority of the nodes is running`;
    return new CommitlogError('DEADLINE_EXCEEDED', message, { retryable: isPassing(error), cause: error });
  }
  if (!isOfEarlierRelease(error)) return toCommitlogError(error, { retryable: isPassing(error) });
  const message = `the servers run an earlier release, which cannot ${feature}: upgrade them`;
  return new CommitlogError('UNSUPPORTED', message, { cause: error });
}
