import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Clock, Wakeup } from '@commitlog/runtime';

interface LeaderOfComponents {
  readonly log: { readonly member: Pick<ReplicatedLog['member'], 'leader' | 'status'> };
  readonly clock: Clock;
  /** Rung when the leader changes. */
  readonly wakeup: Wakeup;
  readonly signal?: AbortSignal;
}

/** A client that needs more time asks again. So a call whose client has gone does not stay long. */
const waitMsMax = 1000;

/** Resolves when this node knows a leader of `term` or a later one, or after a second. */
export async function leaderOf(term: number, { log, clock, wakeup, signal }: LeaderOfComponents): Promise<void> {
  const endMs = clock.monotonicMs() + waitMsMax;
  const isKnown = (): boolean => log.member.leader !== null && log.member.status.term >= term;
  for (let leftMs = waitMsMax; leftMs > 0 && !signal?.aborted && !isKnown(); leftMs = endMs - clock.monotonicMs()) {
    await wakeup.next(leftMs, signal);
  }
}
