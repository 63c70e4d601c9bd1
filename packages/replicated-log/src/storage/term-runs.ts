import { type Log, LogError } from '@commitlog/log';
import { type EntryFormat, type Index, RaftError, stampsMax, type Term } from '@commitlog/raft';
import { entriesOf } from '../entries/entries.js';

export interface TermRun {
  readonly first: Index;
  readonly term: Term;
}

/** An entry whose term is known. */
interface Known {
  readonly index: Index;
  readonly term: Term;
}

/**
 * The terms of a log's entries after `start`, as runs. Terms never decrease along a log, so all
 * entries between two of the same term have that term too. Only a few headers are read for each
 * change of term, and the term of an unreadable batch is often known.
 *
 * @throws RaftError `ERR_RAFT_STORAGE` if damage hides where one term ended and the next began
 */
export async function termRuns(log: Log, start: Known = log.start): Promise<TermRun[]> {
  const { durable } = log;
  if (durable.index === start.index) return [];
  const changes: TermRun[] = [];
  await findChanges(log, start, durable, changes);
  const first = start.index + 1;
  return changes[0]?.first === first ? changes : [{ first, term: start.term }, ...changes];
}

/** The term of an entry, or `undefined` outside the runs. */
export function termIn(runs: readonly TermRun[], lastIndex: Index, index: Index): Term | undefined {
  return index > lastIndex ? undefined : runs.findLast((run) => run.first <= index)?.term;
}

/** Whether the log contains this entry, or may contain it because damage hides the term. */
export async function mayContain(log: Log, { index, term }: Known): Promise<boolean> {
  if (index > log.durable.index) return false;
  const [before, after] = await around(log, index, log.start, log.durable);
  return before.term <= term && term <= after.term;
}

/** Whether the log contains this entry, and its term can be read. */
export async function surelyContains(log: Log, { index, term }: Known): Promise<boolean> {
  if (index <= log.start.index || index > log.durable.index) return false;
  const found = await nearest(log, index, log.start, 'before');
  return found.index === index && found.term === term;
}

/** Finds every entry after `from` up to `to` whose term differs from the previous one. */
async function findChanges(log: Log, from: Known, to: Known, changes: TermRun[]): Promise<void> {
  if (from.term === to.term) return;
  if (from.index + 1 === to.index) {
    changes.push({ first: to.index, term: to.term });
    return;
  }
  const [before, after] = await around(log, from.index + Math.floor((to.index - from.index) / 2), from, to);
  await findChanges(log, from, before, changes);
  if (before.index + 1 < after.index && before.term !== after.term) throw hidden(before.index, after.index);
  if (before.index + 1 === after.index) await findChanges(log, before, after, changes);
  await findChanges(log, after, to, changes);
}

/**
 * Returns an entry and its term, or the nearest entries on both sides whose terms are known if its
 * header cannot be read.
 */
async function around(log: Log, index: Index, from: Known, to: Known): Promise<readonly [Known, Known]> {
  const before = await nearest(log, index, from, 'before');
  return [before, before.index === index ? before : await nearest(log, index, to, 'after')];
}

/**
 * Searches from an entry to one side, up to a known entry. At the edge of the damage, headers may
 * be intact, and the last term of a segment is always known.
 */
async function nearest(log: Log, index: Index, limit: Known, side: 'before' | 'after'): Promise<Known> {
  const isBefore = side === 'before';
  for (let at = index; isBefore ? at > limit.index : at < limit.index;) {
    try {
      return { index: at, term: await log.termAt(at) };
    } catch (error) {
      if (!(error instanceof LogError) || error.damage === undefined) throw error;
      const { firstIndex, lastIndex } = error.damage;
      const edge = isBefore ? firstIndex : lastIndex;
      if (at !== edge) at = edge;
      else at += isBefore ? -1 : 1;
    }
  }
  return limit;
}

function hidden(before: Index, after: Index): RaftError {
  return new RaftError(
    'ERR_RAFT_STORAGE',
    `damage hides the terms of entries ${before + 1} to ${after - 1}: they cannot be compared with those of another replica. Nothing was changed. Rebuild this replica from its peers under a new storage id`,
  );
}

/** The stamps of the newest terms that begin in this log, as far as they can be read. */
export async function termStamps(log: Log, runs: readonly TermRun[], format: EntryFormat): Promise<Map<Term, number>> {
  const stamps = new Map<Term, number>();
  for (const { first, term } of runs.slice(-stampsMax)) {
    if (term === log.start.term) continue;
    try {
      const [entry] = entriesOf((await log.read({ from: { index: first }, maxBytes: 1, throughIndex: first })).bytes);
      const stamp = entry && format.stampOf?.(entry);
      if (stamp !== undefined) stamps.set(term, stamp);
    } catch (error) {
      if (!(error instanceof LogError) || error.damage === undefined) throw error;
    }
  }
  return stamps;
}
