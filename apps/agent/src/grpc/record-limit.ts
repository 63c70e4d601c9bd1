import type { logV1 } from '@commitlog/api';
import type { Slice } from '@commitlog/broker';
import { baseOffsetOf, batchBytesMaxLargest, batches, isBlank, nextOffsetOf } from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';

/** The slices of a read, without the records that its `records_max` excludes. */
export function limitedSlices(
  { from, recordsMax }: Pick<logV1.ReadRequest, 'from' | 'recordsMax'>,
  slices: AsyncIterable<Slice>,
): AsyncIterable<Slice> {
  return recordsMax === undefined || from?.$case !== 'offset' ? slices : cut(slices, Number(from.value), recordsMax);
}

async function* cut(
  slices: AsyncIterable<Slice>,
  offset: number,
  count: number,
): AsyncGenerator<Slice, void, undefined> {
  let [next, left] = [offset, count];
  for await (const slice of slices) {
    const kept: Buffer[] = [];
    let isCut = false;
    for (const batch of batches(slice.bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
      const first = Math.max(next, baseOffsetOf(batch));
      // A read that changes its source may get records again. Clients skip them, too.
      next = Math.max(next, nextOffsetOf(batch));
      const taken = isBlank(batch) ? 0 : Math.min(left, nextOffsetOf(batch) - first);
      kept.push(taken > 0 ? batchWithin(batch, first, first + taken) : batch);
      isCut ||= kept.at(-1) !== batch;
      if (taken > 0) left -= taken;
      if (left === 0) break;
    }
    const nextOffset = left === 0 ? nextOffsetOf(kept.at(-1)!) : slice.nextOffset;
    if (nextOffset < slice.nextOffset) yield { ...slice, bytes: Buffer.concat(kept), nextOffset, isClosed: undefined };
    else yield isCut ? { ...slice, bytes: Buffer.concat(kept) } : slice;
    if (left === 0) return;
  }
}
