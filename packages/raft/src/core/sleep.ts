import { hasQuorum, membersOf } from './configuration.js';
import type { Input } from './effect.js';
import { type MemberId, nodeOf } from './member.js';
import { type HeartbeatAck, isFromLeader, type Sleep } from './message.js';
import type { Progress } from './progress.js';
import type { Raft } from './raft.js';

/*
 * A group without work sleeps: its leader sends no heartbeats, and its followers wait for none.
 * Instead, they trust the heartbeats of the leader's node. These rules keep a follower from
 * sleeping while it has no leader, and a leader from sleeping while a member needs it:
 *
 * 1. A follower sleeps only if its log equals the leader's. Its answers to heartbeats and appends
 *    have a number that is valid until its next answer. The leader's `sleep` repeats this number.
 *    So a late `sleep` has no effect, also after a restart.
 * 2. The follower gets `peer-lost` when the leader's node is silent, has restarted, or says that it
 *    no longer leads the group. If the follower is awake in the last two cases, it
 *    only makes its number from rule 1 invalid.
 * 3. A leader remembers who may sleep. When it no longer leads them, the effect `wake-others` asks
 *    its node to tell them.
 * 4. The leader gets `wake` when the node of a member is back, has restarted or has become silent.
 * 5. A member that wakes for another reason tells its leader, which then sends heartbeats again. A
 *    member without a leader campaigns, and one that cannot campaign wakes all others.
 *
 * Sleep changes neither votes nor commits. A leader that wakes proves its leadership with a round
 * of heartbeats before it answers a read, as always.
 */

/**
 * Number of election timeouts without work before a group sleeps. After one, its followers offer to
 * lead (`full-disk.ts`), which would wake it again. On a crowded node a group sleeps at once: with
 * an append every second, it would otherwise send heartbeats all the time.
 */
const idleTimeouts = 2;

/** Wakes this member if there is work for it. Called before each input is processed. */
export function wakeForWork(raft: Raft, input: Input): void {
  if (!isWork(raft, input)) return;
  raft.sleep.busyAtMs = raft.nowMs;
  if (!raft.sleep.isAsleep) return;
  raft.sleep.isAsleep = false;
  raft.trace?.('sleep', 'woke up', { isAsleep: false });
  if (raft.isLeader) wakeLeader(raft);
  else if (raft.leader !== null) wakeFollower(raft, raft.leader, input);
}

function isWork(raft: Raft, input: Input): boolean {
  switch (input.kind) {
    case 'message': {
      const { kind, to } = input.message;
      return raft.sleep.isAsleep ? kind !== 'sleep' && to === raft.self : kind === 'read-request';
    }
    case 'propose':
    case 'propose-membership':
    case 'transfer':
      return raft.isLeader;
    case 'peer-lost':
      return input.member === raft.leader;
    case 'wake':
    case 'read-index':
    case 'unreadable':
    case 'storage-full':
    case 'write-failed':
      return true;
    default:
      return false;
  }
}

/**
 * Counts sleeping followers as just heard from, because their nodes kept sending heartbeats.
 * Otherwise the leader would step down at its next tick.
 */
function wakeLeader(raft: Raft): void {
  for (const progress of raft.progress.values()) {
    if (!isInTouch(raft, progress)) continue;
    progress.heardAtMs = raft.nowMs;
    // Restart the round, so that the time asleep does not count as lag.
    progress.roundStartedAtMs = raft.nowMs;
    if (progress.match === raft.lastIndex) progress.completeAtMs = raft.nowMs;
  }
}

/**
 * Whether a member has answered the newest heartbeat. While the leader sleeps, these are the
 * members that sleep, too. The others are away.
 */
export function isInTouch(raft: Raft, { ackedRound }: Progress): boolean {
  return ackedRound === raft.round;
}

/** The same for a follower: its leader's node was heard all the time. */
function wakeFollower(raft: Raft, leader: MemberId, input: Input): void {
  const message = input.kind === 'message' && input.message.from === leader ? input.message : null;
  // A leader that asks for votes does not lead any more.
  if (message?.kind === 'request-pre-vote' || message?.kind === 'request-vote') return;
  raft.leaderHeardAtMs = raft.nowMs;
  raft.resetElectionDeadline();
  // The leader gets an answer to its own message.
  if (message === null || !isFromLeader(message)) sendWake(raft, leader);
}

/**
 * Wakes another member, and says nothing else: round 0 answers no heartbeat, and term 0 is older
 * than any other.
 */
function sendWake(raft: Raft, member: MemberId): void {
  raft.send({ kind: 'heartbeat-ack', term: 0, round: 0 }, member);
}

/**
 * Called while a follower waits beyond its election timeout. The leader may sleep, because its
 * `sleep` message was lost.
 */
export function remindLeader(raft: Raft): void {
  const dueMs = Math.max(raft.sleep.reminderDueMs, raft.electionDeadlineMs) + raft.patience.backlogMs;
  if (raft.leader === null || raft.nowMs < dueMs) return;
  raft.sleep.reminderDueMs = raft.nowMs + raft.settings.electionTimeoutMs;
  sendWake(raft, raft.leader);
}

/**
 * Called when a member has heard no leader, and cannot campaign. The leader may sleep, and would
 * never learn that this member waits.
 */
export function wakeAll(raft: Raft): void {
  if (raft.sleep.heardNodes === undefined) return;
  const members = membersOf(raft.configuration);
  // A member that was removed has no leader.
  if (members.delete(raft.self)) for (const member of members) sendWake(raft, member);
}

/**
 * Returns the number with which the leader may let this follower sleep, or 0.
 *
 * @param isWilling whether this follower has no other work than the leader knows of
 */
export function nextPermit(raft: Raft, leader: MemberId, isWilling: boolean): number {
  raft.sleep.permit = 0;
  if (!isWilling || !isHeard(raft, leader)) return 0;
  raft.sleep.lastPermit += 1;
  raft.sleep.permit = raft.sleep.lastPermit;
  return raft.sleep.permit;
}

function isHeard(raft: Raft, member: MemberId): boolean {
  return raft.sleep.heardNodes?.has(nodeOf(member)) === true;
}

export function isFollowerIdle(raft: Raft): boolean {
  const isSettled = raft.commitIndex === raft.lastIndex && raft.writes.count === 0;
  const isAsked = raft.waitingReads.length > 0 || raft.askedReads.length > 0 || raft.reads.size > 0;
  return isSettled && !isAsked && raft.holes.size === 0 && !raft.isStorageRefusing;
}

export function handleSleep(raft: Raft, message: Sleep): void {
  if (raft.sleep.isAsleep) return;
  const isMeant = raft.sleep.permit !== 0 && message.permit === raft.sleep.permit;
  raft.sleep.permit = 0;
  if (isMeant && message.index === raft.lastIndex && isFollowerIdle(raft) && isHeard(raft, message.from))
    fallAsleep(raft);
  else sendWake(raft, message.from);
}

/** The members that may sleep or wait, because they trust the node of this leader. */
export function trustingFollowers({ patience, progress, sleep, self }: Raft): MemberId[] {
  const waiting = patience.isOn ? [...progress.keys()] : [];
  return [...new Set([...sleep.sleepers, ...waiting])].filter((member) => member !== self);
}

/** The leader's part of an answer to a heartbeat. */
export function noteAnswer(raft: Raft, { from, round, permit = 0 }: HeartbeatAck, progress: Progress): void {
  // It has received a later heartbeat than the last `sleep`, which is void from then on.
  if (round > raft.sleep.sleptRound) raft.sleep.sleepers.delete(from);
  if (round === raft.round) progress.permit = permit;
}

/** Lets the group sleep after a while without work. Called instead of the next heartbeat. */
export function maybeSleep(raft: Raft): boolean {
  if (raft.sleep.heardNodes === undefined || !isLeaderIdle(raft)) return false;
  const sleepy: [MemberId, Progress][] = [];
  for (const [member, progress] of raft.progress) {
    if (member === raft.self) continue;
    if (isSleepy(raft, member, progress)) sleepy.push([member, progress]);
    else if (!isAway(raft, member, progress)) return false;
  }
  const isThere = (voter: MemberId): boolean => voter === raft.self || sleepy.some(([member]) => member === voter);
  if (!hasQuorum(raft.configuration, isThere)) return false;
  for (const [member, progress] of sleepy) {
    raft.sleep.sleepers.add(member);
    raft.send({ kind: 'sleep', term: raft.term, permit: progress.permit, index: raft.lastIndex }, member);
    progress.permit = 0;
  }
  raft.sleep.sleptRound = raft.round;
  fallAsleep(raft);
  return true;
}

function isLeaderIdle(raft: Raft): boolean {
  const { isCrowded, busyAtMs } = raft.sleep;
  if (!isCrowded && raft.nowMs - busyAtMs < idleTimeouts * raft.settings.electionTimeoutMs) return false;
  const isSettled = raft.commitIndex === raft.lastIndex && raft.writes.count === 0 && raft.reads.size === 0;
  const isAsked = raft.waitingReads.length > 0 || raft.waitingRequests.length > 0 || raft.readBatches.length > 0;
  return isSettled && !isAsked && raft.transfer === null && !raft.isStorageRefusing && !raft.isQuorumFull;
}

function isSleepy(raft: Raft, member: MemberId, progress: Progress): boolean {
  // While the group sleeps, no answer would show that a member which was slow has caught up.
  const isWilling = isInTouch(raft, progress) && progress.permit !== 0 && progress.isCaughtUp;
  return isWilling && progress.match === raft.lastIndex && isHeard(raft, member);
}

/** A member whose node is down does not keep the group awake. `wake` reports that it is back. */
function isAway(raft: Raft, member: MemberId, progress: Progress): boolean {
  return !isHeard(raft, member) && !raft.isRecentlyHeard(progress);
}

function fallAsleep(raft: Raft): void {
  raft.sleep.isAsleep = true;
  raft.trace?.('sleep', 'without work', { isAsleep: true });
}
