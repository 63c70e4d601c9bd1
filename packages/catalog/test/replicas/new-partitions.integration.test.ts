import { expect, test } from 'vitest';
import type { LogSettings } from '../../src/records/catalog-types.js';
import { JoinedStore } from '../../src/records/joined-store.js';
import { LogNodes } from './log-nodes.js';

/** What three nodes do until each partition of a new log has a producer. */
async function costOf(count: number, settings: Partial<LogSettings>) {
  const nodes = await LogNodes.open('new partitions', 'abc', 1_000_000, { segmentBytes: 2 ** 20 });
  const { system } = nodes;
  const { logs } = await system.result(system.catalog.partitioned.open('orders', { count, settings }));
  const cost = { syncs: 0, messages: 0, creatingMax: 0 };
  const { replicas } = nodes.running.get('a')!;
  let begun = 0;
  for (const disk of [system.disk, ...nodes.disks.values()]) {
    disk.onOperation = ({ method }) => {
      if (method === 'sync' || method === 'syncDirectory') cost.syncs += 1;
      if (method !== 'makeDirectory' || disk !== nodes.disks.get('a')) return;
      begun += 1;
      cost.creatingMax = Math.max(cost.creatingMax, begun - [...replicas.groups()].length);
    };
  }
  nodes.network.onPacket = (packet) => {
    cost.messages += packet.length;
  };
  const catalog = system.catalogOn(new JoinedStore(system.store, system));
  const entries = await system.result(Promise.all(logs.map(({ id }) => catalog.activate(id))));
  const leaders = () => entries.flatMap(({ log }) => nodes.open(log).filter(({ member }) => member.isLeader));
  await system.until('all leaders', () => leaders().length === count);
  await system.result(Promise.all(leaders().map((leader) => leader.openProducer({ subject: 'ann', name: 'one' }))));
  const measured = { ...cost };
  await system.result(nodes.stop());
  return measured;
}

test('partitions in carriers share their syncs and messages', async () => {
  const { syncs, messages } = await costOf(300, {});
  expect(syncs).toBeLessThan(150);
  expect(messages).toBeLessThan(100);
});

test('a partition with a group of its own needs a fixed number of syncs and messages', async () => {
  const count = 60;
  const { syncs, messages, creatingMax } = await costOf(count, { compaction: {} });
  // Each replica: five files, two directories, two copies of its vote, and two entries.
  expect(syncs / count).toBeLessThan(3 * 11 + 2);
  expect(messages / count).toBeLessThan(30);
  // The first partitions do not wait until all are created.
  expect(creatingMax).toBeLessThanOrEqual(16);
});
