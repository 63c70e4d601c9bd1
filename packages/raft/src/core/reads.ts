import type { MemberId } from './member.js';
import type { ReadAnswer, ReadRequest } from './message.js';
import type { WaitingRead } from './pending-read.js';
import type { Raft } from './raft.js';
import { startWaitingReads } from './rounds.js';

/*
 * Linearizable reads without writing to the log (§8, thesis §6.4). The leader notes its commit
 * index and confirms with one round of heartbeats that it was still the leader afterwards. Then any
 * member that has applied that index may serve the read. Rounds are numbered, and an answer to a
 * later round confirms the earlier ones. Heartbeats carry no read tokens, so a late answer to an
 * old round can never confirm a new read (etcd 20418).
 */

/** Starts a read on this member, leader or not. */
export function read(raft: Raft, token: number): void {
  if (countReads(raft) >= raft.settings.readsMax) {
    raft.outbox.add({ kind: 'read-refused', token, reason: 'overloaded' });
    return;
  }
  raft.waitingReads.push({ token, deadlineMs: raft.nowMs + raft.settings.readTimeoutMs });
  if (raft.isLeader) startWaitingReads(raft);
  else maybeAskLeader(raft);
}

/** Number of waiting reads of this member's own callers. */
export function countReads(raft: Raft): number {
  let count = raft.waitingReads.length;
  for (const asked of raft.askedReads) count += asked.reads.length;
  for (const batch of raft.readBatches) count += batch.reads.length;
  return count;
}

/** A follower asks on behalf of its readers. A later request replaces an earlier one. */
export function handleReadRequest(raft: Raft, message: ReadRequest): void {
  if (!raft.isLeader || raft.waitingRequests.length >= raft.settings.readsMax) return;
  raft.waitingRequests = raft.waitingRequests.filter((each) => each.from !== message.from);
  raft.waitingRequests.push({ from: message.from, request: message.request });
  startWaitingReads(raft);
}

/**
 * The leader determined this index after the request arrived, so it covers every read that was
 * waiting then.
 */
export function handleReadAnswer(raft: Raft, message: ReadAnswer): void {
  if (message.from !== raft.leader) return;
  // Ignore answers to requests sent before this process restarted.
  if (message.request <= raft.readRequestBase || message.request > raft.readRequest) return;
  const answered = raft.askedReads.filter((asked) => asked.request <= message.request);
  raft.askedReads = raft.askedReads.filter((asked) => asked.request > message.request);
  for (const { reads } of answered) {
    for (const { token } of reads) raft.outbox.add({ kind: 'read-ready', token, index: message.index });
  }
  maybeAskLeader(raft);
}

/** Asks the leader, if there is one and no request is pending. */
function maybeAskLeader(raft: Raft): void {
  if (raft.leader === null || raft.isLeader) return;
  if (raft.waitingReads.length > 0 && raft.askedReads.length === 0) ask(raft, raft.leader);
}

/**
 * Earlier requests stay valid, because their answers may only be slow. Otherwise no read would
 * succeed while an answer takes longer than the time until the next request.
 */
function ask(raft: Raft, leader: MemberId): void {
  raft.readRequest += 1;
  if (raft.waitingReads.length > 0) raft.askedReads.push({ request: raft.readRequest, reads: raft.waitingReads });
  raft.waitingReads = [];
  raft.readAskedAtMs = raft.nowMs;
  raft.send({ kind: 'read-request', term: raft.term, request: raft.readRequest }, leader);
}

/** Refuses reads that waited too long, and repeats a lost request. */
export function tickReads(raft: Raft): void {
  if (raft.waitingReads.length === 0 && raft.askedReads.length === 0 && raft.readBatches.length === 0) return;
  const isOpen = (each: WaitingRead): boolean => {
    if (raft.nowMs < each.deadlineMs) return true;
    const reason = raft.leader === null ? 'no-leader' : 'timeout';
    raft.outbox.add({ kind: 'read-refused', token: each.token, reason });
    return false;
  };
  raft.waitingReads = raft.waitingReads.filter(isOpen);
  raft.askedReads = raft.askedReads
    .map((asked) => ({ request: asked.request, reads: asked.reads.filter(isOpen) }))
    .filter((asked) => asked.reads.length > 0);
  raft.readBatches = raft.readBatches.map((batch) => ({ ...batch, reads: batch.reads.filter(isOpen) }));
  if (raft.askedReads.length > 0 && raft.nowMs - raft.readAskedAtMs >= 2 * raft.settings.heartbeatMs) {
    if (raft.leader !== null && !raft.isLeader) ask(raft, raft.leader);
    else raft.waitingReads = [...raft.askedReads.splice(0).flatMap((asked) => asked.reads), ...raft.waitingReads];
  }
  if (raft.isLeader) startWaitingReads(raft);
  else maybeAskLeader(raft);
}
