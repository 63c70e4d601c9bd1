import { mayCopy } from './copy-rate.js';
import { type Entry, entryBytes } from './entry.js';
import { invariant } from './invariant.js';
import type { MemberId } from './member.js';
import type { Append, Unaddressed } from './message.js';
import type { Progress } from './progress.js';
import type { Raft } from './raft.js';
import { sendSnapshot } from './snapshot-source.js';

/** Sends all members their missing entries, as far as their windows allow. */
export function broadcastAppend(raft: Raft): void {
  for (const member of raft.progress.keys()) if (member !== raft.self) sendAppends(raft, member);
}

/** Sends appends until the member has everything or its window is full. */
export function sendAppends(raft: Raft, member: MemberId): void {
  while (maybeSendAppend(raft, member, false)) {}
}

/**
 * Sends one append if the member is ready for it and has missing entries.
 *
 * @param isEmptyWanted also send an append without entries: its answer tells how far the member's
 * log matches
 * @returns whether an append with entries was sent
 */
export function maybeSendAppend(raft: Raft, member: MemberId, isEmptyWanted: boolean): boolean {
  const progress = raft.progress.get(member);
  if (progress === undefined || progress.isPaused) return false;
  const isBehind = progress.next <= raft.lastIndex;
  if (!isBehind && !isEmptyWanted) return false;
  const prevIndex = progress.next - 1;
  const prevTerm = raft.terms.at(prevIndex);
  if (prevTerm === undefined) {
    sendSnapshot(raft, member, progress);
    return false;
  }
  if (!isBehind) {
    sendAppend(raft, member, progress, []);
    return false;
  }
  const { appendBytesMax } = raft.settings;
  const entriesMax = entriesMaxFor(raft, progress);
  if (progress.next < raft.tail.first) {
    if (!mayCopy(raft, member, progress)) return false;
    // The log grows during the read, and more entries leave the memory. If the read ended where the
    // memory begins, a member would stay just behind it under constant load. A probe need not catch
    // up, and one up to the log's end could take an older rejection for its own.
    const end = progress.state === 'probe' ? raft.tail.first - 1 : raft.writes.durableIndex;
    const last = Math.min(end, progress.next + entriesMax - 1);
    progress.reading = raft.startRead({ purpose: 'append', peer: member });
    raft.outbox.add({ kind: 'read', read: progress.reading, first: progress.next, last, bytesMax: appendBytesMax });
    return false;
  }
  sendAppend(raft, member, progress, raft.tail.slice(progress.next, appendBytesMax, entriesMax));
  return true;
}

function entriesMaxFor(raft: Raft, progress: Progress): number {
  return progress.isProbeLost ? 1 : raft.settings.appendEntriesMax;
}

function sendAppend(raft: Raft, member: MemberId, progress: Progress, entries: readonly Entry[]): void {
  const prevIndex = progress.next - 1;
  const prevTerm = raft.terms.at(prevIndex);
  invariant(prevTerm !== undefined, () => `the entry before ${progress.next} is in the log`);
  const commit = raft.commitIndex;
  raft.send(appendAfter(raft, { prevIndex, prevTerm, entries }, progress), member);
  progress.commitSent = Math.max(progress.commitSent, Math.min(commit, prevIndex + entries.length));
  progress.inflight.isCatchingUp = progress.next < raft.tail.first;
  progress.sent(prevIndex + entries.length, bytesOf(entries));
}

/** An append for a member. Until its log is known to match, the member also gets the stamp. */
export function appendAfter(
  raft: Raft,
  { prevIndex, prevTerm, entries }: Pick<Append, 'prevIndex' | 'prevTerm' | 'entries'>,
  progress: Progress,
): Unaddressed<Append> {
  const append = { kind: 'append', term: raft.term, prevIndex, prevTerm, entries, commit: raft.commitIndex } as const;
  const prevStamp = progress.state === 'probe' ? raft.evidence.stampOf(prevTerm) : undefined;
  return prevStamp === undefined ? append : { prevStamp, ...append };
}

/** Sends entries that were read from storage, if the member still needs them. */
export function sendRead(raft: Raft, member: MemberId, read: number, entries: readonly Entry[]): void {
  const progress = raft.progress.get(member);
  if (progress === undefined || progress.reading !== read) return;
  progress.reading = 0;
  const first = entries[0];
  // The storage is compacting these entries, and the member's next heartbeat response asks again.
  // Another read now would be answered without I/O, again and again, and block the process.
  if (first === undefined) return;
  const isWanted = first.index === progress.next && !progress.isPaused;
  // The log may have been compacted during the read. Then the member gets a snapshot instead.
  if (isWanted && raft.terms.at(first.index - 1) !== undefined) {
    invariant(
      entries.every((entry, at) => entry.index === first.index + at && raft.terms.at(entry.index) === entry.term),
      'storage returns the entries that were written',
    );
    const sent = fitting(raft, entries, entriesMaxFor(raft, progress));
    sendAppend(raft, member, progress, sent);
    progress.copyBytes -= bytesOf(sent);
  }
  sendAppends(raft, member);
}

/** The storage counts bytes differently, so apply the limit of an append here. */
function fitting(raft: Raft, entries: readonly Entry[], entriesMax: number): readonly Entry[] {
  const { appendBytesMax } = raft.settings;
  let bytes = 0;
  let count = 0;
  while (count < entries.length && count < entriesMax) {
    bytes += entryBytes(entries[count]!);
    if (count > 0 && bytes > appendBytesMax) break;
    count += 1;
  }
  return count === entries.length ? entries : entries.slice(0, count);
}

function bytesOf(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  return bytes;
}
