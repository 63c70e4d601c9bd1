import { appendAfter, maybeSendAppend } from './appends.js';
import { hasQuorum } from './configuration.js';
import type { Index } from './entry.js';
import type { MemberId } from './member.js';
import type { CommitNotice, Heartbeat, HeartbeatAck } from './message.js';
import { Progress } from './progress.js';
import type { Raft } from './raft.js';
import { becomeFollower } from './roles.js';
import { answerReads } from './rounds.js';
import { isFollowerIdle, nextPermit, noteAnswer } from './sleep.js';
import { maybeResendChunk } from './snapshot-source.js';

export function handleHeartbeat(raft: Raft, message: Heartbeat): void {
  const hasLostEntries = showsLoss(raft, message);
  if (!hasLostEntries) raft.commitTo(message.commit, 'heartbeat');
  else raft.evidence.noteLoss(message.commit, raft.term);
  const permit = nextPermit(raft, message.from, !hasLostEntries && isFollowerIdle(raft));
  const { term } = raft;
  const { round } = message;
  raft.send(
    { kind: 'heartbeat-ack', term, round, ...(permit > 0 && { permit }), ...(hasLostEntries && { hasLostEntries }) },
    message.from,
  );
}

export function handleCommitNotice(raft: Raft, message: CommitNotice): void {
  if (!showsLoss(raft, message)) raft.commitTo(message.commit, 'notice');
}

/**
 * These messages commit only entries that the receiver has acknowledged in this term. If it lacks
 * them, or knows of no such acknowledgement, the storage has lost data: for example, it was
 * replaced by an older copy. Its entries may then differ from the leader's, so the message commits
 * none of them.
 */
function showsLoss({ lastIndex, acknowledgedIndex }: Raft, { commit }: Heartbeat | CommitNotice): boolean {
  return commit > Math.min(lastIndex, acknowledgedIndex);
}

export function handleHeartbeatAck(raft: Raft, message: HeartbeatAck): void {
  let progress = raft.progress.get(message.from);
  if (progress === undefined) return;
  if (message.round > raft.round) {
    raft.trace?.('drop', 'answers a round that has not begun', { message: message.id, from: message.from });
    return;
  }
  if (message.hasLostEntries === true) {
    // Its acknowledgements no longer hold. Find the end of its log again, as a new leader does.
    progress = new Progress(raft.lastIndex, raft.nowMs, raft.settings);
    raft.progress.set(message.from, progress);
  }
  noteAnswer(raft, message, progress);
  progress.heard(raft.nowMs);
  progress.ackedRound = Math.max(progress.ackedRound, message.round);
  answerReads(raft);
  // In an idle cluster no append would end a learner's round.
  progress.maybeEndRound(raft.lastIndex, raft.nowMs, raft.settings.electionTimeoutMs);
  if (progress.state === 'snapshot') maybeResendChunk(raft, message.from, progress);
  else if (progress.match < raft.lastIndex) maybeProbeAgain(raft, message.from, progress);
}

/**
 * The member answers but still lacks entries, so an append may have been lost: send one, regardless
 * of the window. Not with every heartbeat, because reads cause many.
 */
function maybeProbeAgain(raft: Raft, member: MemberId, progress: Progress): void {
  if (raft.nowMs - progress.probedAtMs < raft.settings.heartbeatMs / 2) return;
  progress.probedAtMs = raft.nowMs;
  if (progress.isProbeOut) askFor(raft, member, progress, progress.probeLast);
  else if (progress.state === 'replicate' && progress.inflight.isFull)
    askFor(raft, member, progress, progress.next - 1);
  else {
    progress.isProbeSent = false;
    maybeSendAppend(raft, member, true);
  }
}

/**
 * After a probe, or with a full window, the appends may only be slow, and sending them again would
 * queue them behind themselves. An append without entries after the last of them is cheap, and its
 * answer tells whether they arrived.
 */
function askFor(raft: Raft, member: MemberId, progress: Progress, prevIndex: Index): void {
  const prevTerm = raft.terms.at(prevIndex);
  if (prevTerm !== undefined) {
    raft.send(appendAfter(raft, { prevIndex, prevTerm, entries: [] }, progress), member);
    return;
  }
  // The log no longer contains the entries that were sent.
  progress.becomeProbe();
  maybeSendAppend(raft, member, true);
}

/**
 * A leader that has heard from no quorum for an election timeout steps down: the others may have
 * elected another leader, and clients must not wait for this one (thesis §6.2).
 */
export function checkQuorum(raft: Raft): void {
  const isHeard = hasQuorum(raft.configuration, (voter) => voter === raft.self || isPresent(raft, voter));
  if (!isHeard) becomeFollower(raft, raft.term, null, 'heard from no quorum');
}

function isPresent(raft: Raft, voter: MemberId): boolean {
  const progress = raft.progress.get(voter);
  if (progress === undefined) return false;
  const isAwaited = raft.patience.awaitsPeer(voter, progress.heardAtMs, progress.wait) && !progress.isLost;
  return isAwaited || raft.nowMs - progress.heardAtMs < raft.settings.electionTimeoutMs;
}
