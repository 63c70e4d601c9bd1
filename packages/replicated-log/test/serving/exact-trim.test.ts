import { baseOffsetOf, compressBatch, isCompressed } from '@commitlog/record';
import { expect, test } from 'vitest';
import { moveLog, type ReadOptions, type ReplicatedLog, type ServedLog, storedExtent } from '../../src/index.js';
import { decodeState } from '../../src/state/derived-state.js';
import { SnapshotFile } from '../../src/storage/snapshot-file.js';
import { KeyedLogs, textOf } from '../compaction/keyed-logs.js';
import { batchOf, Logs } from '../logs.js';

const exact = { isExact: true };
const kinds = {
  own: (group: ReplicatedLog): ServedLog => group,
  carried: (group: ReplicatedLog): ServedLog => group.carried('tea'),
};

/** Appends two compressed batches of ten records. */
async function fill(logs: Logs, log: ServedLog): Promise<void> {
  const values = Array.from({ length: 10 }, (_, at) => `${at}`.padEnd(200, '.'));
  for (const _ of [1, 2]) await logs.settled(log.append(compressBatch(batchOf(values))));
}

async function firstBatchOf(log: ServedLog, options: Partial<ReadOptions> = {}): Promise<Buffer> {
  for await (const { bytes } of log.read({ from: 'start', ...options })) return bytes;
  throw new Error('expected a batch');
}

test.each(['own', 'carried'] as const)('starts inside a batch on every member, after power cuts: %s', async (kind) => {
  const logs = await new Logs(`exact ${kind}`).startAll();
  const leader = kinds[kind](await logs.leading());
  await fill(logs, leader);
  for (const before of [3, 5, 14]) expect(await logs.settled(leader.trim(before, exact))).toBe(before);
  expect([await logs.settled(leader.trim(12, exact)), await logs.settled(leader.trim(17))]).toEqual([14, 14]);
  await logs.pass(1000);
  for (const at of [0, 1, 2]) {
    await logs.cutPower(at);
    await logs.start(at);
  }
  await logs.leader();
  await logs.pass(1000);
  for (const log of logs.logs.map((group) => kinds[kind](group!))) {
    expect(log.firstOffset).toBe(14);
    for (const from of ['start', { offset: 14 }, { offset: 16 }, { time: 0 }, { last: 100 }] as const) {
      const batch = await logs.settled(firstBatchOf(log, { from }));
      expect([baseOffsetOf(batch), isCompressed(batch)]).toEqual([14, true]);
    }
    const removed = logs.settled(firstBatchOf(log, { from: { offset: 13 } }));
    await expect(removed).rejects.toMatchObject({ code: 'out-of-range', first: 14 });
    expect(baseOffsetOf(await logs.settled(firstBatchOf(log, { isUncut: true })))).toBe(10);
  }
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('tells a reader that it has missed records of the batch', async () => {
  const logs = await new Logs('overtaken').startAll();
  const leader = await logs.leading();
  await fill(logs, leader);
  const reading = leader.read({ from: 'start', maxBytes: 1 });
  await logs.settled(reading.next());
  await logs.settled(leader.trim(15, exact));
  await expect(logs.settled(reading.next())).rejects.toMatchObject({ code: 'out-of-range', requested: 10, first: 15 });
  await logs.stop();
});

test('leaves the start in the files of a stopped member', async () => {
  const logs = await new Logs('stored').startAll();
  const at = await logs.leader();
  await fill(logs, logs.logs[at]!);
  await logs.settled(logs.logs[at]!.trim(5, exact));
  await logs.stop();
  const extent = storedExtent({ dir: '/member' }, { files: logs.disks[at]!.files, clock: logs.clock });
  expect(await logs.settled(extent)).toMatchObject({ firstOffset: 5, nextOffset: 20 });
});

test('takes the start along when a carried log moves', async () => {
  const logs = await new Logs('moved').startAll();
  const group = await logs.leading();
  const tea = group.carried('tea');
  await fill(logs, tea);
  await logs.settled(tea.trim(15, exact));
  const prepared = await logs.settled(tea.prepareMove(new AbortController().signal));
  await logs.settled(tea.freeze());
  const components = { files: logs.disks[3]!.files, clock: logs.clock, random: logs.random };
  await logs.settled(moveLog({ dir: '/moved', voters: [group.member.self], source: prepared.frozen() }, components));
  const { newest } = await logs.settled(SnapshotFile.open('/moved', components.files));
  expect(decodeState(newest!.data)).toMatchObject({ start: { nextOffset: 10 }, cutOffset: 15 });
  expect(await logs.settled(storedExtent({ dir: '/moved' }, components))).toMatchObject({ firstOffset: 15 });
  await logs.stop();
});

test('starts inside a batch of a compacted log, before and after a run', async () => {
  const logs = await new KeyedLogs('keyed').startAll();
  await logs.write('a=1 b=1 c=1 d=1 e=1', 'f=1 f=2');
  const leader = await logs.leading();
  await logs.settled(leader.trim(1, exact));
  await logs.compact();
  expect(await logs.served()).toBe('1:b=1 2:c=1 3:d=1 4:e=1 6:f=2');
  expect(await logs.settled(leader.trim(3, exact))).toBe(3);
  expect(await logs.served({ from: { last: 4 } })).toBe('3:d=1 4:e=1 6:f=2');
  await logs.write('g=1 h=1 i=1 i=2');
  expect(await logs.settled(leader.trim(8, exact))).toBe(8);
  expect(await logs.served()).toBe('8:h=1 9:i=1 10:i=2');
  await logs.compact();
  await logs.pass(1000);
  for (const log of logs.logs)
    expect([log!.firstOffset, await logs.settled(textOf(log!))]).toEqual([8, '8:h=1 10:i=2']);
  await logs.finish();
});
