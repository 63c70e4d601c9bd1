import type { Entry, Index } from './entry.js';
import { isEssential, isRoomFor, restartOffers } from './full-disk.js';
import type { MemberId } from './member.js';
import type { Append } from './message.js';
import type { Raft } from './raft.js';
import { nextPermit } from './sleep.js';

/** §5.3, the receiver's part. */
export function handleAppend(raft: Raft, message: Append): void {
  // While the disk hangs, an acknowledgement would wait behind it, and the entries would stay in
  // memory. Heartbeats show that this member is alive, and after each of them the leader tries one
  // append.
  if (raft.isDiskStalled) return;
  if (raft.isLogUnwritten && message.entries.length === 0 && message.prevIndex > lastStored(raft)) {
    // The leader asks about entries that found no space. Without a rejection it would wait for
    // their acknowledgement, and never count this disk as full.
    reject(raft, message);
    return;
  }
  if (message.prevIndex < raft.commitIndex) {
    // An old message. Every leader's log contains what is committed here, so that much can be
    // acknowledged.
    accept(raft, message.from, raft.commitIndex);
    return;
  }
  if (raft.terms.at(message.prevIndex) !== message.prevTerm) {
    reject(raft, message);
    return;
  }
  const lastNew = message.prevIndex + message.entries.length;
  const fresh = firstConflict(raft, message.entries);
  if (!isRoomFor(raft, message.entries.slice(fresh))) {
    // After a restart, nothing else tells this member that its own entries are committed.
    raft.commitTo(Math.min(message.commit, message.prevIndex), 'append');
    // Do not acknowledge the part before: the leader would take that as a sign that appends succeed
    // here, and send a full window for each. Heartbeats show that this member is alive, and after
    // each the leader tries one append.
    return;
  }
  if (fresh < message.entries.length) {
    if (!message.entries.every((entry) => isEssential(raft, entry))) {
      restartOffers(raft);
      raft.isOfferVain = false;
    }
    raft.truncate(message.entries[fresh]!.index, 'conflicts with the leader');
    for (let at = fresh; at < message.entries.length; at++) raft.appendEntry(message.entries[at]!);
    raft.trace?.('append', 'from the leader', { first: message.entries[fresh]!.index, last: lastNew });
  }
  // Only up to the entries that this message proves equal to the leader's. Later ones may come from
  // another leader.
  raft.commitTo(Math.min(message.commit, lastNew), 'append');
  accept(raft, message.from, lastNew);
}

/**
 * Index in `entries` of the first one that differs from our log. An append with only known entries
 * truncates nothing: it may be old, and newer entries may have been acknowledged since.
 */
function firstConflict(raft: Raft, entries: readonly Entry[]): number {
  let at = 0;
  for (; at < entries.length; at++) {
    const entry = entries[at]!;
    if (raft.terms.at(entry.index) !== entry.term) break;
    // The same entry, of which our copy is unreadable: this repairs it.
    if (raft.holes.has(entry.index)) raft.outbox.repairs.push(entry);
  }
  return at;
}

/**
 * Acknowledges the log up to `upTo`, but no unreadable entry, no entry that found no space on disk,
 * and none after these. The message is sent once the acknowledged entries are on disk.
 */
export function accept(raft: Raft, leader: MemberId, upTo: Index): void {
  const writable = raft.isLogUnwritten ? lastStored(raft) : raft.lastIndex;
  const match = Math.min(upTo, raft.holes.first - 1, writable);
  raft.acknowledgedIndex = Math.max(raft.acknowledgedIndex, match);
  const permit = nextPermit(raft, leader, true);
  raft.sendDurable({ kind: 'append-accepted', term: raft.term, match, ...(permit > 0 && { permit }) }, leader);
}

function lastStored({ writes, outbox }: Raft): Index {
  return Math.max(writes.durableIndex, outbox.install?.index ?? 0);
}

/**
 * Tells the leader the highest index at which the logs can agree, so that it skips whole terms
 * instead of single entries (§5.3). None of our entries above the leader's term at the rejected
 * index can match.
 */
function reject(raft: Raft, message: Append): void {
  const hintIndex = raft.terms.lastAtMost(Math.min(message.prevIndex, raft.lastIndex), message.prevTerm);
  const hintTerm = raft.terms.at(hintIndex) ?? 0;
  raft.send(
    { kind: 'append-rejected', term: raft.term, rejected: message.prevIndex, hintIndex, hintTerm },
    message.from,
  );
}
