import { crc32 } from 'node:zlib';
import type { Log } from '@commitlog/log';
import { baseOffsetOf, compressBatch, encodeBatch, stampBatch } from '@commitlog/record';
import { SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { SegmentPlan } from '../src/segment-plan.js';
import { batchOf, World } from './world.js';

const limits = { segmentBytes: 1000, segmentMs: undefined };

it('does not change a copy when the original plan changes', () => {
  const clock = new SimulatedClock();
  const plan = new SegmentPlan({
    bytes: 500,
    firstTime: 0,
    base: { index: 0, nextOffset: 0 },
    end: { index: 1, nextOffset: 1 },
  });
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

describe('segmentBatches', () => {
  const settings = { segmentBytes: 2 ** 24, segmentBatches: 10 };
  const append = (log: Log, count: number, bytes: number) =>
    Promise.all(Array.from({ length: count }, () => log.append(batchOf(Buffer.alloc(bytes)))));
  const basesOf = (log: Log): number[] => log.segments.map(({ base }) => base.index);

  it('seals a segment with that many batches, also counting those from before a restart', async () => {
    const world = new World();
    const before = await world.open(settings);
    await append(before, 15, 2000);
    await before.close();
    await using log = await world.open(settings);
    await append(log, 6, 2000);
    expect(basesOf(log)).toEqual([0, 10, 20]);
  });

  it('lets a segment grow until a large checkpoint is a small part of it', async () => {
    await using log = await new World().open({ ...settings, checkpoint: () => Buffer.alloc(10_000) });
    await append(log, 400, 2000);
    const [, second, third] = log.segments;
    expect(basesOf(log)).toHaveLength(4);
    expect(Math.min(second!.bytes, third!.bytes)).toBeGreaterThan(32 * 10_000);
  });

  it('lets segments grow with their number, because each new one rewrites the manifest', async () => {
    await using log = await new World().open(settings);
    for (let round = 0; round < 100; round += 1) await append(log, 10, 400);
    expect(log.segments.length).toBeLessThan(20);
  });
});
