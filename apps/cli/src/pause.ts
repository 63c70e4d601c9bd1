import { type Clock, sleep, untilAborted } from '@commitlog/runtime';
import { CommandError } from './errors.js';

/**
 * Waits.
 *
 * @throws CommandError `interrupted` as soon as the signal is aborted
 */
export async function pause(ms: number, clock: Clock, signal: AbortSignal): Promise<void> {
  await sleep(ms, clock, signal);
  requireGoing(signal);
}

/** @throws CommandError `interrupted` once the signal is aborted */
export function requireGoing(signal: AbortSignal): void {
  if (signal.aborted) throw new CommandError('interrupted', 'interrupted', { cause: signal.reason });
}

/**
 * Waits for work that changes the cluster, or for the signal. The work itself goes on.
 *
 * @param outcome what the user is told about the change after a signal
 * @throws CommandError `interrupted` as soon as the signal is aborted
 */
export async function awaitChange<T>(
  change: Promise<T>,
  signal: AbortSignal,
  outcome = 'the cluster may or may not have made the change',
): Promise<T> {
  try {
    return await untilAborted(change, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
    throw new CommandError('interrupted', `interrupted: ${outcome}`, { cause: signal.reason });
  }
}

/** Waits until the signal is aborted. */
export async function whenAborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  await new Promise((resolve) => {
    signal.addEventListener('abort', resolve, { once: true });
  });
}

/** The result, or `undefined` as soon as the signal is aborted. */
export function unlessAborted<T>(result: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  return untilAborted(result, signal).catch((error: unknown) => {
    if (signal.aborted && error === signal.reason) return undefined;
    throw error;
  });
}
