import type { RaftGroup } from '@commitlog/raft';
import { baseOffsetOf } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { expect, it, onTestFinished } from 'vitest';
import { type DataSlice, encodeRequest, type ReadFrom, type ServedLog } from '../../src/index.js';
import { ArchivedLogs, valueAt } from '../archiving/archived-logs.js';
import { valuesIn } from '../logs.js';

/** A log with the archived records 0 to 15, and the local ones 16 to 19. */
async function archived() {
  const logs = new ArchivedLogs('archived reads');
  onTestFinished(() => logs.stop());
  /** No earlier batch has reached the time of an offset. */
  const timeAt = new Map<number, number>();
  for (let offset = 0; offset < 20; offset += 2) {
    if (offset === 16) await logs.archiveAll();
    await logs.pass(10);
    timeAt.set(offset, logs.clock.wallMs());
    await logs.write(1);
  }
  await logs.settle();
  const leader = await logs.leading();
  const read = (from: ReadFrom, log: ServedLog = leader) => logs.settled(valuesIn(log, from));
  return { logs, leader, timeAt, read };
}

function valuesFrom(first: number): string[] {
  return Array.from({ length: 20 - first }, (_, at) => `${first + at} ${valueAt(first + at)}`);
}

async function all(slices: AsyncIterable<DataSlice>): Promise<DataSlice[]> {
  const found: DataSlice[] = [];
  for await (const slice of slices) found.push(slice);
  return found;
}

it('reads from any beginning through the archive into the local records', async () => {
  const { logs, timeAt, read } = await archived();
  for (const log of logs.logs) expect(await read('start', log!)).toEqual(valuesFrom(0));
  for (let offset = 0; offset < 20; offset += 1) {
    expect(await read({ offset })).toEqual(valuesFrom(offset));
    expect(await read({ last: 20 - offset })).toEqual(valuesFrom(offset));
  }
  for (const [offset, time] of timeAt) expect(await read({ time })).toEqual(valuesFrom(offset));
});

it.each([0, 16])('continues a read from %i that archiving has overtaken', async (offset) => {
  const { logs, leader } = await archived();
  const slices = leader.read({ from: { offset }, maxBytes: 1 });
  await logs.settled(slices.next());
  await logs.archiveAll();
  const rest = await logs.settled(all(slices));
  const expected = Array.from({ length: (18 - offset) / 2 }, (_, at) => offset + 2 + 2 * at);
  expect(rest.map(({ firstOffset }) => firstOffset)).toEqual(expected);
  // Clients accept gaps after a slice with a compaction.
  expect(rest.filter(({ compaction }) => compaction !== undefined)).toEqual([]);
});

it('ends a read that is slower than the producer, although it never leaves the archive', async () => {
  const { logs, leader } = await archived();
  const slices = leader.read({ from: { offset: 14 } });
  const ends: (number | undefined)[] = [];
  for (let step = 0; step < 5; step += 1) {
    ends.push((await logs.settled(slices.next())).value?.nextOffset);
    await logs.write(2);
    await logs.archiveAll();
  }
  expect(ends).toEqual([16, 20, 24, undefined, undefined]);
});

it('follows the log after the archive, and tells its closing with the last record', async () => {
  const { logs, leader } = await archived();
  await logs.archiveAll();
  const slices = leader.read({ from: { offset: 19 }, follow: true });
  const both = Promise.all([slices.next(), slices.next()]);
  await logs.write(1);
  expect(await logs.settled(both)).toMatchObject([{ value: { firstOffset: 19 } }, { value: { firstOffset: 20 } }]);
  await logs.settled(leader.appendRequest(encodeRequest({ close: true })));
  await logs.archiveAll();
  const last = all(leader.read({ from: { offset: 20 }, tellsClosing: true }));
  expect(await logs.settled(last)).toMatchObject([{ firstOffset: 20, isClosed: true }]);
});

it('hides the records before a trim, also from a read in progress', async () => {
  const { logs, leader } = await archived();
  const slices = leader.read({ from: 'start', maxBytes: 1 });
  await logs.settled(slices.next());
  await logs.settled(leader.trim(7));
  await expect(logs.settled(slices.next())).rejects.toMatchObject({ code: 'out-of-range', requested: 2, first: 7 });
  for (const from of ['start', { time: 0 }] as const) {
    const [first] = await logs.settled(all(leader.read({ from })));
    expect(baseOffsetOf(first!.bytes)).toBe(7);
  }
});

it('hides trimmed local records that a paused read has in memory', async () => {
  const { logs, leader } = await archived();
  // This entry ends the first slice.
  await logs.settled(leader.trim(2));
  await logs.write(2);
  const slices = leader.read({ from: { offset: 16 } });
  expect(await logs.settled(slices.next())).toMatchObject({ value: { nextOffset: 20 } });
  await logs.settled(leader.trim(22));
  await expect(logs.settled(slices.next())).rejects.toMatchObject({ code: 'out-of-range', requested: 20, first: 22 });
});

it('hides local records that were trimmed while a read by time waited for the bucket', async () => {
  const { logs, leader } = await archived();
  const getRange = logs.bucket.getRange.bind(logs.bucket);
  logs.bucket.getRange = (...request) => sleep(500, logs.clock).then(() => getRange(...request));
  // Until the next snapshot, the trimmed batches stay on the disk.
  (leader.member as RaftGroup).snapshot = () => new Promise(() => {});
  const reading = valuesIn(leader, { time: 0 });
  await logs.pass(10);
  await logs.settled(leader.trim(18));
  expect(await logs.settled(reading)).toEqual(valuesFrom(18));
});

it('never reports an outage or a missing object as a trim', async () => {
  const { logs, read } = await archived();
  logs.bucket.faultOf = () => 'deny';
  await expect(read({ offset: 3 })).rejects.toMatchObject({ code: 'unconfirmed', isOfBucket: true });
  await expect(read({ time: 0 })).rejects.toMatchObject({ code: 'unconfirmed' });
  logs.bucket.faultOf = () => undefined;
  const key = [...logs.bucket.objects.keys()][1]!;
  logs.bucket.objects.delete(key);
  await expect(read('start')).rejects.toMatchObject({ code: 'damaged', message: expect.stringContaining(key) });
  expect(await read({ offset: 8 })).toEqual(valuesFrom(8));
});

it('serves local records, and checks lineages there, while the bucket hangs', async () => {
  const { logs, leader, timeAt, read } = await archived();
  logs.bucket.faultOf = () => 'hang';
  for (const from of [{ offset: 16 }, { last: 4 }, { time: timeAt.get(16)! }])
    expect(await read(from)).toEqual(valuesFrom(16));
  const { term, appendTime } = leader.lastArchived!;
  const lineages = [`${term}-${appendTime}`, `${term}-${appendTime - 1}`, `${term - 1}-${appendTime}`];
  const answers = Promise.all(lineages.map((lineage) => leader.hasLost(16, lineage)));
  expect(await logs.settled(answers)).toEqual([false, true, true]);
  const beganMs = logs.clock.monotonicMs();
  expect(await logs.settled(leader.firstAppendTimeMs())).toBeUndefined();
  expect(logs.clock.monotonicMs() - beganMs).toBeLessThan(2000);
});

it('ends a read that waits for the bucket when its member closes', async () => {
  const { logs, leader } = await archived();
  logs.bucket.faultOf = () => 'hang';
  const reading = valuesIn(leader).catch((error: unknown) => error);
  await logs.pass(10);
  await logs.settled(leader.close());
  expect(await logs.settled(reading)).toMatchObject({ code: 'closed' });
});
