import type { StoredHistory } from '@commitlog/agent';
import {
  batchBytesMaxLargest,
  batches,
  batchTypes,
  indexOf,
  isBlank,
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
  /** Its last batch, if that is known without reading the parts. */
  readonly last?: { readonly nextOffset: number; readonly appendTime: number } | undefined;
  /** The intact parts. Damage leaves gaps between their ranges. Each iteration reads them again. */
  readonly parts: AsyncIterable<HistoryPart>;
}

/** @param entry a kept entry that has passed `checkBatch` */
export function keptBatchesIn(entry: Buffer): Buffer[] {
  return [...batches(keptBatchesOf(entry), { isChecked: true, batchBytesMax: batchBytesMaxLargest })];
}

/** Whether an intact entry is a blank, or a kept entry with one. */
export function hasBlank(entry: Buffer): boolean {
  return typeOf(entry) === batchTypes.kept ? keptBatchesIn(entry).some((batch) => isBlank(batch)) : isBlank(entry);
}

/** Number of parts that may wait in memory for one with lower offsets. */
const earlyMax = 256;

/** @param entries the intact entries of the replica, which also has those of other compactions */
export function historyOfReplica({ parts, ...history }: StoredHistory, entries: AsyncIterable<Buffer>): CopiedHistory {
  const intact = async function* (): AsyncGenerator<HistoryPart> {
    for (let done = 0; done < parts.length;) done += yield* firstParts(parts.slice(done), entries);
    // Between two steps of a compaction, the last records of a history may be removed ones.
    const firstOffset = parts.at(-1)?.nextOffset ?? 0;
    if (firstOffset < history.endOffset) yield { firstOffset, nextOffset: history.endOffset, batches: [] };
  };
  return { ...history, parts: { [Symbol.asyncIterator]: intact } };
}

/**
 * Reads the entries once. A compaction in steps stores its parts out of order, so that may be too
 * little for all of them.
 *
 * @returns the number of parts that were returned or are damaged, at least 1
 */
async function* firstParts(
  parts: StoredHistory['parts'],
  entries: AsyncIterable<Buffer>,
): AsyncGenerator<HistoryPart, number> {
  const positions = new Map(parts.map(({ index }, at) => [index, at]));
  const found = new Map<number, Buffer>();
  let [next, end] = [0, parts.length];
  const takeThrough = function* (lastIndex: number): Generator<HistoryPart> {
    for (; next < end && parts[next]!.index <= lastIndex; next += 1) {
      const [{ firstOffset, nextOffset }, entry] = [parts[next]!, found.get(next)];
      found.delete(next);
      if (entry && keptHeaderOf(entry).nextOffset === nextOffset)
        yield { firstOffset, nextOffset, batches: keptBatchesIn(entry) };
    }
  };
  for await (const entry of entries) {
    const at = positions.get(indexOf(entry));
    if (at === undefined || at >= end || typeOf(entry) !== batchTypes.kept) continue;
    // Copy the entry, because it is a view of a larger slice.
    found.set(at, Buffer.from(entry));
    if (found.size > earlyMax) {
      end = Math.max(...found.keys());
      found.delete(end);
    }
    yield* takeThrough(indexOf(entry));
  }
  yield* takeThrough(Number.POSITIVE_INFINITY);
  return end;
}
