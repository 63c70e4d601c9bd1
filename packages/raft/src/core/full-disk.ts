import { hasQuorum, isVoter } from './configuration.js';
import type { Entry } from './entry.js';
import type { MemberId } from './member.js';
import type { Progress } from './progress.js';
import type { Raft } from './raft.js';
import type { SnapshotMeta } from './snapshot-meta.js';

/*
 * A full disk refuses data. It still accepts essential entries, which are small and for which the
 * storage has a reserve: no-ops, configurations, and data entries that the format declares as
 * essential, such as one that trims the log. So a member with a full disk can vote, follow and
 * lead. As a leader it refuses data before it is in the log.
 *
 * The leader decides whether data is accepted, so three rules move leadership to a suitable member.
 * They use existing messages:
 *
 * 1. A leader whose write finds no space steps down, as after any failed write, and another voter
 *    takes over.
 * 2. While the leader has space but a quorum has none, data in the leader's log would block every
 *    essential entry after it. So the leader tells the voter with the shortest log that can still
 *    win to campaign. That log contains everything that is committed, and needs no space on other
 *    disks. The new leader's entries replace the data that no quorum accepted.
 * 3. A follower with space that receives no data sometimes asks its leader for a pre-vote. A leader
 *    with a full disk then hands over to it.
 */

/**
 * A follower counts as full after this number of consecutive probes that found no space or were
 * lost.
 */
const refusalsMin = 3;
/**
 * While one voter refuses data, another counts as full if it is stuck for this number of
 * election timeouts. It may have no space for a snapshot or a repair, and then refuses no probe.
 */
const stuckTimeouts = 4;
/**
 * The longest pause between two offers, in election timeouts. A member that has led while a quorum
 * was full offers only after such pauses: the others may have space by now.
 */
const offerPauseMax = 16;

/** Whether a full disk must accept this entry. */
export function isEssential(raft: Raft, { type, data }: Pick<Entry, 'type' | 'data'>): boolean {
  return type !== 'data' || raft.format.isEssential?.(data) === true;
}

/**
 * Whether these entries may be appended now. A full disk accepts them if all are essential and no
 * earlier entry is missing on disk.
 */
export function isRoomFor(raft: Raft, entries: readonly Entry[]): boolean {
  if (!raft.isStorageRefusing) return true;
  return !raft.isLogUnwritten && entries.every((entry) => isEssential(raft, entry));
}

/**
 * Whether a snapshot repairs a hole, or lets a full disk compact entries that others have
 * compacted.
 */
export function isHelpedBy(raft: Raft, { index }: SnapshotMeta): boolean {
  return raft.holes.first <= index || (raft.isStorageRefusing && index > raft.terms.start.index);
}

/** Rule 2. Called with each tick of a leader. */
export function checkFollowersRoom(raft: Raft): void {
  const isRefused = isDataRefused(raft);
  for (const progress of raft.progress.values()) {
    const isCounted = isRefused && mayBeStuck(raft, progress);
    progress.stuckSinceMs = isCounted ? Math.min(progress.stuckSinceMs, raft.nowMs) : Number.POSITIVE_INFINITY;
  }
  raft.isQuorumFull =
    isRefused && !hasQuorum(raft.configuration, (voter) => voter === raft.self || isTakingData(raft, voter));
  if (!raft.isQuorumFull) return;
  const askedAtMs = Math.max(...Array.from(raft.progress.values(), (each) => each.askedToLeadAtMs));
  if (raft.nowMs < askedAtMs + raft.settings.electionTimeoutMs) return;
  // If this member led again soon, a quorum would be full again.
  raft.isOfferVain = true;
  const successor = shortestThatCanWin(raft);
  if (successor === null) return;
  raft.trace?.('transfer', 'the disks of a quorum are full', { to: successor });
  raft.progress.get(successor)!.askedToLeadAtMs = raft.nowMs;
  // This member stays the leader until the other one is elected.
  raft.send({ kind: 'timeout-now', term: raft.term }, successor);
}

function isDataRefused(raft: Raft): boolean {
  if (raft.commitIndex === raft.lastIndex) return false;
  for (const [member, { refusals }] of raft.progress) {
    if (refusals >= refusalsMin && isVoter(raft.configuration, member)) return true;
  }
  return false;
}

/**
 * A member that is down or has a slow disk acknowledges nothing. It is not stuck: another leader
 * would have to wait for it, too.
 */
function mayBeStuck(raft: Raft, progress: Progress): boolean {
  if (!raft.isRecentlyHeard(progress)) return false;
  return progress.state === 'snapshot' || raft.nowMs - progress.repeatedAtMs < raft.patience.recentMs;
}

function isTakingData(raft: Raft, voter: MemberId): boolean {
  if (!isHeard(raft, voter)) return false;
  const { refusals, stuckSinceMs } = raft.progress.get(voter)!;
  return refusals < refusalsMin && raft.nowMs - stuckSinceMs < stuckTimeouts * raft.settings.electionTimeoutMs;
}

/**
 * Voters with logs of equal length take turns, because one that cannot campaign ignores the
 * request. `match` does not tell which one that is: it may have acknowledged an entry that it can
 * no longer read. A longer log is no alternative, since it has data that no quorum accepts.
 */
function shortestThatCanWin(raft: Raft): MemberId | null {
  const others = raft.configuration.voters.filter((voter) => voter !== raft.self && isHeard(raft, voter));
  const endOf = (voter: MemberId): number => raft.progress.get(voter)!.next;
  const askedAtMs = (voter: MemberId): number => raft.progress.get(voter)!.askedToLeadAtMs;
  others.sort((one, other) => endOf(one) - endOf(other) || askedAtMs(one) - askedAtMs(other));
  const canWin = (candidate: MemberId): boolean =>
    hasQuorum(
      raft.configuration,
      (voter) => voter !== raft.self && isHeard(raft, voter) && endOf(voter) <= endOf(candidate),
    );
  return others.find(canWin) ?? null;
}

function isHeard(raft: Raft, voter: MemberId): boolean {
  return raft.isRecentlyHeard(raft.progress.get(voter));
}

/**
 * Rule 3. Called with each tick of a follower. The intervals double, because a leader without
 * clients sends no data either.
 */
export function maybeOffer(raft: Raft): void {
  // A late leader needs several answers before its group sleeps, and an offer would wake it again.
  if (raft.nowMs < raft.offerDueMs + 4 * raft.patience.backlogMs || raft.isStorageRefusing) return;
  if (raft.role !== 'follower' || raft.leader === null || !raft.isPromotable) return;
  raft.offerPauseMs = Math.min(2 * raft.offerPauseMs, longestOfferPause(raft));
  raft.offerDueMs = raft.nowMs + raft.offerPauseMs;
  const { lastIndex, terms } = raft;
  raft.send({ kind: 'request-pre-vote', term: raft.term + 1, lastIndex, lastTerm: terms.lastTerm }, raft.leader);
}

/**
 * Called for a new leader, when there is space again, and when data arrives, which shows that the
 * leader has space.
 */
export function restartOffers(raft: Raft): void {
  raft.offerPauseMs = raft.isOfferVain ? longestOfferPause(raft) : raft.settings.electionTimeoutMs;
  raft.offerDueMs = raft.nowMs + raft.offerPauseMs;
}

function longestOfferPause({ settings }: Raft): number {
  return offerPauseMax * settings.electionTimeoutMs;
}
