import { LogRecovery } from '@commitlog/catalog/test/internals.js';
import { inspecting } from '@commitlog/catalog/test/recovery/inspected-nodes.js';
import { LogNodes } from '@commitlog/catalog/test/replicas/log-nodes.js';
import { expect, it, onTestFinished } from 'vitest';
import { cursorsAhead, rewindLogs } from '../../src/restore/cursor-rewind.js';
import { CoordinatorFence } from '../../src/rounds/coordinator-fence.js';
import { decodeCursor, encodeCursor, encodeLatest, firstCursor, groupKeys } from '../../src/state/group-records.js';

it.each([
  ['a log with its own group', 0],
  ['a small log', 4096],
])('moves cursors back when %s is recovered, and tells the coordinator', async (_, smallBytesMax) => {
  const nodes = await LogNodes.open('recovery', 'abc', smallBytesMax);
  onTestFinished(() => nodes.stop());
  nodes.rewindCursors = (ends) => rewindLogs(ends, nodes.system);
  const result = <T>(promise: Promise<T>) => nodes.system.result(promise);
  const cut = async (names: string) => {
    await nodes.system.pass(200);
    for (const name of names) await nodes.cutPower(name);
  };
  const log = await nodes.create('orders', { replicas: 3 });
  const { store } = nodes.system;
  const fence = new CoordinatorFence('a', store);
  const first = firstCursor({ createdMs: 0 });
  const keys = [groupKeys.cursor('fast', log.id), groupKeys.cursor('slow', log.id), groupKeys.cursor('slow', 'x')];
  await result(fence.take());
  await result(
    fence.write([
      ...keys.map((key) => ({ kind: 'put', key, value: encodeCursor(first) }) as const),
      { kind: 'put', key: groupKeys.latest('fast'), value: encodeLatest([[log.id, { ...first, cursor: 2 }]]) },
    ]),
  );
  await cut('c');
  await nodes.append(log, 'lost');
  await cut('ab');
  await nodes.start('c');
  const recovery = () =>
    new LogRecovery('orders', { ...inspecting(nodes), cursorsAhead: (ends) => cursorsAhead(ends, nodes.system) });
  const plan = await result(recovery().plan());
  expect(plan.logs).toMatchObject([{ groupsAhead: ['fast'] }]);
  await result(recovery().carryOut(plan.planId));
  const stored = await result(Promise.all(keys.map((key) => store.get(key))));
  expect(stored.map((entry) => decodeCursor(entry!))).toMatchObject([
    { cursor: 1, epoch: 1, resetEpoch: 1 },
    { cursor: 0, epoch: 1 },
    first,
  ]);
  await expect(result(fence.confirm())).rejects.toMatchObject({ code: 'not-leader' });
});

it.each([
  { cause: 'metadata', count: 300, group: 'billing', metadata: 'm'.repeat(4096) },
  { cause: 'group names', count: 500, group: 'ж'.repeat(125), metadata: '' },
])('rewinds cursors whose $cause would not fit into one transaction', async ({ count, group, metadata }) => {
  const nodes = await LogNodes.open('large', 'abc');
  onTestFinished(() => nodes.stop());
  const { system } = nodes;
  const log = '0'.repeat(32);
  const value = encodeCursor({ ...firstCursor({ createdMs: 0 }), metadata });
  const puts = Array.from(
    { length: count },
    (_, at) => ({ kind: 'put', key: groupKeys.cursor(`${group}${at}`, log), value }) as const,
  );
  const fence = new CoordinatorFence('a', system.store);
  await system.result(fence.take());
  await system.result(fence.write(puts));
  await system.result(rewindLogs(new Map([[log, 5]]), system));
  const stored = await system.result(Promise.all(puts.map(({ key }) => system.store.get(key))));
  expect(stored.map((entry) => decodeCursor(entry!).epoch)).toEqual(Array(count).fill(1));
});
