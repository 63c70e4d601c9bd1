import { sendAppends } from './appends.js';
import { isVoter } from './configuration.js';
import type { MemberId } from './member.js';
import type { Raft } from './raft.js';
import { refuse } from './refusal.js';
import { becomeFollower, endTransfer } from './roles.js';

/*
 * Leadership transfer (thesis §3.10). The leader refuses proposals, sends the target the rest of
 * the log, and tells it to campaign at once. If that does not succeed within an election timeout,
 * the leader continues as before.
 */

export function transfer(raft: Raft, to: MemberId): void {
  if (!raft.isLeader) {
    refuse(raft, 'not-leader');
    return;
  }
  if (raft.transfer?.to === to) return;
  endTransfer(raft, false);
  if (to === raft.self || !isVoter(raft.configuration, to)) {
    raft.outbox.add({ kind: 'transfer-ended', to, isDone: to === raft.self });
    return;
  }
  raft.transfer = { to, deadlineMs: raft.nowMs + raft.settings.electionTimeoutMs, isSent: false };
  raft.trace?.('transfer', 'asked for', { to });
  sendAppends(raft, to);
  maybeTimeoutNow(raft);
}

/** The target's log is complete, so it may campaign. */
export function maybeTimeoutNow(raft: Raft): void {
  if (raft.transfer === null || raft.transfer.isSent) return;
  const { to } = raft.transfer;
  if (raft.progress.get(to)?.match !== raft.lastIndex) return;
  raft.transfer.isSent = true;
  raft.send({ kind: 'timeout-now', term: raft.term }, to);
}

export function tickTransfer(raft: Raft): void {
  if (raft.transfer !== null && raft.nowMs >= raft.transfer.deadlineMs) endTransfer(raft, false);
}

/** Whether another voter should lead, because this leader's disk has stalled. */
export function isHeldUpByDisk(raft: Raft): boolean {
  const { writes, progress, configuration } = raft;
  const stored = configuration.voters.reduce((most, voter) => Math.max(most, progress.get(voter)?.match ?? 0), 0);
  const isNoWorse = raft.patience.isDiskNoWorse(writes.oldestIssuedAtMs, writes.overtake(stored, raft.nowMs));
  // A single voter remains the leader, because no other member could lead.
  return raft.isDiskStalled && !isNoWorse && !raft.isOnlyVoter;
}

/**
 * A leader that cannot continue steps down at once. It tells the voter with the longest log to
 * campaign, which saves an election timeout.
 */
export function handOver(raft: Raft, cause: string): void {
  const successor = furthestOther(raft);
  if (successor !== null) raft.send({ kind: 'timeout-now', term: raft.term }, successor);
  becomeFollower(raft, raft.term, null, cause);
}

/**
 * The voter with the longest log among those that this leader has heard from recently; null if
 * there is none.
 */
export function furthestOther(raft: Raft): MemberId | null {
  let best: MemberId | null = null;
  let bestMatch = -1;
  for (const [member, progress] of raft.progress) {
    if (member === raft.self || !raft.configuration.voters.includes(member)) continue;
    if (!progress.isLost && raft.isRecentlyHeard(progress) && progress.match > bestMatch) {
      best = member;
      bestMatch = progress.match;
    }
  }
  return best;
}
