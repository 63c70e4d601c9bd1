import { Buffer } from 'node:buffer';
import { offsetOutOfRange } from '@commitlog/api';
import type { Call, ReadOptions, Slice } from '@commitlog/broker';
import { brokerWith, caller } from '@commitlog/broker/test/test-broker.js';
import type { ShownRecord } from '@commitlog/console';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { TaskLimit } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import type { Parameters } from '../../src/console/parameters.js';
import { recordsOf } from '../../src/console/records.js';
import type { ConsoleRequest } from '../../src/console/request.js';
import { downloadOf, searchOf } from '../../src/console/search.js';

const batchRecords = 7;

/** A partitioned log in memory. Each step of a search takes 700 ms of virtual time. */
class Partitions {
  start = 0;
  /** Whether the first record is in a bucket that is down. */
  isArchived = false;
  /** Compaction has left only each of this number of batches, and the last one. */
  keptEvery = 1;
  earlierCounts: number[] | undefined;
  onStep = (): void => {};
  readonly #values: readonly string[][];
  #nowMs = 0;

  constructor(...values: string[][]) {
    this.#values = values;
  }

  request(parameters: Parameters): ConsoleRequest {
    const partitioned = {
      find: async () => ({ id: 'a', name: 'orders', count: this.#values.length, earlierCounts: this.earlierCounts }),
    };
    const settings = this.isArchived ? { archive: {} } : {};
    const catalog = { partitioned, find: async (id: string) => ({ log: { id, settings, partition: { of: 'a' } } }) };
    const { names, permissions } = brokerWith({ logs: { catalog } }).session(caller);
    const after = (_ms: number, run: () => void) => {
      this.#nowMs += 700;
      this.onStep();
      queueMicrotask(run);
      return { cancel() {} };
    };
    return {
      parameters: { log: 'orders', ...parameters },
      context: caller,
      session: { names, permissions, read: this.#read.bind(this) },
      searches: new TaskLimit(1),
      clock: { monotonicMs: () => this.#nowMs, after },
    } as unknown as ConsoleRequest;
  }

  async *#read({ log }: Call, { from }: ReadOptions): AsyncGenerator<Slice> {
    const values = this.#values[Number(log.split('/')[1])]!;
    const endOffset = values.length;
    if (from === 'end')
      return yield { bytes: Buffer.alloc(0), nextOffset: endOffset, endOffset, trimmedOffset: this.start };
    let nextOffset = from === 'start' ? this.start : (from as { offset: number }).offset;
    if (this.isArchived && nextOffset === this.start) throw new Error('the archive is unavailable');
    if (nextOffset < this.start) throw offsetOutOfRange(nextOffset, { start: this.start, end: endOffset });
    yield { bytes: Buffer.alloc(0), nextOffset, endOffset };
    while (nextOffset < endOffset) {
      const baseOffset = nextOffset - (nextOffset % batchRecords);
      nextOffset = Math.min(baseOffset + batchRecords, endOffset);
      if ((baseOffset / batchRecords) % this.keptEvery !== 0 && nextOffset < endOffset) continue;
      const bytes = encodeBatch(values.slice(baseOffset, nextOffset).map((value) => ({ value: Buffer.from(value) })));
      // All partitions cover the same time.
      stampBatch(bytes, { baseOffset, index: 1, term: 1, appendTime: Math.floor((1e6 * baseOffset) / endOffset) });
      yield { bytes, nextOffset, endOffset };
    }
  }
}

const valuesOf = (length: number, every: number, bytes = 0): string[] =>
  Array.from({ length }, (_, at) => (at % every === 0 ? 'Tea' : 'milk').padStart(bytes));
const offsetsIn = (records: readonly ShownRecord[], wanted: number): number[] =>
  records.filter(({ partition }) => partition === wanted).map(({ offset }) => offset);

it.each(['backward', 'forward'])('a %s search finds exactly the matches in its ranges', async (direction) => {
  const values = [valuesOf(9000, 1000), valuesOf(300, 2), [], valuesOf(40, 9, 100_000)];
  const log = new Partitions(...values);
  let place: Parameters = direction === 'forward' ? { offset: 'start' } : {};
  let [requests, searched] = [0, 0];
  for (let isDone = false; !isDone; requests++) {
    const { records, ranges } = await searchOf(log.request({ text: 'tEA', ...place }));
    expect(records.length).toBeLessThanOrEqual(100);
    for (const [partition, { from, to }] of ranges.entries()) {
      const matches = values[partition]!.slice(from, to).flatMap((value, at) =>
        value.endsWith('Tea') ? from + at : [],
      );
      expect(offsetsIn(records, partition)).toEqual(matches);
      searched += to - from;
    }
    isDone = ranges.every(({ start, from, to, end }) => from === start && to === end);
    const borders = ranges.map(({ from, to }) => (direction === 'forward' ? to : from)).join();
    place = direction === 'forward' ? { offset: borders } : { before: borders };
  }
  expect(searched).toBe(9340);
  expect(requests).toBeGreaterThan(1);
});

it.each([{}, { offset: 'start' }])(
  'a search from %j crosses the gaps of a compacted log in few steps',
  async (place) => {
    const log = new Partitions(valuesOf(35_000, 7));
    log.keptEvery = 1000;
    const { records, ranges } = await searchOf(log.request({ text: 'tea', ...place } as Parameters));
    expect(offsetsIn(records, 0)).toEqual([0, 7000, 14_000, 21_000, 28_000, 34_993]);
    expect(ranges).toEqual([{ start: 0, from: 0, to: 35_000, end: 35_000 }]);
  },
);

it('a search without matches stops when its time is over', async () => {
  const { ranges } = await searchOf(new Partitions(valuesOf(20_000, 1)).request({ text: 'coffee' }));
  expect(ranges).toEqual([{ start: 0, from: 20_000 - 4 * 4096, to: 20_000, end: 20_000 }]);
});

it('retention shortens a search, but fails a download that would have a gap', async () => {
  const log = new Partitions(valuesOf(9000, 1000));
  log.onStep = () => {
    log.start = 4500;
  };
  const { ranges } = await searchOf(log.request({ text: 'tea' }));
  expect(ranges).toEqual([{ start: 4500, from: 4500, to: 9000, end: 9000 }]);
  log.start = 0;
  await expect(downloadOf(log.request({ offset: 'start' }))).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
});

it('the pages of a partitioned log have each record once, in the order of time', async () => {
  const values = [valuesOf(500, 1), valuesOf(30, 1, 60_000), [], valuesOf(90, 1)];
  const log = new Partitions(...values);
  const all: ShownRecord[] = [];
  for (let offset = 'start'; offset !== '500,30,0,90';) {
    const { records, offsets } = await recordsOf(log.request({ offset }));
    all.push(...records);
    offset = offsets!.join();
  }
  expect(values.map((_, partition) => offsetsIn(all, partition))).toEqual(values.map((each) => [...each.keys()]));
  const times = all.map(({ timeMs }) => timeMs);
  expect(times).toEqual(times.toSorted((one, other) => one - other));
});

it('a download of a log that has grown finishes the former partition of a key first', async () => {
  const log = new Partitions(valuesOf(9000, 1), valuesOf(9001, 1));
  log.earlierCounts = [1];
  const { ranges } = await downloadOf(log.request({ offset: 'start' }));
  expect(ranges.map(({ to }) => to)).toEqual([9000, 1000]);
});

it('a search of the newest records does not read the archive', async () => {
  const log = Object.assign(new Partitions(valuesOf(5000, 2)), { start: 14, isArchived: true });
  const { ranges } = await searchOf(log.request({ text: 'tea' }));
  expect(ranges).toEqual([{ start: 14, from: 4800, to: 5000, end: 5000 }]);
});
