import type { RecordBatch } from '@commitlog/client';
import { canonicalBatch, encodeBlank, stampBatch } from '@commitlog/record';

/** A batch of a read with {@link asStored}. Only a blank has no `bytes`. */
export type ReadBatch = Omit<RecordBatch<Uint8Array>, 'records'>;

/** Options of a read for a copy. A copy has no gaps, so it stores the blanks of aborted records. */
export const asStored = { withBlanks: true, undecoded: true } as const;

/** Number of records, which is 0 in a blank. */
export function recordsIn({ bytes, firstOffset, nextOffset }: ReadBatch): number {
  return bytes === undefined ? 0 : nextOffset - firstOffset;
}

/** The same records always give the same bytes, in every release. A repair relies on that. */
export function storedBatch({ bytes, firstOffset, nextOffset, term, timeMs }: ReadBatch, index: number): Buffer {
  const batch =
    bytes === undefined ? encodeBlank(nextOffset - firstOffset) : canonicalBatch(bytes, firstOffset, nextOffset);
  stampBatch(batch, { index, term, baseOffset: firstOffset, appendTime: timeMs }, { isChecked: true });
  return batch;
}
