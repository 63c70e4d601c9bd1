import { membersOf } from './configuration.js';
import type { Entry, Index } from './entry.js';
import type { MemberId } from './member.js';
import { markFull } from './member-status.js';
import type { Fetch, Fetched } from './message.js';
import type { Raft } from './raft.js';
import { becomeFollower } from './roles.js';
import { isSnapshotComing, serveSnapshot } from './snapshot-fetch.js';
import { handOver } from './transfer.js';

/*
 * An entry that the disk can no longer read is a hole. Truncating the log there would revoke
 * acknowledgements, and could lose committed entries (Alagappan et al., FAST 2018). So the log
 * keeps its length, and votes use its true last entry. Until the entry is repaired, this member
 * does not campaign or lead, and acknowledges nothing past the hole. Index and term identify an
 * entry, so every member with the same index and term has the same bytes.
 */

const fetchEntriesMax = 1024;

export function markUnreadable(raft: Raft, indexes: readonly Index[]): void {
  let isNews = false;
  for (const index of indexes) {
    if (index <= raft.terms.start.index || index > raft.lastIndex || raft.holes.has(index)) continue;
    raft.holes.add(index);
    isNews = true;
  }
  if (!isNews) return;
  raft.trace?.('repair', 'found unreadable', { firstHole: raft.holes.first, holes: raft.holes.size });
  if (raft.isLeader) handOver(raft, 'cannot read its log');
  else if (raft.role !== 'follower') becomeFollower(raft, raft.term, null, 'cannot read its log');
  fetchNext(raft);
}

/**
 * Requests the next entries at once: the previous ones have arrived, or more are missing than was
 * known.
 */
export function fetchNext(raft: Raft): void {
  // The received entries are not on disk yet.
  if (!isFetchNeeded(raft) || raft.writes.isRepairing || isSnapshotComing(raft)) return;
  if (raft.fetching.isPaused(raft.nowMs)) return;
  const source = knownSource(raft);
  const target = source ?? nextInTurn(raft);
  if (target === null) return;
  const [first, last] = rangeToFetch(raft);
  const snapshotId = raft.staging?.snapshot.id ?? '';
  const offset = raft.staging?.received ?? 0;
  raft.fetching.asked(raft.nowMs, source === null);
  raft.send({ kind: 'fetch', term: raft.term, first, last, snapshotId, offset }, target);
}

/** Requests missing entries, or repeats the request. */
export function maybeFetch(raft: Raft): void {
  if (isFetchNeeded(raft) && raft.fetching.isDue(raft.nowMs)) fetchNext(raft);
}

/**
 * A follower with a full disk also asks: if the others have compacted the start of the log, their
 * snapshot lets it do the same.
 */
function isFetchNeeded({ holes, isStorageRefusing, isLeader }: Raft): boolean {
  return holes.size > 0 || (isStorageRefusing && !isLeader);
}

function rangeToFetch({ holes, terms }: Raft): readonly [first: Index, last: Index] {
  const { first } = holes;
  // An empty range: members that still have the first entry of the log do not respond.
  if (holes.size === 0) return [terms.start.index + 1, terms.start.index];
  let last = first;
  for (const hole of holes) if (hole < first + fetchEntriesMax) last = Math.max(last, hole);
  return [first, last];
}

/** The member that is sending its snapshot, as long as it responds. */
function knownSource({ staging, fetching, configuration }: Raft): MemberId | null {
  if (staging === null || !staging.isFetched || fetching.isSourceLost) return null;
  return membersOf(configuration).has(staging.from) ? staging.from : null;
}

/** Alternates between the leader and the other members. */
function nextInTurn({ fetching, leader, self, configuration }: Raft): MemberId | null {
  const others = [...membersOf(configuration)].filter((member) => member !== self);
  if (others.length === 0) return null;
  fetching.turn += 1;
  // The leader may be unreachable or slow, so every other request goes to another member.
  if (leader !== null && leader !== self && fetching.turn % 2 === 1) return leader;
  return others[(fetching.turn >>> 1) % others.length]!;
}

/**
 * Sends every requested entry that can be read here, committed or not, since index and term
 * identify it. After a power cut it may be unknown how far the log is committed, and two members
 * may each miss entries that the other has.
 */
export function handleFetch(raft: Raft, message: Fetch): void {
  if (!membersOf(raft.configuration).has(message.from)) return;
  // Only a member with a full disk asks for an empty range.
  if (message.last < message.first) markFull(raft, message.from);
  if (message.first <= raft.terms.start.index || raft.holes.has(message.first)) {
    serveSnapshot(raft, message);
    return;
  }
  const last = Math.min(
    message.last,
    raft.lastIndex,
    lastReadable(raft, message.first),
    message.first + fetchEntriesMax - 1,
  );
  if (last < message.first) return;
  const { appendBytesMax } = raft.settings;
  if (message.first >= raft.tail.first) {
    sendFetched(raft, message.from, raft.tail.slice(message.first, appendBytesMax, last - message.first + 1));
    return;
  }
  if (raft.isReadingFor(message.from, 'fetch')) return;
  const read = raft.startRead({ purpose: 'fetch', peer: message.from });
  const upTo = Math.min(last, raft.tail.first - 1);
  raft.outbox.add({ kind: 'read', read, first: message.first, last: upTo, bytesMax: appendBytesMax });
}

/** The last entry before the next hole in our own log. */
function lastReadable(raft: Raft, first: Index): Index {
  let nextHole = Number.POSITIVE_INFINITY;
  for (const hole of raft.holes) if (hole >= first) nextHole = Math.min(nextHole, hole);
  return nextHole - 1;
}

/**
 * Sends the requested entries if they are still in this log. `commit` refers to the current log.
 * With an entry that was replaced during the read, the receiver would truncate committed entries.
 */
export function sendFetched(raft: Raft, to: MemberId, entries: readonly Entry[]): void {
  const standing = entries.filter((entry) => raft.terms.at(entry.index) === entry.term);
  raft.send({ kind: 'fetched', term: raft.term, commit: raft.commitIndex, entries: standing }, to);
}

export function handleFetched(raft: Raft, message: Fetched): void {
  // A late or repeated response: its entries are being written already.
  if (raft.writes.isRepairing) return;
  for (const entry of message.entries) {
    if (!raft.holes.has(entry.index)) continue;
    if (raft.terms.at(entry.index) === entry.term) {
      if (raft.outbox.repairs.length === 0) raft.fetching.answered(raft.nowMs);
      raft.outbox.repairs.push(entry);
      continue;
    }
    // Another entry is committed at this index. So ours and all after it were never committed, and
    // must be truncated instead of repaired. Only the peer's commit index proves this, not the
    // entries of a former leader.
    if (entry.index <= message.commit) {
      raft.truncate(entry.index, 'another entry is committed in its place');
      break;
    }
  }
  raft.trace?.('repair', 'fetched', { count: message.entries.length, peer: message.from });
}
