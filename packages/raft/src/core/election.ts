import { broadcastAppend } from './appends.js';
import { quorumVote } from './configuration.js';
import { invariant } from './invariant.js';
import type { MemberId } from './member.js';
import type {
  PreVoteGranted,
  PreVoteRefused,
  RequestPreVote,
  RequestVote,
  TimeoutNow,
  VoteGranted,
  VoteRefused,
} from './message.js';
import type { Raft } from './raft.js';
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from './roles.js';
import { beat } from './rounds.js';
import { remindLeader, wakeAll } from './sleep.js';
import { transfer } from './transfer.js';

/** Called with each tick of a member that does not lead. */
export function tickElection(raft: Raft): void {
  const isAwaited = awaitsLeader(raft);
  const isFounding = awaitsFirstElection(raft);
  const isDue = raft.nowMs >= campaignDueMs(raft) && !isWritingElection(raft) && !isBackingOff(raft);
  if (isDue && isAwaited) remindLeader(raft);
  else if (isDue && isFounding) prolongFirstElection(raft);
  else if (isDue) campaign(raft, 'heard no leader');
  else if (raft.role === 'follower' && raft.isAloneFromStart && raft.isPromotable) campaign(raft, 'the only voter');
}

/** Members with space on their disks campaign first. */
function campaignDueMs({ electionDeadlineMs, settings, isStorageRefusing, isOnlyVoter }: Raft): number {
  return electionDeadlineMs + (isStorageRefusing && !isOnlyVoter ? settings.electionTimeoutMs : 0);
}

/** The election timeout passed without a leader (§5.2). */
function campaign(raft: Raft, cause: string): void {
  // It had a leader until now, so the others will lose it too.
  if (raft.leader !== null) hurryElections(raft, raft.settings.electionTimeoutMs);
  if (!raft.isPromotable) {
    // A learner is not told when it is removed. It only notices that it has no leader any more.
    if (raft.leader !== null) becomeFollower(raft, raft.term, null, cause);
    else raft.drawElectionTimeout();
    wakeAll(raft);
    return;
  }
  if (raft.settings.isPreVoteOn) campaignForPreVote(raft, cause);
  else campaignForVote(raft, cause, false);
}

/** How often the time for an election doubles. */
const doublingsMax = 3;

/**
 * Whether the term of an open election, or this member's vote in it, is on its way to the disk.
 * Another election would cancel this one, and its votes would wait behind this write.
 */
function isWritingElection({ leader, writes }: Raft): boolean {
  return leader === null && writes.hasHardState;
}

export function isWritingVote(raft: Raft): boolean {
  return raft.vote !== null && isWritingElection(raft);
}

/**
 * This member's vote is on disk, and is sent only now. The other members probably need as long for
 * theirs, so the election gets twice that time in addition to the timeout.
 *
 * @param writeMs how long the write of the vote took
 */
export function awaitOtherVotes(raft: Raft, writeMs: number): void {
  raft.resetElectionDeadline();
  raft.electionDeadlineMs += Math.min(2 * writeMs, raft.settings.electionTimeoutMs * 2 ** doublingsMax);
}

/**
 * Whether the election of this term gets more time. The disks of the other members may be slower
 * than this one's. If their votes take longer than the timeout, each new attempt adds writes that
 * make the elections of other groups fail, too. So the time doubles with each failed election.
 */
function isBackingOff(raft: Raft): boolean {
  const failures = raft.termsSinceCommit - 1;
  // Without pre-vote, terms also pass while a member is cut off. A member that has refused its vote
  // may be the only one that can win.
  if (!raft.settings.isPreVoteOn || raft.vote === null || raft.leader !== null || failures < 1) return false;
  return raft.nowMs - raft.termEnteredAtMs < raft.electionTimeoutMs * 2 ** Math.min(failures, doublingsMax);
}

/** Whether this follower's leader may only be slow (`patience.ts`). Called with each tick. */
function awaitsLeader({ leader, leaderHeardAtMs, patience }: Raft): boolean {
  if (leader === null || !Number.isFinite(leaderHeardAtMs)) return false;
  return patience.awaitsPeer(leader, leaderHeardAtMs, patience.forLeader);
}

/** Until the leader's next message, this follower relies on its election timeout alone. */
export function doubtLeader(raft: Raft): void {
  raft.patience.forLeader.giveUp(raft.leaderHeardAtMs);
}

/**
 * The first member of a new group campaigns before any election timeout has passed. The others wait
 * for it.
 */
export function found(raft: Raft, first: MemberId = raft.self): void {
  if (raft.leader !== null) return;
  raft.founding ??= { first, lastIndex: raft.lastIndex };
  const isNew = first === raft.self && raft.term === raft.startTerm && raft.vote === null;
  if (isNew && raft.isPromotable) campaignForVote(raft, 'the first member of a new group', false);
}

/** Whether a new group's first election may only be slow (`patience.ts`). Called with each tick. */
function awaitsFirstElection(raft: Raft): boolean {
  const { founding, patience } = raft;
  // Each leader appends an entry.
  if (founding === null || raft.leader !== null || raft.lastIndex !== founding.lastIndex) return false;
  const isFirst = founding.first === raft.self;
  if (isFirst && raft.role !== 'candidate') return false;
  const awaited = isFirst ? [...otherVoters(raft)] : [founding.first];
  return awaited.some((member) => patience.awaitsPeer(member, 0, patience.forFirstElection));
}

/** The first member asks again in the same term, which needs no write. The others only wait. */
function prolongFirstElection(raft: Raft): void {
  if (raft.role !== 'candidate') return;
  raft.resetElectionDeadline();
  requestVotes(raft, false);
}

/**
 * All connections to a member have closed. A follower that loses its leader this way asks the
 * others at once whether they have lost it too. They may notice it a little later, so it repeats
 * the question after short pauses. A leader that only one follower has lost stays, and its next
 * message ends the search.
 */
export function handlePeerLost(raft: Raft, member: MemberId): void {
  if (raft.role !== 'follower' || raft.leader !== member) return;
  raft.sleep.permit = 0;
  raft.leaderHeardAtMs = Number.NEGATIVE_INFINITY;
  // Without pre-vote, this member would depose a leader that is alive. With a full disk, it lets
  // the others campaign first.
  if (raft.settings.isPreVoteOn && !raft.isStorageRefusing) campaign(raft, `lost the connections to ${member}`);
}

/**
 * Shortens the pauses between elections for a while. Without pre-vote each attempt costs a new
 * term, so they stay long.
 */
export function hurryElections(raft: Raft, forMs: number): void {
  if (raft.settings.isPreVoteOn) raft.urgentUntilMs = raft.nowMs + forMs;
}

/**
 * Asks whether an election could be won, before the cluster pays for it with a new term. So a
 * member that was cut off or removed returns with its old term, and does not disturb the others
 * (thesis §9.6).
 */
function campaignForPreVote(raft: Raft, cause: string): void {
  becomePreCandidate(raft, cause);
  raft.votes.set(raft.self, true);
  for (const voter of otherVoters(raft)) {
    const { lastIndex, terms } = raft;
    raft.send({ kind: 'request-pre-vote', term: raft.term + 1, lastIndex, lastTerm: terms.lastTerm }, voter);
  }
  maybeWin(raft);
}

function campaignForVote(raft: Raft, cause: string, isTransfer: boolean): void {
  becomeCandidate(raft, cause);
  raft.outbox.isHardStateDirty = true;
  requestVotes(raft, isTransfer);
}

function requestVotes(raft: Raft, isTransfer: boolean): void {
  for (const voter of otherVoters(raft)) {
    const { term, lastIndex, terms } = raft;
    raft.sendDurable({ kind: 'request-vote', term, lastIndex, lastTerm: terms.lastTerm, isTransfer }, voter);
  }
}

/** This member's vote for itself is on disk. */
export function voteForSelf(raft: Raft): void {
  invariant(raft.vote === raft.self, 'the vote on disk is for this member');
  raft.voteWrite = 0;
  raft.votes.set(raft.self, true);
  raft.trace?.('vote', 'its own', { candidate: raft.self, isGranted: true });
  maybeWin(raft);
}

/**
 * §5.4.1: this log is at least as complete, so it contains everything that could have been
 * committed.
 */
function isUpToDate(raft: Raft, message: RequestPreVote | RequestVote): boolean {
  if (raft.evidence.mayLackLost(message)) return false;
  const { lastTerm } = raft.terms;
  return message.lastTerm > lastTerm || (message.lastTerm === lastTerm && message.lastIndex >= raft.lastIndex);
}

/**
 * Two members that lose their leader together campaign together, and could split the votes. So the
 * one with the lower id supports the other. It is refused for a few heartbeats only, because the
 * other may be unable to win: its own requests may not arrive.
 */
function isFirst(raft: Raft, { from, lastIndex, lastTerm }: RequestPreVote): boolean {
  const isRival = raft.role === 'pre-candidate' && raft.isElectionUrgent && raft.votes.get(from) !== false;
  if (!isRival || raft.self < from || lastIndex !== raft.lastIndex || lastTerm !== raft.terms.lastTerm) return false;
  const sinceMs = raft.rivals.get(from) ?? raft.nowMs;
  raft.rivals.set(from, sinceMs);
  return raft.nowMs - sinceMs < 3 * raft.settings.heartbeatMs;
}

/**
 * The other half of `isFirst`: the member with the lower id ends its own pre-vote. Otherwise both
 * could win theirs with the answers of the others, and then split the votes. It does so once for
 * each rival and term, because the rival may be unable to win.
 */
function giveWay(raft: Raft, rival: MemberId): void {
  if (raft.role !== 'pre-candidate' || !raft.isElectionUrgent) return;
  if (raft.self > rival || raft.rivals.has(rival)) return;
  raft.rivals.set(rival, raft.nowMs);
  becomeFollower(raft, raft.term, null, `${rival} campaigns too`);
}

/**
 * Changes neither the term nor the vote, and for a follower not the election timeout
 * (canonical/raft 196).
 */
export function handleRequestPreVote(raft: Raft, message: RequestPreVote): void {
  // A leader that campaigns has stepped down, even if its announcement has not arrived.
  if (message.from === raft.leader) doubtLeader(raft);
  const isPossible = message.term > raft.term && !raft.isLeaderAlive && isUpToDate(raft, message);
  const isGranted = isPossible && !isWritingVote(raft) && !isFirst(raft, message);
  raft.trace?.('vote', 'asked for a pre-vote', { candidate: message.from, isGranted, isPreVote: true });
  // It has space on disk: see `full-disk.ts`.
  if (raft.isLeader && raft.isStorageRefusing && isUpToDate(raft, message)) transfer(raft, message.from);
  if (isGranted) {
    raft.send({ kind: 'pre-vote-granted', term: message.term }, message.from);
    giveWay(raft, message.from);
  } else raft.send({ kind: 'pre-vote-refused', term: raft.term, askedTerm: message.term }, message.from);
}

/**
 * §5.2 and §5.4.1. This member votes even if it does not see itself as a voter: the candidate may
 * know a newer configuration in which it is one (§6). The candidate decides whether the vote
 * counts.
 */
export function handleRequestVote(raft: Raft, message: RequestVote): void {
  invariant(message.term === raft.term, 'a vote request is of the current term');
  const isFree = raft.vote === message.from || (raft.vote === null && raft.leader === null);
  const isGranted = isFree && isUpToDate(raft, message);
  raft.trace?.('vote', 'asked for a vote', { candidate: message.from, isGranted });
  if (!isGranted) {
    raft.send({ kind: 'vote-refused', term: raft.term }, message.from);
    return;
  }
  if (raft.role === 'pre-candidate') becomeFollower(raft, raft.term, null, `${message.from} campaigns already`);
  invariant(raft.role === 'follower', 'only a follower gives its vote');
  if (raft.vote === null) raft.outbox.isHardStateDirty = true;
  raft.vote = message.from;
  // Choose a new timeout. Otherwise a member with a long timeout that often hears from a candidate
  // would never campaign itself.
  raft.drawElectionTimeout();
  raft.sendDurable({ kind: 'vote-granted', term: raft.term }, message.from);
}

export function handlePreVoteGranted(raft: Raft, message: PreVoteGranted): void {
  if (raft.role !== 'pre-candidate' || message.term !== raft.term + 1) return;
  raft.votes.set(message.from, true);
  maybeWin(raft);
}

export function handlePreVoteRefused(raft: Raft, message: PreVoteRefused): void {
  if (raft.role !== 'pre-candidate' || message.askedTerm !== raft.term + 1) return;
  raft.votes.set(message.from, false);
  maybeWin(raft);
}

export function handleVoteAnswer(raft: Raft, message: VoteGranted | VoteRefused): void {
  if (raft.role !== 'candidate') return;
  if (!raft.votes.has(message.from)) raft.votes.set(message.from, message.kind === 'vote-granted');
  maybeWin(raft);
}

/**
 * The leader hands over (thesis §3.10): there is no pre-vote, and voters do not protect that
 * leader.
 */
export function handleTimeoutNow(raft: Raft, message: TimeoutNow): void {
  if (raft.role === 'leader' || !raft.isPromotable) return;
  campaignForVote(raft, `told to by ${message.from}`, true);
  raft.predecessor = { member: message.from, term: raft.term };
}

function maybeWin(raft: Raft): void {
  const result = quorumVote(raft.configuration, (voter) => raft.votes.get(voter));
  if (result === 'lost') becomeFollower(raft, raft.term, null, 'lost the election');
  if (result !== 'won') return;
  if (raft.role === 'pre-candidate') campaignForVote(raft, 'won the pre-vote', false);
  else if (raft.role === 'candidate' && raft.isPromotable) lead(raft);
}

/**
 * A new leader appends an entry of its own term, because only that shows what is committed (§8).
 */
function lead(raft: Raft): void {
  becomeLeader(raft);
  raft.appendOwn('noop', noData);
  beat(raft);
  broadcastAppend(raft);
  // Followers answer the heartbeat before they have synced the append. Do not take that as a sign
  // that the append was lost: see `maybeProbeAgain` in `heartbeat.ts`.
  for (const progress of raft.progress.values()) progress.probedAtMs = raft.nowMs;
}

function otherVoters(raft: Raft): Set<MemberId> {
  const voters = new Set([...raft.configuration.voters, ...raft.configuration.outgoing]);
  voters.delete(raft.self);
  return voters;
}

const noData = new Uint8Array(0);
