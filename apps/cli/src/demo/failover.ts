import { Buffer } from 'node:buffer';
import type { LogHandle } from '@commitlog/client';
import type { Clock } from '@commitlog/runtime';
import { pause, requireGoing } from '../pause.js';
import type { Acknowledged } from './count.js';

/** Number of concurrent appends. */
export const inFlight = 16;
/** Number of records acknowledged before the leader is killed, and again by the next leader. */
const acknowledgedEach = 500;
const lookAgainMs = 1;

export interface Failover {
  readonly acknowledged: readonly Acknowledged[];
  /** The longest time between two acknowledgements, from the last one before the kill. */
  readonly pausedMs: number;
}

/**
 * Appends continuously while the leader is killed, until the next leader has acknowledged enough
 * records.
 *
 * @param killLeader resolves when the leader has ended
 * @throws CommandError `interrupted`; CommitlogError when an append is not acknowledged within the
 * client's deadline
 */
export async function appendThrough(
  log: LogHandle,
  { killLeader, clock, signal }: { killLeader: () => Promise<void>; clock: Clock; signal: AbortSignal },
): Promise<Failover> {
  const acknowledged: Acknowledged[] = [];
  let isKilling = false;
  let acknowledgedMs = clock.monotonicMs();
  let pausedMs = 0;
  let [next, term, byNextLeader, hasEnded] = [0, 0, 0, false];
  const appendOneByOne = async (): Promise<void> => {
    while (!hasEnded) {
      next += 1;
      const value = Buffer.from(`record ${next}, appended while the leader is killed`);
      const appended = await log.append(value, { signal });
      acknowledged.push({ value, offset: appended.offset });
      const nowMs = clock.monotonicMs();
      if (isKilling) pausedMs = Math.max(pausedMs, nowMs - acknowledgedMs);
      else term = appended.term;
      acknowledgedMs = nowMs;
      if (appended.term > term) byNextLeader += 1;
    }
  };
  const appending = Promise.all(Array.from({ length: inFlight }, appendOneByOne));
  const until = async (isReached: () => boolean): Promise<void> => {
    while (!isReached() && !hasEnded) await pause(lookAgainMs, clock, signal);
  };
  // If one of them fails, all stop. This also avoids an unhandled rejection.
  appending.catch(() => {
    hasEnded = true;
  });
  try {
    await until(() => acknowledged.length >= acknowledgedEach);
    isKilling = true;
    await killLeader();
    await until(() => byNextLeader >= acknowledgedEach);
    hasEnded = true;
    await appending;
    return { acknowledged, pausedMs };
  } catch (error) {
    hasEnded = true;
    requireGoing(signal);
    throw error;
  }
}
