import { accept } from './acceptance.js';
import { maybeSendAppend } from './appends.js';
import { isHelpedBy } from './full-disk.js';
import { invariant } from './invariant.js';
import type { MemberId } from './member.js';
import type { FetchedSnapshot, SnapshotChunk } from './message.js';
import type { Raft } from './raft.js';
import type { SnapshotMeta } from './snapshot-meta.js';
import type { Staging } from './staging.js';
import type { WriteNumber } from './writes.js';

/**
 * Sends a part of a snapshot that was read from storage.
 *
 * @param data null if the storage has replaced the snapshot by a newer one
 */
export function sendChunk(raft: Raft, member: MemberId, read: number, data: Uint8Array | null, isLast: boolean): void {
  const progress = raft.progress.get(member);
  if (progress === undefined || progress.reading !== read || progress.state !== 'snapshot') return;
  progress.reading = 0;
  const { snapshot } = raft;
  progress.pace.sent(progress.snapshotOffset, raft.nowMs);
  const isCurrent = snapshot !== null && snapshot.id === progress.snapshotId;
  // The storage no longer has the newest snapshot. Another one is being written, and the member's
  // next heartbeat response asks again.
  if (isCurrent && data === null) return;
  if (data === null || !isCurrent) {
    progress.snapshotIndex = 0;
    progress.becomeProbe();
    maybeSendAppend(raft, member, true);
    return;
  }
  raft.send(
    { kind: 'snapshot-chunk', term: raft.term, snapshot, offset: progress.snapshotOffset, data, isLast },
    member,
  );
}

export function handleSnapshotChunk(raft: Raft, message: SnapshotChunk): void {
  const { snapshot, offset } = message;
  if (!isNeeded(raft, snapshot)) {
    if (raft.staging?.snapshot.id === snapshot.id) raft.staging = null;
    accept(raft, message.from, raft.commitIndex);
    return;
  }
  if (raft.fetching.isPaused(raft.nowMs)) return;
  // A snapshot of the leader replaces any other, because the leader sends it until this member
  // confirms it.
  if (raft.staging === null || raft.staging.snapshot.id !== snapshot.id) {
    raft.staging = newStaging(snapshot, message.from);
  }
  const { staging } = raft;
  staging.from = message.from;
  staging.isFetched = false;
  staging.leaderActiveAtMs = raft.nowMs;
  // A part is being written. The next is requested when it is on disk, so that a hung disk does not
  // receive the whole snapshot.
  if (staging.write !== 0 || staging.isWhole) return;
  if (offset === staging.received) stagePart(raft, staging, message);
  else askForRest(raft, staging, message.from);
}

export function newStaging(snapshot: SnapshotMeta, from: MemberId): Staging {
  const leaderActiveAtMs = Number.NEGATIVE_INFINITY;
  return { snapshot, from, isFetched: false, leaderActiveAtMs, received: 0, write: 0, isWhole: false };
}

/** Passes the next part to the storage. */
export function stagePart(
  raft: Raft,
  staging: Staging,
  { offset, data, isLast }: SnapshotChunk | FetchedSnapshot,
): void {
  invariant(
    offset === staging.received && staging.write === 0,
    'parts of a snapshot are stored in order, one at a time',
  );
  staging.write = raft.stage(staging.snapshot, offset, data);
  staging.received += data.byteLength;
  staging.isWhole = isLast;
}

function askForRest(raft: Raft, staging: Staging, leader: MemberId): void {
  staging.leaderActiveAtMs = raft.nowMs;
  const { snapshot, received } = staging;
  raft.send({ kind: 'snapshot-wants', term: raft.term, snapshotId: snapshot.id, offset: received }, leader);
}

/**
 * A part of a snapshot is on disk. Continues with the next one, or installs the snapshot.
 *
 * @returns whether it was requested to repair a hole, so that more may have to be requested
 */
export function staged(raft: Raft, persisted: WriteNumber): boolean {
  const { staging } = raft;
  if (staging === null || staging.write > persisted) return false;
  const isNews = staging.write !== 0;
  staging.write = 0;
  if (staging.isWhole) maybeInstall(raft, staging);
  else if (isNews && !staging.isFetched && raft.leader !== null && !raft.isLeader) {
    askForRest(raft, staging, raft.leader);
  }
  return isNews && staging.isFetched;
}

/**
 * Installs a snapshot once its last part is on disk. Not earlier: that part may find no space, and
 * the old log would be lost. And not after a pending write that may find none, because the
 * installation would fail with it.
 */
function maybeInstall(raft: Raft, { snapshot, isFetched }: Staging): void {
  if (raft.isLeader || raft.writes.isSpaceNeeded) return;
  raft.staging = null;
  raft.fetching.snapshotStored();
  if (!isFetched) {
    if (isNeeded(raft, snapshot)) install(raft, snapshot);
    if (raft.leader !== null) accept(raft, raft.leader, snapshot.index);
  } else if (isHelpedBy(raft, snapshot)) {
    // The leader finds out by itself how far this member is.
    install(raft, snapshot);
  }
}

function isNeeded(raft: Raft, snapshot: SnapshotMeta): boolean {
  return snapshot.index > raft.commitIndex || isHelpedBy(raft, snapshot);
}

/**
 * The snapshot replaces the log up to its index. Later entries stay only if the log agrees with the
 * snapshot at that index (§7, figure 13 step 6). If a conflicting suffix stayed, appends would be
 * rejected without end (hashicorp/raft 697).
 */
function install(raft: Raft, snapshot: SnapshotMeta): void {
  const isAgreeing = raft.terms.at(snapshot.index) === snapshot.term;
  invariant(isAgreeing || snapshot.index > raft.commitIndex, 'a snapshot contains the committed entries');
  if (isAgreeing && !isHelpedBy(raft, snapshot)) {
    raft.commitTo(snapshot.index, 'the log already holds the snapshot');
    return;
  }
  raft.outbox.install = snapshot;
  // Our own snapshot may be newer, and this one only repairs holes. At the same index, the disk
  // keeps the later one.
  if (raft.snapshot === null || raft.snapshot.index <= snapshot.index) raft.snapshot = snapshot;
  raft.holes.deleteBetween(0, isAgreeing ? snapshot.index : Number.POSITIVE_INFINITY);
  const placed = { index: snapshot.configurationIndex, configuration: snapshot.configuration };
  if (isAgreeing) {
    raft.terms.compact(snapshot.index);
    raft.configurations.compact(snapshot.index);
  } else {
    if (raft.lastIndex > snapshot.index) raft.outbox.truncateFrom = snapshot.index + 1;
    raft.terms.reset(snapshot);
    raft.tail.reset(snapshot.index);
    // Until the snapshot is on disk, the entries above the last committed one may be those of
    // another log.
    raft.writes.truncate(raft.commitIndex + 1);
    raft.format.replaced?.(snapshot);
    raft.configurations.restore(placed);
    raft.configurationChanged('came with a snapshot');
  }
  raft.trace?.('snapshot', isAgreeing ? 'mends a hole' : 'replaces the log', {
    snapshot: snapshot.id,
    upTo: snapshot.index,
  });
  raft.commitTo(snapshot.index, 'snapshot');
}

/** The program has written a snapshot, and the log may forget the entries that it covers. */
export function compacted(raft: Raft, snapshot: SnapshotMeta, upTo: number): void {
  invariant(snapshot.index <= raft.commitIndex, 'a snapshot covers committed entries only');
  invariant(upTo <= snapshot.index, 'the log is compacted up to the snapshot at most');
  if (raft.snapshot === null || snapshot.index >= raft.snapshot.index) raft.snapshot = snapshot;
  if (upTo <= raft.terms.start.index) return;
  invariant(upTo <= raft.writes.durableIndex, 'only entries on disk are compacted');
  raft.terms.compact(upTo);
  raft.configurations.compact(upTo);
  raft.holes.deleteBetween(0, upTo);
  raft.trace?.('snapshot', 'written here', { snapshot: snapshot.id, upTo: snapshot.index, logStart: upTo });
}
