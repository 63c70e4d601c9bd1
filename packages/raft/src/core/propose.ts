import { broadcastAppend } from './appends.js';
import { isVoter } from './configuration.js';
import type { RefusalReason } from './effect.js';
import { type Entry, entryFeeBytes } from './entry.js';
import { isEssential } from './full-disk.js';
import { beginWait, isVoterLagging } from './lag.js';
import type { Raft } from './raft.js';
import { refuse } from './refusal.js';
import { addUncommitted } from './replication.js';
import { postponeBeat } from './rounds.js';

/**
 * Appends all proposals or none, and sends them to the followers while the disk writes them (thesis
 * §10.2.1).
 */
export function propose(raft: Raft, data: readonly Uint8Array[]): void {
  const reason = whyNot(raft, data);
  if (reason !== null) {
    if (reason === 'overloaded') beginWait(raft);
    refuse(raft, reason);
    return;
  }
  if (data.length === 0) return;
  const entries: Entry[] = [];
  for (const each of data) entries.push(raft.appendOwn('data', each));
  addUncommitted(raft, entries);
  const first = entries[0]!.index;
  const last = raft.lastIndex;
  raft.outbox.add({ kind: 'appended', first, last, term: raft.term });
  raft.trace?.('append', 'proposed', { first, last });
  broadcastAppend(raft);
  postponeBeat(raft);
}

function whyNot(raft: Raft, data: readonly Uint8Array[]): RefusalReason | null {
  if (!raft.isLeader) return 'not-leader';
  if (raft.transfer !== null) return 'transferring';
  // This leader has appended its own removal, and would never learn the outcome of later entries.
  if (!isVoter(raft.configuration, raft.self)) return 'transferring';
  const isFull = raft.isStorageRefusing || raft.isQuorumFull;
  if (isFull && !areEssential(raft, data)) return 'no-space';
  if (isVoterLagging(raft) && !areEssential(raft, data)) return 'overloaded';
  let bytes = 0;
  for (const each of data) bytes += each.byteLength + entryFeeBytes;
  // If nothing is waiting, accept a proposal of any size. Otherwise the limit could refuse an entry
  // in every attempt.
  const isAlone = raft.uncommittedBytes === 0 && data.length === 1;
  const isOver = raft.uncommittedBytes + bytes > raft.settings.uncommittedBytesMax;
  return isOver && !isAlone ? 'overloaded' : null;
}

function areEssential(raft: Raft, data: readonly Uint8Array[]): boolean {
  return data.every((each) => isEssential(raft, { type: 'data', data: each }));
}
