import type { RecordsToRestore } from '@commitlog/agent';
import { baseOffsetOf, nextOffsetOf, termOf } from '@commitlog/record';
import { changedError, isDamage, type LogCopy } from './log-copy.js';

/** Offsets have no gaps, so a damaged log keeps the records on one side of its damage. */
export type Side = 'oldest' | 'newest';

export interface OffsetRange {
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** What can be restored of a log. */
export interface IntactRecords {
  readonly records: RecordsToRestore;
  /** The records that no copy can read. */
  readonly damaged: readonly OffsetRange[];
  /** These, and the intact records on the side that is not kept. */
  readonly lost?: OffsetRange;
}

/** Consecutive readable records of a copy. */
interface Run extends OffsetRange {
  readonly copy: LogCopy;
}

interface Survey {
  readonly runs: readonly Run[];
  /** The offset after the last readable entry of each term. */
  readonly termEnds: ReadonlyMap<number, number>;
}

interface Options {
  readonly keep: Side;
  readonly signal: AbortSignal;
}

/**
 * Checks the newest copy of a log, and takes its damaged records from other copies.
 *
 * @throws LogError if a copy is in use
 */
export async function intactRecords(
  newest: LogCopy,
  others: readonly LogCopy[],
  { keep, signal }: Options,
): Promise<IntactRecords> {
  const surveyed = await survey(newest, signal);
  let { runs } = surveyed;
  for (const other of others) {
    const gaps = gapsIn(newest, runs);
    if (gaps.length === 0) break;
    const found = await survey(other, signal);
    const common = within({ firstOffset: 0, nextOffset: commonEnd(surveyed, found) }, found.runs);
    runs = [...runs, ...gaps.flatMap((gap) => within(gap, common))].sort(
      (one, next) => one.firstOffset - next.firstOffset,
    );
  }
  const damaged = gapsIn(newest, runs);
  const border =
    keep === 'oldest'
      ? (damaged[0]?.firstOffset ?? newest.nextOffset)
      : (damaged.at(-1)?.nextOffset ?? newest.firstOffset);
  const before = { firstOffset: newest.firstOffset, nextOffset: border };
  const after = { firstOffset: border, nextOffset: newest.nextOffset };
  const [kept, lost] = keep === 'oldest' ? [before, after] : [after, before];
  const isCut = kept.nextOffset < newest.nextOffset;
  const records = {
    batches: batchesOf(within(kept, runs)),
    emptyAt: { nextOffset: kept.nextOffset, term: Math.max(newest.term, 1) },
    isClosed: newest.isClosed && !isCut,
    mayLackResults: isCut,
  };
  return { records, damaged, ...(damaged.length > 0 && { lost }) };
}

async function survey(copy: LogCopy, signal: AbortSignal): Promise<Survey> {
  const runs: Run[] = [];
  const termEnds = new Map<number, number>();
  try {
    for await (const batch of copy.batches) {
      signal.throwIfAborted();
      const [baseOffset, nextOffset] = [baseOffsetOf(batch), nextOffsetOf(batch)];
      const continued = runs.at(-1)?.nextOffset === baseOffset ? runs.pop() : undefined;
      runs.push({ copy, firstOffset: continued?.firstOffset ?? baseOffset, nextOffset });
      termEnds.set(termOf(batch), nextOffset);
    }
  } catch (error) {
    if (!isDamage(error)) throw error;
    // The batches that were read may be those of another log.
    runs.length = 0;
    termEnds.clear();
  }
  return { runs: within(copy, runs), termEnds: termEnds.set(copy.term, copy.nextOffset) };
}

/**
 * The offset up to which two copies have the same records. Up to an entry of a term, a copy is the
 * log of that term's leader (Raft paper, §5.3). Later records may never have been committed.
 */
function commonEnd(one: Survey, other: Survey): number {
  let end = 0;
  for (const [term, offset] of one.termEnds) end = Math.max(end, Math.min(offset, other.termEnds.get(term) ?? 0));
  return end;
}

function gapsIn({ firstOffset, nextOffset }: OffsetRange, runs: readonly Run[]): OffsetRange[] {
  const starts = [firstOffset, ...runs.map((run) => run.nextOffset)];
  return starts
    .map((start, at) => ({ firstOffset: start, nextOffset: runs[at]?.firstOffset ?? nextOffset }))
    .filter(hasRecords);
}

function within(range: OffsetRange, runs: readonly Run[]): Run[] {
  const cut = runs.map(({ copy, firstOffset, nextOffset }) => ({
    copy,
    firstOffset: Math.max(firstOffset, range.firstOffset),
    nextOffset: Math.min(nextOffset, range.nextOffset),
  }));
  return cut.filter(hasRecords);
}

function hasRecords({ firstOffset, nextOffset }: OffsetRange): boolean {
  return nextOffset > firstOffset;
}

/** @throws LogError `locked` if a copy no longer has a run */
async function* batchesOf(runs: readonly Run[]): AsyncGenerator<Buffer, void, undefined> {
  for (const { copy, firstOffset, nextOffset } of runs) {
    let expected = firstOffset;
    for await (const batch of copy.batches) {
      if (baseOffsetOf(batch) !== expected) continue;
      expected = nextOffsetOf(batch);
      yield batch;
      if (expected >= nextOffset) break;
    }
    if (expected !== nextOffset) throw changedError(copy.dir);
  }
}
