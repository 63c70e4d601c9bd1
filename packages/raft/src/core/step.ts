import { handleAppend } from './acceptance.js';
import { requireSameHistory } from './conflict.js';
import {
  handlePreVoteGranted,
  handlePreVoteRefused,
  handleRequestPreVote,
  handleRequestVote,
  handleTimeoutNow,
  handleVoteAnswer,
} from './election.js';
import { handleCommitNotice, handleHeartbeat, handleHeartbeatAck } from './heartbeat.js';
import { isFromLeader, type LeaderMessage, type Message, type PreVoteRefused } from './message.js';
import type { Raft } from './raft.js';
import { handleReadAnswer, handleReadRequest } from './reads.js';
import { handleFetch, handleFetched } from './repair.js';
import { handleAppendAccepted, handleAppendRejected } from './replication.js';
import { becomeFollower } from './roles.js';
import { handleSleep } from './sleep.js';
import { handleSnapshotChunk } from './snapshot.js';
import { handleFetchedSnapshot } from './snapshot-fetch.js';
import { handleSnapshotWants } from './snapshot-source.js';

/**
 * Handles an incoming message: first its term (§5.1), then its kind. After that the message belongs
 * to the current term.
 */
export function stepMessage(raft: Raft, message: Message): void {
  if (message.to !== raft.self || message.from === raft.self) {
    raft.trace?.('drop', 'for another storage than this', { message: message.id, from: message.from });
    return;
  }
  raft.trace?.('receive', message.kind, { message: message.id, from: message.from, messageTerm: message.term });
  switch (message.kind) {
    // These messages are independent of terms: they change neither term nor vote.
    case 'request-pre-vote':
      handleRequestPreVote(raft, message);
      return;
    case 'fetch':
      handleFetch(raft, message);
      return;
    case 'fetched':
      handleFetched(raft, message);
      return;
    case 'fetched-snapshot':
      handleFetchedSnapshot(raft, message);
      return;
    case 'pre-vote-granted':
      handlePreVoteGranted(raft, message);
      return;
    case 'pre-vote-refused':
      // This one may also contain a higher term. From a member with a lower term it is still a
      // refusal.
      if (message.term > raft.term) break;
      handlePreVoteRefused(raft, message);
      return;
    default:
  }
  if (message.term > raft.term && !maybeEnterTerm(raft, message)) return;
  if (message.term < raft.term) {
    answerStale(raft, message);
    return;
  }
  if (isFromLeader(message)) stepLeaderMessage(raft, message);
  else stepOther(raft, message);
}

/**
 * Adopts a higher term (§5.1), unless a live leader exists and the sender only wants to depose it
 * (thesis §4.2.3).
 */
function maybeEnterTerm(raft: Raft, message: Message): boolean {
  if (message.kind === 'request-vote' && !message.isTransfer && raft.isLeaderAlive) {
    raft.trace?.('drop', 'the leader is alive', { message: message.id, from: message.from });
    return false;
  }
  becomeFollower(raft, message.term, isFromLeader(message) ? message.from : null, `a higher term from ${message.from}`);
  return true;
}

/**
 * Messages of an earlier term are ignored. An outdated leader is told, otherwise it would continue
 * to lead while a member with a higher term could never follow. A candidate is told, so that it
 * does not wait.
 */
function answerStale(raft: Raft, message: Message): void {
  if (isFromLeader(message)) raft.send({ kind: 'stale-term', term: raft.term }, message.from);
  else if (message.kind === 'request-vote') raft.send({ kind: 'vote-refused', term: raft.term }, message.from);
}

function stepLeaderMessage(raft: Raft, message: LeaderMessage): void {
  requireSameHistory(raft, message);
  if (raft.role !== 'follower' || raft.leader === null || raft.isElectionUrgent) {
    becomeFollower(raft, raft.term, message.from, `${message.from} leads this term`);
  }
  raft.leaderHeardAtMs = raft.nowMs;
  raft.resetElectionDeadline();
  switch (message.kind) {
    case 'append':
      handleAppend(raft, message);
      return;
    case 'heartbeat':
      handleHeartbeat(raft, message);
      return;
    case 'commit-notice':
      handleCommitNotice(raft, message);
      return;
    case 'sleep':
      handleSleep(raft, message);
      return;
    case 'snapshot-chunk':
      handleSnapshotChunk(raft, message);
      return;
  }
}

type OtherMessage = Exclude<
  Message,
  | LeaderMessage
  | { kind: 'request-pre-vote' | 'pre-vote-granted' | 'pre-vote-refused' | 'fetch' | 'fetched' | 'fetched-snapshot' }
>;

function stepOther(raft: Raft, message: Message): void {
  const other = message as OtherMessage | PreVoteRefused;
  switch (other.kind) {
    case 'request-vote':
      handleRequestVote(raft, other);
      return;
    case 'vote-granted':
    case 'vote-refused':
      handleVoteAnswer(raft, other);
      return;
    case 'append-accepted':
      handleAppendAccepted(raft, other);
      return;
    case 'append-rejected':
      handleAppendRejected(raft, other);
      return;
    case 'heartbeat-ack':
      handleHeartbeatAck(raft, other);
      return;
    case 'snapshot-wants':
      handleSnapshotWants(raft, other);
      return;
    case 'timeout-now':
      handleTimeoutNow(raft, other);
      return;
    case 'read-request':
      handleReadRequest(raft, other);
      return;
    case 'read-answer':
      handleReadAnswer(raft, other);
      return;
    // Their only content was the term.
    case 'pre-vote-refused':
    case 'stale-term':
      return;
  }
}
