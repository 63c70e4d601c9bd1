import { crc32 } from 'node:zlib';
import { baseOffsetOf, compressBatch, encodeBatch, stampBatch } from '@commitlog/record';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { SegmentPlan } from '../src/segment-plan.js';
import { World } from './world.js';

const limits = { segmentBytes: 1000, segmentMs: undefined };

it('does not change a copy when the original plan changes', () => {
  const clock = new SimulatedClock();
  const plan = new SegmentPlan({ bytes: 500, firstTime: 0, base: { nextOffset: 0 }, end: { nextOffset: 1 } });
  const before = plan.copy();
  plan.take(400, { nextOffset: 2, appendTime: 0 });
  expect([plan.isDue(200, 0, limits, clock), before.isDue(200, 0, limits, clock)]).toEqual([true, false]);
});

it('finds offsets in compressed batches with more than 2^32 records', async () => {
  const [count, batchCount] = [50_000_000, 90];
  // Only the header is read. Real batches of this size would take minutes to make.
  const header = compressBatch(encodeBatch([{ value: Buffer.alloc(1000) }])).subarray(0, 64);
  const model = Buffer.concat([header], 1_000_000);
  model.writeUInt32LE(model.length, 4);
  model.writeUInt32LE(count, 32);
  model.writeUInt32LE(crc32(model.subarray(64)), 52);
  model.writeUInt32LE(crc32(model.subarray(4, 64)), 0);
  const batches = Array.from({ length: batchCount }, (_, at) => {
    const batch = Buffer.from(model);
    stampBatch(batch, { index: at + 1, term: 1, baseOffset: at * count, appendTime: 1 });
    return batch;
  });
  await using log = await new World().open({ segmentBytes: 2 ** 30, pendingBytesMax: 2 ** 30, groupBytesMax: 2 ** 25 });
  await log.appendStamped(batches);
  for (const at of [1, 44, 87, 89]) {
    const { bytes } = await log.read({ from: { offset: at * count + 5 }, maxBytes: 1 });
    expect(baseOffsetOf(bytes)).toBe(at * count);
  }
});
