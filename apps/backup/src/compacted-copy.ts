import type { LogPosition } from '@commitlog/log';
import {
  appendTimeOf,
  baseOffsetOf,
  batchTypes,
  encodeControlBatch,
  headerBytes,
  indexOf,
  keptHeaderOf,
  nextOffsetOf,
  termOf,
  typeOf,
} from '@commitlog/record';
import { type HistoryPart, keptBatchesIn } from './history-parts.js';

/*
 * The offsets of a compacted log have gaps, which a log on disk does not allow. So its backup has
 * only control batches, and ends at offset 0. A copy of the log is a metadata batch, its *head*,
 * and then kept entries whose `run` is the index of the head.
 *
 * The copy at the start of a directory is complete. If it is damaged or empty, a run writes it
 * again after its end, and replaces it with one trim. Readers ignore the new entries until
 * then.
 */

/** The state of a compacted log from which a copy was begun. */
export interface CopyHead {
  readonly logId: string;
  /** Changes with each compaction. */
  readonly generation: number;
  readonly firstOffset: number;
}

/** The range of a backup's entries. */
export interface Entries {
  readonly start: LogPosition;
  readonly end: LogPosition;
  /** The intact ones. */
  readonly entries: AsyncIterable<Buffer>;
}

/** What the copy at the start of a backup has. */
export interface CopySummary {
  /** `undefined` if it is damaged. */
  readonly head: CopyHead | undefined;
  readonly records: number;
  /** The point after the last readable batch; `undefined` without one. */
  readonly last: Omit<LogPosition, 'index'> | undefined;
  /** Index of the copy's last entry. */
  readonly lastIndex: number;
  readonly isDamaged: boolean;
  /** Whether that entry is damaged. */
  readonly isEndLost: boolean;
}

export function encodeHead(head: CopyHead): Buffer {
  return encodeControlBatch(batchTypes.metadata, Buffer.from(JSON.stringify({ compacted: head })));
}

/** Whether a backup is that of a compacted log. */
export function isCompactedBackup({ start, end }: Pick<Entries, 'start' | 'end'>): boolean {
  return end.nextOffset === 0 && end.index > start.index;
}

/** Reads the whole copy that begins after `start`. */
export async function summaryOf({ start, end, entries }: Entries): Promise<CopySummary> {
  let head: CopyHead | undefined;
  let lastKept: Buffer | undefined;
  let [records, intact, intactIndex, lastIndex] = [0, 0, start.index, end.index];
  for await (const entry of entries) {
    if (headIndexOf(entry) !== start.index + 1) {
      lastIndex = headIndexOf(entry) - 1;
      break;
    }
    intact += 1;
    intactIndex = indexOf(entry);
    if (typeOf(entry) === batchTypes.kept) {
      records += keptHeaderOf(entry).records;
      lastKept = entry;
    } else if (typeOf(entry) === batchTypes.metadata) {
      head = (JSON.parse(entry.toString('utf8', headerBytes)) as { compacted?: CopyHead }).compacted;
    }
  }
  const batch = lastKept && keptBatchesIn(lastKept).at(-1);
  const last = batch && { nextOffset: nextOffsetOf(batch), term: termOf(batch), appendTime: appendTimeOf(batch) };
  const isDamaged = intact < lastIndex - start.index;
  return { head, records, last, lastIndex, isDamaged, isEndLost: intactIndex < lastIndex };
}

/** The offset after the last readable record of a copy, or at which an empty log continues. */
export function endOf({ head, last }: Pick<CopySummary, 'head' | 'last'>): number {
  return last?.nextOffset ?? head?.firstOffset ?? 0;
}

/** The intact parts of the copy that begins after `start`. */
export async function* partsOf({ start, entries }: Entries, firstOffset: number): AsyncGenerator<HistoryPart> {
  const headIndex = start.index + 1;
  let before = { index: headIndex, nextOffset: firstOffset };
  for await (const entry of entries) {
    if (headIndexOf(entry) !== headIndex) return;
    if (typeOf(entry) !== batchTypes.kept) continue;
    const [index, batches] = [indexOf(entry), keptBatchesIn(entry)];
    const { nextOffset } = keptHeaderOf(entry);
    // After a damaged entry, any missing offset may have had a record.
    const isNext = index === before.index + 1;
    yield { firstOffset: isNext ? before.nextOffset : baseOffsetOf(batches[0]!), nextOffset, batches };
    before = { index, nextOffset };
  }
}

function headIndexOf(entry: Buffer): number {
  return typeOf(entry) === batchTypes.kept ? keptHeaderOf(entry).run : indexOf(entry);
}
