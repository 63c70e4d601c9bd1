import type { StoredHistory } from '@commitlog/agent';
import {
  batchBytesMaxLargest,
  batches,
  batchTypes,
  indexOf,
  keptBatchesOf,
  keptHeaderOf,
  typeOf,
} from '@commitlog/record';

export interface OffsetRange {
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** All batches that a log has in a range. Compaction has removed the other offsets. */
export interface HistoryPart extends OffsetRange {
  readonly batches: readonly Buffer[];
}

/** The records of a compacted log before `endOffset`. */
export interface CopiedHistory {
  readonly endOffset: number;
  /** Replicas with the same generation and end have the same parts. A backup has none. */
  readonly generation?: number;
  /** The intact parts. Damage leaves gaps between their ranges. Each iteration reads them again. */
  readonly parts: AsyncIterable<HistoryPart>;
}

/** @param entry a kept entry that has passed `checkBatch` */
export function keptBatchesIn(entry: Buffer): Buffer[] {
  return [...batches(keptBatchesOf(entry), { isChecked: true, batchBytesMax: batchBytesMaxLargest })];
}

/** @param entries the intact entries of the replica, which also has those of other compactions */
export function historyOfReplica({ parts, ...history }: StoredHistory, entries: AsyncIterable<Buffer>): CopiedHistory {
  const ranges = new Map(parts.map(({ index, ...range }) => [index, range]));
  const intact = async function* (): AsyncGenerator<HistoryPart> {
    for await (const entry of entries) {
      const range = ranges.get(indexOf(entry));
      if (range === undefined || typeOf(entry) !== batchTypes.kept) continue;
      if (keptHeaderOf(entry).nextOffset === range.nextOffset) yield { ...range, batches: keptBatchesIn(entry) };
    }
  };
  return { ...history, parts: { [Symbol.asyncIterator]: intact } };
}
