import type { SystemStore } from '@commitlog/cluster';
import { expect, test } from 'vitest';
import { preferredLeader } from '../../src/placement/preferred-leader.js';
import { JoinedStore } from '../../src/records/joined-store.js';
import { TestSystem } from './test-system.js';

/** Activates all partitions of a new log at once, on the nodes with these names. */
async function activated(count: number, names: string, smallBytesMax: number) {
  const system = await TestSystem.open('partitions');
  system.nodes = new Map(names.split('').map((name) => [name, name === 'x' ? 'down' : 'up']));
  system.smallBytesMax = smallBytesMax;
  const { logs } = await system.result(system.catalog.partitioned.open('orders', { count, settings: {} }));
  let transactions = 0;
  const transact: SystemStore['transact'] = (transaction) => {
    transactions += 1;
    return system.store.transact(transaction);
  };
  const catalog = system.catalogOn(new JoinedStore({ ...system.store, transact }, system));
  const entries = await system.result(Promise.all(logs.map(({ id }) => catalog.activate(id))));
  return { transactions, leaders: entries.map((entry) => preferredLeader(entry)!.node).join('') };
}

test.each([
  ['carriers', 1000],
  ['groups of their own', 0],
])('deals partitions in %s to the nodes that are up, in turn', async (_kind, smallBytesMax) => {
  const { leaders } = await activated(8, 'abcdx', smallBytesMax);
  expect('abcdabcdabc').toContain(leaders);
});

test.each([
  ['carriers', 1000, 6],
  ['groups of their own', 0, 2],
])('activates 90 partitions in %s with few transactions', async (_kind, smallBytesMax, transactionsMax) => {
  const { transactions } = await activated(90, 'abc', smallBytesMax);
  expect(transactions).toBeLessThanOrEqual(transactionsMax);
});

test.each([
  ['no limit', 'lasting', {}, {}],
  ['an age limit', 'expiring', { maxAgeMs: 60_000, maxBytes: 2 ** 20 }, {}],
  ['a time to live', 'expiring', {}, { ttlSeconds: 60 }],
  ['only a size limit', 'capped', { maxBytes: 2 ** 20 }, {}],
])('puts a log with %s into a carrier of %s logs', async (_, kind, retention, purpose) => {
  const system = await TestSystem.open('kinds');
  system.smallBytesMax = 1000;
  const { id } = await system.result(system.catalog.create('orders', { retention }, purpose));
  expect((await system.result(system.catalog.activate(id, 'b'))).log.carrier).toBe(`carrier-2-${kind}-1`);
});
