import { maybeSendAppend, sendAppends } from './appends.js';
import { quorumIndex } from './configuration.js';
import { addGrowth } from './copy-rate.js';
import { type Entry, entryBytes } from './entry.js';
import { invariant } from './invariant.js';
import { addLag, reduceLag } from './lag.js';
import type { MemberId } from './member.js';
import { maybeFinishChange } from './membership.js';
import type { AppendAccepted, AppendRejected } from './message.js';
import type { Progress } from './progress.js';
import type { Raft } from './raft.js';
import { startWaitingReads } from './rounds.js';
import { leaveSnapshot } from './snapshot-source.js';
import { maybeTimeoutNow } from './transfer.js';

export function handleAppendRejected(raft: Raft, message: AppendRejected): void {
  const progress = raft.progress.get(message.from);
  if (progress === undefined) return;
  progress.heard(raft.nowMs);
  // The follower's hint skips its entries that cannot match (`reject` in `acceptance.ts`). Skip
  // ours, too: none above the follower's term at the hint can match.
  const hint = raft.terms.lastAtMost(message.hintIndex, message.hintTerm);
  if (progress.isProbeOut && message.rejected === progress.probeLast) {
    // The member lacks the entries of the last probe. The probe was lost, or its disk is full.
    progress.isProbeSent = false;
    progress.isProbeLost = true;
    progress.refusals += 1;
    maybeSendAppend(raft, message.from, true);
    return;
  }
  if (!progress.maybeDecrease(message.rejected, hint)) return;
  if (progress.state === 'replicate') {
    const { next } = progress;
    progress.becomeProbe();
    progress.next = next;
  }
  progress.check();
  maybeSendAppend(raft, message.from, true);
}

export function handleAppendAccepted(raft: Raft, message: AppendAccepted): void {
  const progress = raft.progress.get(message.from);
  if (progress === undefined) return;
  invariant(
    message.match <= raft.lastIndex,
    () => `${message.from} acknowledged ${message.match}, which was never sent`,
  );
  progress.heard(raft.nowMs);
  progress.permit = message.permit ?? 0;
  const isNews = progress.maybeUpdate(message.match);
  // Do not send a full window to a member that has the entries before a probe but did not accept
  // the probe (no space). Each response would trigger the next window, without end.
  const isProbeTaken =
    progress.state === 'probe' && message.match === progress.match && message.match >= progress.probeLast;
  if (!isNews && !isProbeTaken) {
    progress.repeatedAtMs = raft.nowMs;
    return;
  }
  const sentBytes = progress.inflight.bytes;
  advance(raft, progress);
  if (isNews) reduceLag(raft, progress, sentBytes - progress.inflight.bytes);
  progress.check();
  progress.maybeEndRound(raft.lastIndex, raft.nowMs, raft.settings.electionTimeoutMs);
  if (isNews) maybeCommit(raft);
  // The commit may have removed this member from the cluster, or ended its leadership.
  if (!raft.isLeader || !raft.progress.has(message.from)) return;
  sendAppends(raft, message.from);
  raft.isCommitUntold = true;
  maybeTimeoutNow(raft);
}

function advance(raft: Raft, progress: Progress): void {
  if (progress.state === 'replicate') progress.inflight.freeTo(progress.match);
  else if (progress.state === 'probe') progress.becomeReplicate();
  else leaveSnapshot(raft, progress);
}

/**
 * Commits up to the highest index that a quorum has on disk, if the entry there is from the
 * leader's own term (§5.3, §5.4.2). An entry of an earlier term on a quorum can still be
 * overwritten (figure 8), so it is committed only together with a later entry of this term.
 *
 * An append is acknowledged once its entry is committed.
 */
export function maybeCommit(raft: Raft): boolean {
  const index = quorumIndex(raft.configuration, (voter) => raft.progress.get(voter)?.match ?? 0);
  if (index <= raft.commitIndex || raft.terms.at(index) !== raft.term) return false;
  raft.commitTo(index, 'a quorum holds it');
  raft.isCommitUntold = true;
  releaseUncommitted(raft);
  startWaitingReads(raft);
  maybeFinishChange(raft);
  return true;
}

/**
 * Tells idle followers the commit index. Others receive it with the next append, which often
 * follows at once, so this is done a moment after the commit.
 */
export function tellCommit(raft: Raft): void {
  if (!raft.isCommitUntold) return;
  raft.isCommitUntold = false;
  for (const [member, progress] of raft.progress) if (member !== raft.self) maybeSendCommit(raft, member, progress);
}

function maybeSendCommit(raft: Raft, member: MemberId, progress: Progress): void {
  const commit = Math.min(progress.match, raft.commitIndex);
  if (progress.inflight.count > 0 || progress.commitSent >= commit) return;
  progress.commitSent = commit;
  raft.send({ kind: 'commit-notice', term: raft.term, commit }, member);
}

/** Counts the bytes of a leader's newest entries, until they are committed. */
export function addUncommitted(raft: Raft, entries: readonly Entry[]): void {
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  raft.uncommitted.push({ last: raft.lastIndex, bytes });
  raft.uncommittedBytes += bytes;
  addLag(raft, bytes);
  addGrowth(raft, bytes);
}

/**
 * Entries that are committed and on this leader's own disk no longer count as uncommitted. If its
 * disk hangs, the others may commit without it, and the unwritten entries stay in memory.
 */
export function releaseUncommitted(raft: Raft): void {
  const upTo = Math.min(raft.commitIndex, raft.writes.durableIndex);
  let gone = 0;
  while (gone < raft.uncommitted.length && raft.uncommitted[gone]!.last <= upTo) {
    raft.uncommittedBytes -= raft.uncommitted[gone]!.bytes;
    gone += 1;
  }
  if (gone > 0) raft.uncommitted.splice(0, gone);
}
