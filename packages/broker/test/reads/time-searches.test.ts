import { compressBatch, encodeBatch, stampBatch } from '@commitlog/record';
import { selfChosenIdMin } from '@commitlog/record/format';
import { ReplicatedLogError } from '@commitlog/replicated-log';
import { untilAborted } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import type { WantedTime } from '../../src/index.js';
import { TimeSearches, type TimeSearchesComponents } from '../../src/reads/time-searches.js';
import { caller } from '../test-broker.js';

/** Two batches fill a range. */
const value = Buffer.alloc(270_000);
const appendTime = 7000;

/** A replica with a batch for each two of these times, by default from a Kafka producer. */
function logOf(times: number[], { indexedFrom = Number.POSITIVE_INFINITY, producerId = selfChosenIdMin } = {}) {
  const replica = {
    firstOffset: 0,
    /** Each batch before this offset is an archived object. */
    lastArchived: undefined as { nextOffset: number } | undefined,
    bucket: Promise.resolve(),
    get firstLocalOffset(): number {
      return Math.max(replica.lastArchived?.nextOffset ?? 0, replica.firstOffset);
    },
    *archivedRanges({ time, order }: { time: number; order: string }) {
      const ranges = ascending(replica.firstLocalOffset / 2).map((at) => ({
        firstOffset: 2 * at,
        nextOffset: 2 * at + 2,
        highestTime: Math.max(times[2 * at]!, times[2 * at + 1]!),
      }));
      if (order === 'highest') ranges.sort((one, other) => other.highestTime - one.highestTime);
      yield* ranges.filter(({ highestTime }) => highestTime >= time);
    },
    readBatches: 0,
    /** The base offsets of batches that compaction has removed. */
    removed: new Set<number>(),
    onBatch: (): void => {},
    onApplied: (): void => {},
    watchAppends(listener: () => void) {
      replica.onApplied = listener;
      return () => {};
    },
    blockerOf: () => undefined,
    get endOffset() {
      return times.length;
    },
    get stableEndOffset() {
      return times.length;
    },
    confirm: async () => {},
    timeRangeAt(offset: number) {
      const firstOffset = offset - (offset % 4);
      const highestTime = Math.max(...times.slice(firstOffset, firstOffset + 4));
      return offset < indexedFrom
        ? undefined
        : { firstOffset, nextOffset: firstOffset + 4, bytes: 2 ** 22, highestTime };
    },
    async *read({ from: { offset }, signal }: { from: { offset: number }; signal?: AbortSignal }) {
      for (let baseOffset = offset - (offset % 2); baseOffset < times.length; baseOffset += 2) {
        replica.onBatch();
        if (baseOffset < replica.firstLocalOffset) await untilAborted(replica.bucket, signal);
        if (Math.max(offset, baseOffset) < replica.firstOffset) throw new ReplicatedLogError('out-of-range', 'trimmed');
        if (replica.removed.has(baseOffset)) continue;
        const bytes = compressBatch(
          encodeBatch(
            times.slice(baseOffset, baseOffset + 2).map((time) => ({ value, time })),
            { producerId },
          ),
        );
        stampBatch(bytes, { index: baseOffset + 1, term: 1, baseOffset, appendTime });
        replica.readBatches += 1;
        yield { bytes };
      }
    },
  };
  const searches = new TimeSearches({
    clock: new SimulatedClock(),
    reader: { async *read() {} },
    router: {
      read: (_log: string, _caller: unknown, { here }: Record<string, (given: unknown) => unknown>) => here!(replica),
    },
  } as unknown as TimeSearchesComponents);
  const find = (time: WantedTime, signal = new AbortController().signal) =>
    searches.find({ log: 'tea' }, time, { ...caller, signal });
  return { replica, find };
}

const ascending = (length: number): number[] => Array.from({ length }, (_, at) => at);

it('finds the first record among unordered times', async () => {
  const times = [5, -1, 3, 9, 2, 2, 0, 7, 11, 4, 11, 1];
  const { find } = logOf(times);
  const wanted = [10, 0, 6, 12, 5, 9, 11];
  const expected = wanted.map((time) => {
    const offset = times.findIndex((each) => each >= time);
    return offset < 0 ? undefined : { offset, time: times[offset] };
  });
  expect(await Promise.all(wanted.map((time) => find(time)))).toEqual(expected);
  expect(await find('highest')).toEqual({ offset: 8, time: 11 });
});

it('reads only one range and the new records in a later search', async () => {
  const times = ascending(40);
  const { find, replica } = logOf(times);
  await find('highest');
  replica.readBatches = 0;
  expect([await find(31), await find(99), replica.readBatches]).toEqual([{ offset: 31, time: 31 }, undefined, 2]);
  times.push(7, 99);
  expect([await find(99), replica.readBatches]).toEqual([{ offset: 41, time: 99 }, 4]);
});

it('reads only one range in its first search, and what the replica has not indexed', async () => {
  const times = ascending(38);
  const { find, replica } = logOf(times, { indexedFrom: 4 });
  expect([await find(31), replica.readBatches]).toEqual([{ offset: 31, time: 31 }, 4]);
  expect(await find(38)).toBeUndefined();
  times.push(7, 99);
  expect([await find(38), await find('highest')]).toEqual([0, 1].map(() => ({ offset: 39, time: 99 })));
});

it("takes the time 0 for that of the append, unless it is from Kafka's producer", async () => {
  const found = (producerId: number) => logOf([0, 1, 5, 6], { producerId }).find(5);
  expect([await found(7), await found(2 ** 51)]).toEqual([
    { offset: 0, time: appendTime },
    { offset: 2, time: 5 },
  ]);
});

it('does not find records that were removed after an earlier search', async () => {
  const { find, replica } = logOf([90, 1, 2, 3, 80, 5, 6, 7, 8, 70, 9, 10]);
  expect(await find('highest')).toEqual({ offset: 0, time: 90 });
  replica.firstOffset = 1;
  expect([await find(50), await find(0)]).toMatchObject([{ offset: 4 }, { offset: 1 }]);
  replica.removed.add(4);
  expect([await find('highest'), await find(75)]).toEqual([{ offset: 9, time: 70 }, undefined]);
  replica.firstOffset = 12;
  expect([await find('highest'), await find(0)]).toEqual([undefined, undefined]);
});

it('continues at the new start if a trim overtakes it', async () => {
  const { find, replica } = logOf(ascending(12));
  replica.onBatch = () => {
    if (replica.readBatches === 1) replica.firstOffset = 7;
  };
  expect(await find(3)).toEqual({ offset: 7, time: 7 });
});

it('reads on after its callers have given up', async () => {
  const { find, replica } = logOf(ascending(40));
  const givenUp = new AbortController();
  replica.onBatch = () => givenUp.abort(new Error('too slow'));
  await Promise.all([1, 2].map(() => expect(find(99, givenUp.signal)).rejects.toThrow('too slow')));
  await expect.poll(() => replica.readBatches).toBe(20);
  expect([await find(99), replica.readBatches]).toEqual([undefined, 20]);
});

it.each([4, 10, 12])('finds the same records if the first %i are archived', async (nextOffset) => {
  // The trimmed record makes the bound of its object too high.
  const times = [50, -1, 3, 9, 2, 2, 0, 7, 11, 4, 11, 1];
  const { find, replica } = logOf(times);
  [replica.firstOffset, replica.lastArchived] = [1, { nextOffset }];
  const found = await Promise.all(([0, 6, 10, 12, 'highest'] as const).map((time) => find(time)));
  expect(found.map((each) => each?.offset)).toEqual([2, 3, 8, undefined, 8]);
});

it('reads one archived object for a time, and one for the highest', async () => {
  const { find, replica } = logOf(ascending(40));
  replica.lastArchived = { nextOffset: 40 };
  expect([(await find(21))?.offset, (await find('highest'))?.offset, replica.readBatches]).toEqual([21, 39, 2]);
});

it('finds a record that is archived during the search', async () => {
  const { find, replica } = logOf(ascending(12));
  replica.onBatch = () => {
    replica.lastArchived = { nextOffset: 10 };
  };
  expect(await find(7)).toEqual({ offset: 7, time: 7 });
});

it('finds local records while other searches wait for the bucket', async () => {
  const { find, replica } = logOf(ascending(8));
  [replica.lastArchived, replica.bucket] = [{ nextOffset: 6 }, new Promise(() => {})];
  for (const time of ascending(6)) void find(time);
  expect([(await find(6))?.offset, (await find('highest'))?.offset]).toEqual([6, 7]);
});

it('does not wait for the bucket after an upload has overtaken its scan', async () => {
  const { find, replica } = logOf(ascending(8));
  replica.bucket = new Promise(() => {});
  replica.onBatch = () => {
    replica.lastArchived = { nextOffset: 6 };
    replica.onBatch = () => {};
    replica.onApplied();
  };
  expect(await find(7)).toEqual({ offset: 7, time: 7 });
});
