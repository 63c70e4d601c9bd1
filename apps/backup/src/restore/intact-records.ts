import type { RecordsToRestore } from '@commitlog/agent';
import { appendTimeOf, baseOffsetOf, nextOffsetOf, termOf } from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';
import { BackupError } from '../errors.js';
import type { HistoryPart, OffsetRange } from '../history-parts.js';
import { archiveProblemAt, changedError, isDamage, type LogCopy } from '../log-copy.js';

/**
 * Offsets have no gaps, so a damaged log keeps the records on one side of its damage. With
 * `oldest`, a compacted log keeps both sides.
 */
export type Side = 'oldest' | 'newest';

/** Offsets that are left out. */
interface LostRange extends OffsetRange {
  /** Those of them that no copy can read. The others are on the side that is not kept. */
  readonly damaged: readonly OffsetRange[];
}

/** What can be restored of a log. */
export interface IntactRecords {
  readonly records: RecordsToRestore;
  readonly losses: readonly LostRange[];
}

/** A range in which a copy can read all records. */
interface Run extends OffsetRange {
  readonly copy: LogCopy;
  readonly isHistory: boolean;
  /** The offset after its last batch, or 0. Compaction has removed the later ones. */
  readonly batchesEnd: number;
}

interface Survey {
  readonly copy: LogCopy;
  readonly runs: readonly Run[];
  /** The offset after the last readable entry of each term. */
  readonly termEnds: ReadonlyMap<number, number>;
  /** The latest one, in ms since 1970. */
  readonly appendTime: number;
}

interface Options {
  readonly keep: Side;
  /** Default: false. */
  readonly isCompacted?: boolean;
  /** Whether to assume that the newest copy is intact. Default: false. */
  readonly trustsCopies?: boolean;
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
  { keep, isCompacted = false, trustsCopies = false, signal }: Options,
): Promise<IntactRecords> {
  const { runs, appendTime } =
    (trustsCopies ? assumedRuns(newest) : undefined) ?? (await readableRuns(newest, others, signal));
  const damaged = gapsIn(newest, runs);
  const { kept, losses } =
    isCompacted && keep === 'oldest'
      ? { kept: newest, losses: damaged.map((range) => ({ ...range, damaged: [range] })) }
      : oneSideOf(newest, damaged, keep);
  // A restored log must end with a record.
  const filled = runs.map((run) => ({ ...run, nextOffset: Math.min(run.nextOffset, run.batchesEnd) }));
  const keptRuns = within(kept, filled);
  const nextOffset = keptRuns.at(-1)?.nextOffset ?? kept.nextOffset;
  const term = Math.max(newest.term, 1);
  const isCut = nextOffset < newest.nextOffset;
  const compacted = { firstOffset: kept.firstOffset, end: { nextOffset, term, appendTime } };
  const records = {
    batches: batchesOf(keptRuns),
    emptyAt: { nextOffset, term },
    isClosed: newest.isClosed && !isCut,
    mayLackResults: isCut,
    ...(isCompacted && keptRuns.length > 0 && { compacted }),
  };
  return { records, losses };
}

function oneSideOf(
  { firstOffset, nextOffset }: OffsetRange,
  damaged: readonly OffsetRange[],
  keep: Side,
): { readonly kept: OffsetRange; readonly losses: readonly LostRange[] } {
  const border =
    keep === 'oldest' ? (damaged[0]?.firstOffset ?? nextOffset) : (damaged.at(-1)?.nextOffset ?? firstOffset);
  const before = { firstOffset, nextOffset: border };
  const after = { firstOffset: border, nextOffset };
  const [kept, lost] = keep === 'oldest' ? [before, after] : [after, before];
  return { kept, losses: damaged.length === 0 ? [] : [{ ...lost, damaged }] };
}

/** @returns `undefined` for a compacted log whose last batch is unknown, or open transactions */
function assumedRuns(copy: LogCopy): Pick<Survey, 'runs' | 'appendTime'> | undefined {
  const { firstOffset, nextOffset, history } = copy;
  if (copy.openOffsets !== undefined) return undefined;
  if (history !== undefined && history.last?.nextOffset !== nextOffset) return undefined;
  const run = { copy, firstOffset, nextOffset, isHistory: history !== undefined, batchesEnd: nextOffset };
  return { runs: [run].filter(hasRecords), appendTime: history?.last?.appendTime ?? 0 };
}

/**
 * Whether a backup has the outcome of a transaction that is open in the newest copy. A marker takes
 * no offset, so a replica may lack it although it has all records of the backup.
 */
export function hasLaterOutcome({ isBackup, nextOffset }: LogCopy, { openOffsets = [] }: LogCopy): boolean {
  return isBackup === true && openOffsets.some((offset) => offset < nextOffset);
}

/**
 * Reads one copy after the other, until they have all offsets of the newest one together. A copy
 * with a later outcome is always read, and preferred.
 */
async function readableRuns(
  newest: LogCopy,
  others: readonly LogCopy[],
  signal: AbortSignal,
): Promise<Pick<Survey, 'runs' | 'appendTime'>> {
  const first = await survey(newest, signal);
  const surveys = [first];
  const isWhole = (runs: readonly Run[]): boolean => gapsIn(newest, runs).length === 0;
  let runs = joined(newest, newest, surveys);
  for (const other of others) {
    const isPreferred = hasLaterOutcome(other, newest);
    if (isWhole(runs) && !isPreferred) continue;
    const found = await survey(other, signal);
    // The newest copy may have the commit of a transaction for which an older one has blanks.
    const outdated = other.openOffsets?.filter((offset) => !newest.openOffsets?.includes(offset)) ?? [];
    const nextOffset = Math.min(commonEnd(first, found), ...outdated);
    const usable = { ...found, runs: within({ firstOffset: 0, nextOffset }, found.runs) };
    if (isPreferred) surveys.unshift(usable);
    else surveys.push(usable);
    const choices = surveys.map(({ copy }) => joined(newest, copy, surveys));
    runs = choices.find(isWhole) ?? choices[surveys.indexOf(first)]!;
  }
  return { runs, appendTime: Math.max(...surveys.map(({ appendTime }) => appendTime)) };
}

/**
 * The history of one copy, and the later records of all. Histories of different compactions must
 * not mix: one may have a value whose tombstone the other has removed.
 */
function joined(range: OffsetRange, { history }: LogCopy, surveys: readonly Survey[]): readonly Run[] {
  const { endOffset = 0, generation } = history ?? {};
  const isSameHistory = ({ history: other }: LogCopy): boolean =>
    other === history ||
    (generation !== undefined && other?.generation === generation && other.endOffset === endOffset);
  let runs: Run[] = [];
  for (const { copy, runs: all } of surveys) {
    const later = within({ firstOffset: endOffset, nextOffset: range.nextOffset }, all);
    const usable = [
      ...all.filter(({ isHistory }) => isHistory && isSameHistory(copy)),
      ...later.filter(({ isHistory }) => !isHistory),
    ];
    const added = gapsIn(range, runs).flatMap((gap) => within(gap, usable));
    runs = [...runs, ...added].sort((one, next) => one.firstOffset - next.firstOffset);
  }
  return runs;
}

async function survey(copy: LogCopy, signal: AbortSignal): Promise<Survey> {
  const runs: Run[] = [];
  const termEnds = new Map<number, number>();
  let appendTime = 0;
  try {
    for (const isHistory of [true, false]) {
      for await (const { firstOffset, nextOffset, batches } of partsOf(copy, isHistory)) {
        signal.throwIfAborted();
        const last = runs.at(-1);
        const continued = last?.nextOffset === firstOffset && last.isHistory === isHistory ? runs.pop() : undefined;
        const batchesEnd = batches.length > 0 ? nextOffsetOf(batches.at(-1)!) : (continued?.batchesEnd ?? 0);
        runs.push({ copy, isHistory, firstOffset: continued?.firstOffset ?? firstOffset, nextOffset, batchesEnd });
        for (const batch of batches) termEnds.set(termOf(batch), nextOffsetOf(batch));
        if (batches.length > 0) appendTime = Math.max(appendTime, appendTimeOf(batches.at(-1)!));
      }
    }
  } catch (error) {
    if (!isDamage(error)) throw error;
    // The batches that were read may be those of another log.
    runs.length = 0;
    termEnds.clear();
  }
  for (const { term, nextOffset } of copy.archive?.objects ?? []) {
    termEnds.set(term, Math.max(termEnds.get(term) ?? 0, nextOffset));
  }
  return { copy, runs: within(copy, runs), termEnds: termEnds.set(copy.term, copy.nextOffset), appendTime };
}

/** The parts of a copy's history, or its data batches as parts. */
async function* partsOf(copy: LogCopy, isHistory: boolean): AsyncGenerator<HistoryPart, void, undefined> {
  if (isHistory) return yield* copy.history?.parts ?? [];
  for await (const batch of copy.batches) {
    yield { firstOffset: baseOffsetOf(batch), nextOffset: nextOffsetOf(batch), batches: [batch] };
  }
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
  const cut = runs.map(({ firstOffset, nextOffset, ...source }) => ({
    ...source,
    firstOffset: Math.max(firstOffset, range.firstOffset),
    nextOffset: Math.min(nextOffset, range.nextOffset),
  }));
  return cut.filter(hasRecords);
}

function hasRecords({ firstOffset, nextOffset }: OffsetRange): boolean {
  return nextOffset > firstOffset;
}

/** @throws LogError `locked`, BackupError `unreadable-file` if a copy no longer has a run */
async function* batchesOf(runs: readonly Run[]): AsyncGenerator<Buffer, void, undefined> {
  for (const { copy, isHistory, firstOffset, nextOffset } of runs) {
    let expected = firstOffset;
    for await (const part of partsOf(copy, isHistory)) {
      if (part.firstOffset > expected || part.nextOffset <= expected) continue;
      const wanted = part.batches.filter((batch) => nextOffsetOf(batch) > expected && baseOffsetOf(batch) < nextOffset);
      // A copy may be trimmed inside a batch.
      for (const batch of wanted) yield batchWithin(batch, expected, nextOffset);
      expected = Math.min(part.nextOffset, nextOffset);
      if (expected >= nextOffset) break;
    }
    if (expected === nextOffset) continue;
    const problem = archiveProblemAt(copy, expected);
    throw problem === undefined ? changedError(copy.dir) : new BackupError('unreadable-file', problem);
  }
}
