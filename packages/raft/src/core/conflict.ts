import type { Index, Term } from './entry.js';
import { ConflictError } from './invariant.js';
import type { LeaderMessage } from './message.js';
import type { Raft } from './raft.js';

/*
 * Raft assumes that no member forgets a vote or an entry. A member that starts from an older copy
 * of its disk does. It can elect a leader that lacks committed entries, or a second leader of a
 * term. The members that still have those entries must not give them up.
 */

/**
 * Checks a message of the current term before it changes the log.
 *
 * @throws ConflictError if the sender's history cannot be the same as this member's
 */
export function requireSameHistory(raft: Raft, message: LeaderMessage): void {
  if (raft.leader !== null && raft.leader !== message.from) {
    throw new ConflictError(`two leaders in term ${raft.term}: ${raft.leader} and ${message.from}`);
  }
  if (message.kind === 'snapshot-chunk') requireCommitted(raft, message.snapshot.index, message.snapshot.term);
  if (message.kind !== 'append') return;
  requireCommitted(raft, message.prevIndex, message.prevTerm);
  requireSameStamp(raft, message.prevTerm, message.prevStamp);
  let term = message.prevTerm;
  for (const entry of message.entries) {
    requireCommitted(raft, entry.index, entry.term);
    if (entry.term !== term) requireSameStamp(raft, entry.term, raft.format.stampOf?.(entry));
    term = entry.term;
  }
}

/** A log with this entry must be able to contain everything that is committed here (§5.4). */
function requireCommitted({ terms, commitIndex, evidence }: Raft, index: Index, term: Term): void {
  const nearest = Math.max(terms.start.index, Math.min(index, Math.max(commitIndex, evidence.committed)));
  const own = terms.at(nearest)!;
  // Terms never decrease along a log.
  if (term === own || Math.sign(term - own) === Math.sign(index - nearest)) return;
  throw new ConflictError(
    `the leader has term ${term} at entry ${index}, but entry ${nearest} was committed with term ${own}`,
  );
}

function requireSameStamp(raft: Raft, term: Term, stamp: number | undefined): void {
  if (stamp === undefined || stamp === (raft.evidence.stampOf(term) ?? stamp)) return;
  throw new ConflictError(`term ${term} has begun twice, and the leader has the entries of the other one`);
}
