import { isVoter, membersOf } from './configuration.js';
import type { Term } from './entry.js';
import { restartOffers } from './full-disk.js';
import { invariant } from './invariant.js';
import type { MemberId } from './member.js';
import { Progress } from './progress.js';
import type { Raft } from './raft.js';
import { trustingFollowers } from './sleep.js';

/**
 * Follows `leader`, or no leader yet, in `term`. A new term clears the vote. In the same term the
 * vote is kept, because otherwise a member that steps down could vote twice.
 */
export function becomeFollower(raft: Raft, term: Term, leader: MemberId | null, cause: string): void {
  invariant(term >= raft.term, () => `terms never go back: ${term} after ${raft.term}`);
  const wasLeader = raft.isLeader;
  const isNewTerm = term > raft.term;
  if (isNewTerm) enterTerm(raft, term);
  // There is a leader, or a candidate that needs time to win. A short timeout can outlast the
  // urgent period in which it was drawn.
  const endsUrgency = Number.isFinite(raft.urgentUntilMs) && (leader !== null || isNewTerm);
  if (endsUrgency) raft.urgentUntilMs = Number.NEGATIVE_INFINITY;
  // A follower without a leader keeps its election timeout. Otherwise requests from a member that
  // cannot win could prevent the only election that could be won (§5.2). But with the short
  // timeout of an urgent election, it would depose the candidate just after that has won.
  const isStillWaiting = raft.role === 'follower' && raft.leader === null && leader === null;
  if (!isStillWaiting || endsUrgency) raft.drawElectionTimeout();
  raft.sleep.wake();
  raft.role = 'follower';
  raft.leader = leader;
  raft.votes.clear();
  raft.voteWrite = 0;
  if (wasLeader) resign(raft, isNewTerm);
  if (leader !== null) restartOffers(raft);
  raft.roleCause = cause;
  raft.trace?.('role', cause, { role: 'follower', leader });
}

export function becomePreCandidate(raft: Raft, cause: string): void {
  invariant(!raft.isLeader, 'a leader does not campaign');
  raft.sleep.wake();
  raft.role = 'pre-candidate';
  raft.leader = null;
  raft.votes.clear();
  raft.drawElectionTimeout();
  raft.roleCause = cause;
  raft.trace?.('role', cause, { role: 'pre-candidate' });
}

/** §5.2: increments the term and votes for itself. The vote counts once it is on disk. */
export function becomeCandidate(raft: Raft, cause: string): void {
  invariant(!raft.isLeader, 'a leader does not campaign');
  enterTerm(raft, raft.term + 1);
  raft.sleep.wake();
  raft.role = 'candidate';
  raft.leader = null;
  raft.vote = raft.self;
  raft.votes.clear();
  raft.outbox.isVoteForSelf = true;
  // The votes must reach the disks, even in an urgent election.
  raft.drawElectionTimeout(false);
  raft.roleCause = cause;
  raft.trace?.('role', cause, { role: 'candidate' });
}

/** §5.2. The first messages and entries of the leader are in `lead` in `election.ts`. */
export function becomeLeader(raft: Raft): void {
  invariant(raft.role === 'candidate', 'only a candidate becomes leader');
  invariant(raft.vote === raft.self, 'a leader has voted for itself');
  // Its vote counted once it was on disk, and everything that had to be written before it is on
  // disk too.
  invariant(raft.writes.durableIndex === raft.lastIndex, 'a new leader has its whole log on disk');
  raft.role = 'leader';
  raft.leader = raft.self;
  raft.round = 0;
  raft.sleep.lead(raft.nowMs);
  raft.reignStart = raft.lastIndex + 1;
  raft.uncommitted.length = 0;
  raft.uncommittedBytes = 0;
  raft.progress.clear();
  syncProgress(raft);
  raft.roleCause = 'won the election';
  raft.trace?.('role', raft.roleCause, { role: 'leader' });
}

/** Exactly the members of the current configuration receive entries. */
export function syncProgress(raft: Raft): void {
  const members = membersOf(raft.configuration);
  for (const member of raft.progress.keys()) {
    if (members.has(member)) continue;
    raft.progress.delete(member);
    // This leader sends it nothing more, so it must not wait.
    const isTrusting = raft.sleep.sleepers.delete(member) || (raft.patience.isOn && member !== raft.self);
    if (isTrusting) raft.outbox.add({ kind: 'wake-others', members: [member] });
  }
  for (const member of members) {
    if (raft.progress.has(member)) continue;
    const progress = new Progress(raft.lastIndex, raft.nowMs, raft.settings);
    if (member === raft.self) {
      progress.match = raft.writes.durableIndex;
      progress.next = raft.lastIndex + 1;
    }
    raft.progress.set(member, progress);
  }
  if (raft.transfer !== null && !isVoter(raft.configuration, raft.transfer.to)) endTransfer(raft, false);
}

/** Ends the transfer. Proposals are accepted again if this member is still the leader. */
export function endTransfer(raft: Raft, isDone: boolean): void {
  if (raft.transfer === null) return;
  const { to } = raft.transfer;
  raft.transfer = null;
  raft.outbox.add({ kind: 'transfer-ended', to, isDone });
  raft.trace?.('transfer', isDone ? 'another leads' : 'given up', { to });
}

function enterTerm(raft: Raft, term: Term): void {
  raft.term = term;
  raft.vote = null;
  raft.outbox.isHardStateDirty = true;
  raft.rivals.clear();
  raft.termsSinceCommit += 1;
  raft.termEnteredAtMs = raft.nowMs;
  raft.acknowledgedIndex = 0;
  // Requests to the leader of the old term, and its confirmations, must be repeated.
  raft.readAskedAtMs = Number.NEGATIVE_INFINITY;
}

/**
 * Clears the state of a leader. Appended entries stay, and the next leader finds out whether they
 * are committed.
 *
 * @param isNewTerm another member campaigns or leads in a higher term. It is the target of the
 *   transfer, if there was one
 */
function resign(raft: Raft, isNewTerm: boolean): void {
  // Followers that are awake hear of a new term from its candidate.
  const members = isNewTerm ? [...raft.sleep.sleepers] : trustingFollowers(raft);
  raft.progress.clear();
  raft.uncommitted.length = 0;
  raft.uncommittedBytes = 0;
  raft.reads.clear();
  raft.isQuorumFull = false;
  if (members.length > 0) raft.outbox.add({ kind: 'wake-others', members });
  endTransfer(raft, isNewTerm && raft.transfer?.isSent === true);
  requeueReads(raft);
}

/**
 * Reads that this leader was about to confirm need another leader. Followers ask again by
 * themselves.
 */
function requeueReads(raft: Raft): void {
  raft.waitingReads = [...raft.readBatches.flatMap((batch) => batch.reads), ...raft.waitingReads];
  raft.readBatches = [];
  raft.waitingRequests = [];
}
