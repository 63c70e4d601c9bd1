import { hasQuorum } from './configuration.js';
import { invariant } from './invariant.js';
import type { Raft } from './raft.js';

/*
 * A round of heartbeats. It tells the members that the leader is alive, and their answers prove
 * that it led when the round began. Reads wait for this proof, and start a round of their own
 * instead of waiting for the next one.
 */

/** Starts a round: sends every member a heartbeat and expects an answer. */
export function beat(raft: Raft): void {
  invariant(raft.isLeader, 'only a leader sends heartbeats');
  raft.round += 1;
  raft.heartbeatDueMs = raft.nowMs + raft.settings.heartbeatMs;
  for (const [member, progress] of raft.progress) {
    if (member === raft.self) {
      progress.ackedRound = raft.round;
      continue;
    }
    // Limited to what the member is known to have, because its log may differ after that.
    const commit = Math.min(progress.match, raft.commitIndex);
    progress.commitSent = Math.max(progress.commitSent, commit);
    raft.send({ kind: 'heartbeat', term: raft.term, round: raft.round, commit }, member);
  }
  answerReads(raft);
}

/**
 * Called after entries were sent. If they have gone to all members, and those respond, the next
 * heartbeat would tell them nothing new.
 */
export function postponeBeat(raft: Raft): void {
  const { heartbeatMs } = raft.settings;
  // If the heartbeat of a read is lost, the next one confirms the read.
  if (raft.readBatches.length > 0) return;
  for (const [member, { next, heardAtMs }] of raft.progress) {
    if (member === raft.self) continue;
    // Appends may be delayed by other data, so only a recent answer counts.
    if (next <= raft.lastIndex || raft.nowMs - heardAtMs > 2 * heartbeatMs) return;
  }
  raft.heartbeatDueMs = raft.nowMs + heartbeatMs;
}

/**
 * Starts the round that confirms all waiting reads. There is at most one such round at a time;
 * later reads wait for the next.
 */
export function startWaitingReads(raft: Raft): void {
  if (!raft.isLeader || raft.readBatches.length > 0) return;
  if (raft.waitingReads.length === 0 && raft.waitingRequests.length === 0) return;
  // A new leader does not know what its predecessors committed until an entry of its own term is
  // committed (§8).
  if (raft.commitIndex < raft.reignStart) return;
  raft.readBatches.push({
    round: raft.round + 1,
    index: raft.commitIndex,
    reads: raft.waitingReads,
    requests: raft.waitingRequests,
  });
  raft.waitingReads = [];
  raft.waitingRequests = [];
  beat(raft);
}

/** Answers the reads whose round a quorum has confirmed. */
export function answerReads(raft: Raft): void {
  const batch = raft.readBatches[0];
  if (batch === undefined) return;
  const isConfirmed = hasQuorum(
    raft.configuration,
    (voter) => (raft.progress.get(voter)?.ackedRound ?? 0) >= batch.round,
  );
  if (!isConfirmed) return;
  raft.readBatches.shift();
  for (const { token } of batch.reads) raft.outbox.add({ kind: 'read-ready', token, index: batch.index });
  for (const { from, request } of batch.requests) {
    raft.send({ kind: 'read-answer', term: raft.term, request, index: batch.index }, from);
  }
  raft.trace?.('read', 'confirmed by a quorum', { round: batch.round, readIndex: batch.index });
  startWaitingReads(raft);
}

/** Whether a busy node postpones a due heartbeat (`patience.ts`). After a fault, it does not. */
export function isBeatPostponed({ nowMs, heartbeatDueMs, patience, progress, self }: Raft): boolean {
  if (nowMs >= heartbeatDueMs + patience.backlogMs) return false;
  return [...progress].every(([member, { state, isLost }]) => member === self || (state === 'replicate' && !isLost));
}
