import type { Slice } from '@commitlog/broker';
import { encodeBatch, encodeBlank, nextOffsetOf, recordsFrom, stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { limitedSlices } from '../../src/grpc/record-limit.js';

function stamped(batch: Buffer, baseOffset: number): Buffer {
  stampBatch(batch, { index: baseOffset + 1, term: 1, baseOffset, appendTime: 1 });
  return batch;
}

function batchAt(baseOffset: number, count: number): Buffer {
  return stamped(encodeBatch(Array.from({ length: count }, () => ({ value: Buffer.from('a') }))), baseOffset);
}

/** Offsets 4 and 5 are aborted, compaction has removed 8 and 9, and the log is closed at 12. */
async function* slices(): AsyncGenerator<Slice> {
  for (const batches of [
    [batchAt(0, 4), stamped(encodeBlank(2), 4)],
    [batchAt(6, 2), batchAt(10, 2)],
  ]) {
    const nextOffset = nextOffsetOf(batches.at(-1)!);
    yield { bytes: Buffer.concat(batches), nextOffset, endOffset: 12, isClosed: nextOffset === 12 };
  }
}

test('records that a batch repeats do not count', async () => {
  async function* overlapping(): AsyncGenerator<Slice> {
    for (const count of [2, 5]) yield { bytes: batchAt(0, count), nextOffset: count, endOffset: 5 };
  }
  const request = { from: { $case: 'offset', value: 0n }, recordsMax: 4 } as const;
  expect((await Array.fromAsync(limitedSlices(request, overlapping()))).at(-1)!.nextOffset).toBe(4);
});

test.each([
  [1, 1, [1], 2],
  [2, 2, [2, 3], 4],
  [3, 4, [3, 6, 7, 10], 11],
  [3, 5, [3, 6, 7, 10, 11], 12],
  [3, 100, [3, 6, 7, 10, 11], 12],
])('a read from offset %i has at most %i records', async (offset, recordsMax, offsets, nextOffset) => {
  const from = { $case: 'offset', value: BigInt(offset) } as const;
  const read = await Array.fromAsync(limitedSlices({ from, recordsMax }, slices()));
  expect(read.flatMap(({ bytes }) => [...recordsFrom(bytes, 0)].map((record) => record.offset))).toEqual(offsets);
  expect([read.at(-1)!.nextOffset, read.at(-1)!.isClosed === true]).toEqual([nextOffset, nextOffset === 12]);
});
