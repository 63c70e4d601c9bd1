import { setMaxListeners } from 'node:events';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock, Wakeup } from '@commitlog/runtime';
import type { Logs } from './routes.js';

export interface EventSources {
  readonly logs: Pick<Logs, 'changes'>;
  /** Rung when a log has a new leader. */
  readonly wakeup: Wakeup;
  readonly clock: Clock;
}

/** The events that end a wait. Any one of them is enough. */
export interface LogEvents {
  /** This replica has another role, has applied entries, or has more room. */
  readonly replica?: ServedLog;
  /** Ignores the replica's events while it returns false. A busy group has many. */
  readonly when?: () => boolean;
  /** This log has changed in the catalog. */
  readonly logId?: string | undefined;
  /** Any log has a new leader. */
  readonly anyLeader?: boolean;
  /** This promise has settled. */
  readonly settled?: Promise<unknown>;
}

/** `Wakeup.next` needs a timeout. Waits end before this one. */
const subscriptionMs = 60_000;

/**
 * Calls a listener after each event, and when the signal aborts.
 *
 * @returns a function that ends the subscription
 */
export function watchEvents(
  { replica, when, logId, anyLeader, settled }: LogEvents,
  signal: AbortSignal,
  listener: () => void,
  { logs, wakeup }: EventSources,
): () => void {
  const stopped = new AbortController();
  const notify = (): void => {
    if (!stopped.signal.aborted) listener();
  };
  const follow = async (next: () => Promise<void>): Promise<void> => {
    while (!stopped.signal.aborted) {
      await next();
      notify();
    }
  };
  if (logId !== undefined) void follow(() => logs.changes.next(logId, subscriptionMs, stopped.signal));
  if (anyLeader) void follow(() => wakeup.next(subscriptionMs, stopped.signal));
  void settled?.then(notify, notify);
  const stopReplica = replica?.watchAppends(() => {
    if (when?.() !== false) listener();
  });
  const stopSignal = watchAbort(signal, notify);
  return () => {
    // The default reason would be an error with a stack trace.
    stopped.abort(null);
    stopReplica?.();
    stopSignal();
  };
}

/** @returns a function that ends the subscription */
export function watchAbort(signal: AbortSignal, listener: () => void): () => void {
  // Thousands of appends may wait with the signal of one connection.
  setMaxListeners(0, signal);
  signal.addEventListener('abort', listener);
  return () => signal.removeEventListener('abort', listener);
}
