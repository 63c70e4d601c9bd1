import { appendTimeOf } from '@commitlog/record';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type IndexEntry, SparseIndex } from '../src/sparse-index.js';
import { hexBytes, withOneBitFlipped } from './bytes.js';
import { batchOf, big, stampedAfter, World } from './world.js';

const base = { index: 40, term: 3, nextOffset: 900, appendTime: 1_767_225_600_000 };
const entries: IndexEntry[] = [
  { index: 41, offset: 900, position: 64, time: 1_767_225_600_001 },
  { index: 50, offset: 990, position: 40_000, time: 1_767_225_600_100.5 },
];
const segmentBytes = 100_000;

function indexOf(list: readonly IndexEntry[]): SparseIndex {
  const index = new SparseIndex(base);
  for (const entry of list) index.add(entry);
  return index;
}

const golden = hexBytes(`
  cf 41 bc 26  49 44 58 31  03 00 00 00 00 00 00 00  02 00 00 00
  01 00 00 00  00 00 00 00  40 00 00 00  00 10 80 aa 6d b7 79 42
  0a 00 00 00  5a 00 00 00  40 9c 00 00  00 48 86 aa 6d b7 79 42
`);

it('encodes and decodes the golden index', () => {
  expect(indexOf(entries).encode(3).toString('hex')).toBe(golden.toString('hex'));
  expect([...SparseIndex.decode(golden, 3, base, segmentBytes)!.entries()]).toEqual(entries);
});

it('does not use an index file that is damaged or does not match', () => {
  for (const damaged of withOneBitFlipped(golden)) {
    expect(SparseIndex.decode(damaged, 3, base, segmentBytes)).toBeUndefined();
  }
  for (let length = 0; length < golden.length; length += 1) {
    expect(SparseIndex.decode(golden.subarray(0, length), 3, base, segmentBytes)).toBeUndefined();
  }
  expect(SparseIndex.decode(golden, 4, base, segmentBytes)).toBeUndefined();
  // It was written before the segment was truncated.
  expect(SparseIndex.decode(golden, 3, base, 40_000)).toBeUndefined();
});

it('adds an entry for the first batch, and then about every 32 KiB', () => {
  const index = new SparseIndex(base);
  let position = 64;
  let previous = base;
  const offered: number[] = [];
  for (let count = 0; count < 200; count += 1) {
    const batch = stampedAfter(previous, batchOf('x'.repeat(1000)));
    index.offer(position, batch, 0);
    offered.push(position);
    previous = { ...previous, index: previous.index + 1, nextOffset: previous.nextOffset + 1 };
    position += batch.length;
    expect(index.firstTime).toBe(appendTimeOf(batch));
  }
  const noted = [...index.entries()].map((entry) => entry.position);
  expect(noted[0]).toBe(64);
  for (const [at, next] of noted.slice(1).entries()) {
    expect(next - noted[at]!).toBeGreaterThanOrEqual(32 * 1024);
    expect(next - noted[at]!).toBeLessThan(34 * 1024);
    expect(offered).toContain(next);
  }
});

it('starts every look-up in an empty index at the start of the segment', () => {
  const start = { index: 41, offset: 900, position: 64, time: base.appendTime };
  const index = new SparseIndex(base);
  expect(index.firstTime).toBeUndefined();
  expect([index.floorByIndex(99), index.floorByOffset(9999), index.floorByTime(2 ** 50)]).toEqual([
    start,
    start,
    start,
  ]);
});

it('finds the same entry as a linear search, for every kind of look-up', async () => {
  const steps = fc.array(
    fc.record({
      index: fc.integer({ min: 1, max: 1000 }),
      offset: fc.integer({ min: 0, max: 1000 }),
      position: fc.integer({ min: 64, max: 100_000 }),
      time: fc.integer({ min: 0, max: 3 }),
    }),
    { minLength: 1, maxLength: 80 },
  );
  await fc.assert(
    fc.property(steps, fc.nat(80_000), fc.nat(200), (list, wanted, later) => {
      let last: IndexEntry = { index: base.index, offset: base.nextOffset, position: 0, time: base.appendTime };
      const all = list.map((step, at) => {
        last = {
          index: last.index + step.index,
          // The first batch of a segment begins at the segment's base offset.
          offset: last.offset + (at === 0 ? 0 : step.offset),
          position: last.position + step.position,
          time: last.time + step.time,
        };
        return last;
      });
      const index = indexOf(all);
      index.shrink();
      const start = { index: 41, offset: 900, position: 64, time: base.appendTime };
      const [byIndex, byOffset, byTime] = [base.index + wanted, base.nextOffset + wanted, base.appendTime + later];
      expect(index.floorByIndex(byIndex)).toEqual(all.findLast((entry) => entry.index <= byIndex) ?? start);
      expect(index.floorByOffset(byOffset)).toEqual(all.findLast((entry) => entry.offset <= byOffset) ?? start);
      expect(index.floorByTime(byTime)).toEqual(all.findLast((entry) => entry.time < byTime) ?? start);
      const read = SparseIndex.decode(index.encode(8), 8, base, Number.MAX_SAFE_INTEGER)!;
      expect([...read.entries()]).toEqual(all);
      expect(read.byteLength).toBe(all.length * 20);
    }),
  );
});

it('contains an entry that is added after an empty index was shrunk', () => {
  const index = new SparseIndex(base);
  index.shrink();
  const [entry] = entries;
  index.add(entry!);
  expect([...index.entries()]).toEqual([entry]);
  expect(index.firstTime).toBe(entry!.time);
});

it('reads only a short part of a log that grew after it was opened empty', async () => {
  const world = new World();
  await (await world.open()).close();
  const log = await world.open({ segmentBytes: 1 << 20 });
  for (let count = 0; count < 200; count += 1) await log.append(big(`b${count}`));
  let readBytes = 0;
  world.disk.onOperation = ({ method, bytes = 0 }) => {
    if (method === 'read') readBytes += bytes;
  };
  await log.read({ from: { index: 190 }, maxBytes: 1 });
  expect(readBytes).toBeLessThan(100_000);
});

it('reads a large batch only once to find and return it', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes: 1 << 24 });
  for (let count = 0; count < 5; count += 1) await log.append(batchOf('x'.repeat(200_000)));
  let readBytes = 0;
  world.disk.onOperation = ({ method, bytes = 0 }) => {
    if (method === 'read') readBytes += bytes;
  };
  const { bytes } = await log.read({ from: { offset: 2 }, maxBytes: 1 });
  expect(readBytes - bytes.length).toBeLessThan(1000);
});

it('needs few reads if a saved index is sparser than the setting', async () => {
  const world = new World();
  const first = await world.open({ segmentBytes: 1 << 16 });
  for (let count = 0; count < 100; count += 1) await first.append(big(`b${count}`));
  await first.close();
  const log = await world.open({ segmentBytes: 1 << 16, indexSpacingBytes: 512 });
  let reads = 0;
  world.disk.onOperation = ({ method }) => {
    if (method === 'read') reads += 1;
  };
  await log.read({ from: { index: 28 }, maxBytes: 1 });
  expect(reads).toBeLessThan(15);
});

it('reuses the saved index of a segment that was sealed in a log opened empty', async () => {
  const world = new World();
  await (await world.open()).close();
  const log = await world.open();
  for (let count = 0; count < 8; count += 1) await log.append(big(`b${count}`));
  await log.close();
  const again = await world.open();
  let readBytes = 0;
  world.disk.onOperation = ({ method, path, bytes = 0 }) => {
    if (method === 'read' && path.endsWith('-1.log')) readBytes += bytes;
  };
  const { bytes } = await again.read({ from: { index: 2 }, maxBytes: 1 });
  expect(again.damage).toEqual([]);
  // The batch to skip and the batch to return. A survey would read the whole segment again.
  expect(readBytes).toBeLessThan(2 * 4096 + bytes.length);
});
