import { awaitOtherVotes, isWritingVote, voteForSelf } from './election.js';
import { restartOffers } from './full-disk.js';
import { invariant } from './invariant.js';
import type { Raft } from './raft.js';
import { fetchNext } from './repair.js';
import { maybeCommit, releaseUncommitted } from './replication.js';
import { becomeFollower } from './roles.js';
import { staged } from './snapshot.js';
import { furthestOther, handOver, maybeTimeoutNow, transfer } from './transfer.js';
import type { WriteNumber } from './writes.js';

/** Writes are on disk. Only now this member's own vote and its own copy of the entries count. */
export function persisted(raft: Raft, write: WriteNumber): void {
  const wasVoting = isWritingVote(raft);
  const issuedAtMs = raft.writes.oldestIssuedAtMs ?? raft.nowMs;
  const mended = raft.writes.complete(write);
  for (const index of mended) raft.holes.delete(index);
  const isPartKept = staged(raft, write);
  if (mended.length > 0 || isPartKept) fetchNext(raft);
  raft.trace?.('persisted', 'synced', { write, durable: raft.writes.durableIndex });
  if (wasVoting && !isWritingVote(raft)) awaitOtherVotes(raft, raft.nowMs - issuedAtMs);
  if (raft.role === 'candidate' && raft.voteWrite !== 0 && write >= raft.voteWrite) voteForSelf(raft);
  if (!raft.isLeader) return;
  // The leader counts itself like any other member. So a cluster of one also waits for its disk
  // (etcd 14370).
  const own = raft.progress.get(raft.self);
  if (own?.maybeUpdate(raft.writes.durableIndex) === true && !maybeCommit(raft)) releaseUncommitted(raft);
  if (raft.isLeader) maybeTimeoutNow(raft);
}

/**
 * Entries did not reach the disk. Other members may have received them from this one under these
 * indexes, so it must never use the indexes again in this term (canonical/raft 320). A leader steps
 * down, and a term never has a second start.
 */
export function writeFailed(raft: Raft, from: WriteNumber, isFatal: boolean): void {
  const { firstMissing, lostHardState, lostInstall } = raft.writes.fail(from);
  raft.trace?.('write-failed', isFatal ? 'the disk cannot be trusted' : 'no space', { write: from, firstMissing });
  if (raft.isLeader) handOver(raft, 'a write failed');
  else if (raft.role !== 'follower') becomeFollower(raft, raft.term, null, 'a write failed');
  if (isFatal || lostInstall) {
    // After a failed sync the kernel may have dropped the pages, and the next sync would succeed
    // without writing them (Rebello et al., ATC 2020).
    raft.isHalted = true;
    return;
  }
  if (raft.staging !== null && raft.staging.write >= from) raft.fetching.snapshotFailed(raft.nowMs);
  // Parts of a snapshot may be lost too. They are requested again from the start.
  raft.staging = null;
  if (lostHardState) raft.outbox.isHardStateDirty = true;
  if (firstMissing === 0) return;
  raft.isStorageRefusing = true;
  // Committed entries stay in memory and are written when there is room.
  raft.truncate(Math.max(firstMissing, raft.commitIndex + 1), 'could not be written');
  raft.outbox.truncateFrom = firstMissing;
  raft.isLogUnwritten = raft.lastIndex >= firstMissing;
  // No other member could be elected in the meantime.
  if (raft.isOnlyVoter) raft.electionDeadlineMs = raft.nowMs + raft.settings.heartbeatMs;
}

/**
 * The disk is nearly full. Writes in progress still fit, so a leader need not step down, but
 * another voter may have space.
 */
export function storageFull(raft: Raft): void {
  if (raft.isStorageRefusing) return;
  raft.isStorageRefusing = true;
  raft.trace?.('write-failed', 'the disk is nearly full', {});
  const successor = raft.isLeader ? furthestOther(raft) : null;
  if (successor !== null) transfer(raft, successor);
}

/** There is space again. */
export function storageReady(raft: Raft): void {
  if (!raft.isStorageRefusing) return;
  raft.isStorageRefusing = false;
  restartOffers(raft);
  if (!raft.isLogUnwritten) return;
  raft.isLogUnwritten = false;
  const first = Math.max(raft.writes.durableIndex, raft.terms.start.index) + 1;
  invariant(first >= raft.tail.first, 'entries that are not on disk are in memory');
  if (first > raft.lastIndex) return;
  const count = raft.lastIndex - first + 1;
  invariant(raft.outbox.entries.length === 0, 'a step that finds disk space again appends nothing else');
  raft.outbox.entries = raft.tail.slice(first, Number.POSITIVE_INFINITY, count);
}
