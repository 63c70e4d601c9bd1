import { groupsV1 } from '@commitlog/api';
import { expect, it } from 'vitest';
import { TestGroups } from '../groups.js';

const grown = { count: 4, earlierCounts: [2], generationEnds: [3] };

/** Writes the record of a partition with 5 records. */
async function put({ system, logs }: TestGroups, index: number, place: object): Promise<void> {
  const name = `orders/${index}`;
  const partition = { of: 'orders', index, hash: 'crc32', ...place };
  const log = {
    name,
    group: `p${index}`,
    settings: { replicas: 1, retention: {} },
    state: 'active',
    createdMs: 1,
    partition,
  };
  logs.set(name, { start: 0, end: 5 });
  const value = Buffer.from(JSON.stringify(log));
  await system.result(system.store.transact({ do: [{ kind: 'put', key: `logs/p${index}`, value }] }));
}

async function open(place: object = grown): Promise<TestGroups> {
  const groups = await TestGroups.open([]);
  for (const index of [0, 1, 2, 3]) await put(groups, index, place);
  return groups;
}

it('shares the former partitions evenly while the new ones wait', async () => {
  const groups = await open();
  const [one, other] = [groups.member(), groups.member()];
  for (const member of [one, other, one, other]) await member.sync();
  expect([one.logs, other.logs]).toEqual([['orders/0'], ['orders/1']]);
  one.process('orders/0', 3);
  other.process('orders/1', 3);
  for (const member of [one, other, one]) await member.sync();
  expect([one.logs.length, other.logs.length]).toEqual([2, 2]);
});

it('waits for an ancestor whose only reader is down, but not for one that was never read', async () => {
  const groups = await open();
  const [one, other] = [groups.member({ logs: ['orders/0'] }), groups.member({ logs: ['orders/2', 'orders/3'] })];
  await one.sync();
  await one.leave();
  await other.sync();
  expect(other.logs).toEqual(['orders/3']);
});

it('describes which ancestor each new partition waits for', async () => {
  const groups = await open();
  await groups.member().sync();
  const { logs } = await groups.result((of, who) => of.describe({ group: 'billing', after: '', limit: 0 }, who));
  expect(logs.map(({ wait }) => wait?.ancestor)).toEqual([undefined, undefined, 'orders/0', 'orders/1']);
});

it('names an awaited ancestor once no member reads it, until it is reset', async () => {
  const groups = await open();
  const [former, waiting, other] = [0, 2, 3].map((index) => groups.member({ logs: [`orders/${index}`] }));
  await former!.sync();
  expect((await waiting!.sync()).unreadAncestor).toBeUndefined();
  await former!.leave();
  expect((await waiting!.sync()).unreadAncestor).toBe('orders/0');
  expect((await other!.sync()).unreadAncestor).toBeUndefined();
  const to = { $case: 'end', value: true } as const;
  const request = groupsV1.ResetGroupRequest.fromPartial({ group: 'billing', logs: ['orders/0'], to });
  await groups.result((of, who) => of.reset(request, who));
  expect((await waiting!.sync()).unreadAncestor).toBeUndefined();
  expect(waiting!.logs).toEqual(['orders/2']);
});

it('keeps where a waiting partition begins when the coordinator changes', async () => {
  const groups = await open({ ...grown, generationEnds: [] });
  const member = groups.member({ from: { $case: 'end', value: true } });
  await member.sync();
  groups.logs.get('orders/2')!.end = 9;
  groups.coordinator = groups.newCoordinator('b');
  await put(groups, 0, grown);
  await member.sync();
  expect(member.held.get('orders/2')?.cursor).toBe(5);
});

it('misses no partition in the middle of a growth', async () => {
  const groups = await TestGroups.open([]);
  const member = groups.member({ logs: ['orders'] });
  await member.sync();
  // A new coordinator reads the logs in the order of their random ids.
  for (const index of [2, 0, 1]) await put(groups, index, index === 2 ? grown : { count: 2 });
  expect((await member.sync()).missingPartition).toBeUndefined();
  const to = { $case: 'end', value: true } as const;
  const request = groupsV1.ResetGroupRequest.fromPartial({ group: 'billing', logs: ['orders'], to });
  expect((await groups.result((of, who) => of.reset(request, who))).logs).toHaveLength(3);
});

it.each([
  { reads: ['orders'], cursor: 0 },
  { reads: ['others'], cursor: 4 },
])('begins a trimmed new partition at offset $cursor after reading $reads', async ({ reads, cursor }) => {
  const groups = await TestGroups.open(['others']);
  for (const index of [0, 1]) await put(groups, index, { count: 2 });
  const earlier = groups.member({ logs: reads });
  await earlier.sync();
  await earlier.leave();
  for (const index of [0, 1, 2, 3]) await put(groups, index, { ...grown, generationEnds: [0] });
  groups.logs.get('orders/2')!.start = 4;
  const member = groups.member({ logs: ['orders'] });
  await member.sync();
  await member.sync();
  // A member that begins before the start of its log reports the gap.
  expect(member.held.get('orders/2')?.cursor).toBe(cursor);
});
