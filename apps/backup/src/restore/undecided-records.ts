import { appendTimeOf, baseOffsetOf, countOf, encodeBlank, indexOf, stampBatch, termOf } from '@commitlog/record';
import type { BatchRange } from '../backup-contents.js';
import type { HistoryPart } from '../history-parts.js';
import type { LogCopy } from '../log-copy.js';

/**
 * A copy as if the transactions that were undecided at a cut had been aborted. They have committed
 * since, and later points need their records.
 *
 * @param undecided their batches, in order
 */
export function withoutUndecided(copy: LogCopy, undecided: readonly BatchRange[]): LogCopy {
  const atCut = (batch: Buffer): Buffer => (includes(undecided, baseOffsetOf(batch)) ? blankFor(batch) : batch);
  const batches = async function* (): AsyncGenerator<Buffer> {
    for await (const batch of copy.batches) yield atCut(batch);
  };
  const parts = async function* (): AsyncGenerator<HistoryPart> {
    for await (const part of copy.history!.parts) yield { ...part, batches: part.batches.map(atCut) };
  };
  const history = copy.history && { ...copy.history, parts: { [Symbol.asyncIterator]: parts } };
  return { ...copy, batches: { [Symbol.asyncIterator]: batches }, history, committed: copy };
}

function includes(ranges: readonly BatchRange[], offset: number): boolean {
  let [low, high] = [0, ranges.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ranges[middle]![1] <= offset) low = middle + 1;
    else high = middle;
  }
  return low < ranges.length && ranges[low]![0] <= offset;
}

function blankFor(batch: Buffer): Buffer {
  const blank = encodeBlank(countOf(batch));
  const place = { index: indexOf(batch), term: termOf(batch), baseOffset: baseOffsetOf(batch) };
  stampBatch(blank, { ...place, appendTime: appendTimeOf(batch) });
  return blank;
}
