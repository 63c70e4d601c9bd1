import type { Buffer } from 'node:buffer';
import { type Log, type LogPosition, positionAfter } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { batches, batchTypes, countOf, headerBytes, indexOf, stampBatch, typeOf } from '@commitlog/record';
import { type CarriedRecord, decodeCarried } from '../entries/carried-batch.js';
import { type CarriedBatch, type CarriedPart, carriedBatch } from './carried-part.js';

/** An entry of the group's log, and what it contains. */
export interface CarriedEntry {
  readonly entry: Buffer;
  readonly record: CarriedRecord;
}

/** Entries of the group's log that contain batches of one log. */
export interface EntryRange {
  readonly firstEntry: Index;
  readonly lastEntry: Index;
  /** The usual size of these batches, which stands in for that of the entries around them. */
  readonly batchBytes: number;
}

/** Finding an entry reads about this much, so a smaller gap is read instead of skipped. */
export const seekBytes = 2048;
/** Number of ranges that are read at once. On a busy node, each read waits for its turn. */
const readingMax = 128;
/** Size of these reads together. */
const readingBytesMax = 2 * 1024 * 1024;

export function rangeOf({ firstEntry, lastEntry, base, end, bytes }: CarriedPart): EntryRange {
  return { firstEntry, lastEntry, batchBytes: bytes / (end.index - base.index) };
}

/**
 * Visits the entries in some ranges that change carried logs, in the order of the group's log and
 * each once. Some entries between the ranges are visited, too.
 */
export async function visitEntries(
  groupLog: Pick<Log, 'slices'>,
  { ranges, signal }: { readonly ranges: readonly EntryRange[]; readonly signal?: AbortSignal | undefined },
  visit: (entry: CarriedEntry) => void,
): Promise<void> {
  const waiting = joined(ranges);
  while (waiting.length > 0) {
    const some = waiting.splice(0, readingMax);
    const limits = { maxBytes: Math.ceil(readingBytesMax / some.length), ...(signal && { signal }) };
    const reads = some.map(({ firstEntry: index, lastEntry: throughIndex }) =>
      groupLog.slices({ from: { index }, throughIndex, ...limits })[Symbol.asyncIterator](),
    );
    const firsts = await Promise.all(reads.map((read) => read.next()));
    for (const [at, read] of reads.entries()) {
      for (let slice = firsts[at]!; slice.done !== true; slice = await read.next()) {
        const { bytes } = slice.value;
        for (const entry of batches(bytes, { isChecked: true, batchBytesMax: Math.max(bytes.length, 64) })) {
          if (typeOf(entry) === batchTypes.carried) visit({ entry, record: decodeCarried(entry) });
        }
      }
    }
  }
}

/** Sorts ranges, and joins those that overlap or are close. */
function joined(ranges: readonly EntryRange[]): { firstEntry: Index; lastEntry: Index }[] {
  const result: { firstEntry: Index; lastEntry: Index }[] = [];
  for (const { firstEntry, lastEntry, batchBytes } of ranges.toSorted(
    (one, other) => one.firstEntry - other.firstEntry,
  )) {
    const previous = result.at(-1);
    const gapBytes = (firstEntry - 1 - (previous?.lastEntry ?? 0)) * Math.max(batchBytes, headerBytes);
    if (previous === undefined || gapBytes > seekBytes) result.push({ firstEntry, lastEntry });
    else previous.lastEntry = Math.max(previous.lastEntry, lastEntry);
  }
  return result;
}

/** Finds the batches of a part. It is given all entries for its log, in order. */
export class PartSearch {
  readonly #firstEntry: Index;
  readonly #isCopied: boolean;
  readonly #last: Index;
  #skipped: number;
  #before: LogPosition;

  constructor({ firstEntry, isCopied, skipped, base, end }: CarriedPart) {
    this.#firstEntry = firstEntry;
    this.#isCopied = isCopied;
    this.#skipped = skipped;
    this.#before = base;
    this.#last = end.index;
  }

  /** Whether all batches were found that the part had when the search began. */
  get isDone(): boolean {
    return this.#before.index === this.#last;
  }

  /** @returns `undefined` if this part has no batch in the entry */
  next({ entry, record }: CarriedEntry): CarriedBatch | undefined {
    if (!('batch' in record) || this.isDone) return undefined;
    const isStamped = record.kind !== 'append';
    if (isStamped !== this.#isCopied || indexOf(entry) < this.#firstEntry) return undefined;
    const { batch } = record;
    if (this.#isCopied) {
      if (indexOf(batch) !== this.#before.index + 1) return undefined;
      this.#before = positionAfter(batch);
    } else if (this.#skipped > 0) {
      this.#skipped -= 1;
      return undefined;
    } else {
      const { index, nextOffset } = this.#before;
      this.#before = { ...positionAfter(entry), index: index + 1, nextOffset: nextOffset + countOf(batch) };
    }
    return carriedBatch(this.#before, indexOf(entry), batch.length);
  }
}

/** The batch in an entry, with its position in its log. */
export function placedBatch({ record }: CarriedEntry, place: CarriedBatch): Buffer {
  const { batch } = record as Extract<CarriedRecord, { readonly batch: Buffer }>;
  const { index, term, nextOffset, appendTime } = place;
  stampBatch(batch, { index, term, baseOffset: nextOffset - countOf(batch), appendTime });
  return batch;
}
