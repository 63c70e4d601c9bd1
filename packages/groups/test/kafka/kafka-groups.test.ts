import { revisionOf } from '@commitlog/cluster';
import { expect, it, vi } from 'vitest';
import { GroupCoordinator } from '../../src/coordinator.js';
import { rewindLogs } from '../../src/restore/cursor-rewind.js';
import { rewindRestored } from '../../src/restore/restored-logs.js';
import { KeyCount } from '../../src/rounds/key-count.js';
import { TestGroups } from '../groups.js';
import { heartbeatRequest, joinRequest } from '../kafka-requests.js';

const tool = { memberId: '', generation: -1 };
const logger = { debug() {}, info() {}, warn() {}, error() {} };

async function opened(names = ['orders/0']) {
  const groups = await TestGroups.open(names);
  const { system } = groups;
  const ids = await Promise.all(names.map(async (name) => (await system.catalog.find(name))!.log.id));
  const commit = (offset: number, metadata = '', logs = ids) => {
    const commits = logs.map((log) => ({ log, offset, metadata }));
    return system.result(groups.coordinator.kafka.commit('billing', tool, commits));
  };
  const coordinatorWith = (components: object) => {
    const { store, clock } = system;
    const { positions } = groups;
    return new GroupCoordinator('b', { store, clock, positions, logger, security: 'insecure', ...components });
  };
  return { groups, system, ids, commit, coordinatorWith };
}

it('lets a successor read a rewind, and an offset after a deletion', async () => {
  const { groups, system, ids, commit } = await opened();
  const stored = async () => {
    groups.coordinator = groups.newCoordinator('b');
    return (await system.result(groups.coordinator.kafka.committed('billing'))).get(ids[0]!)?.offset;
  };
  for (const offset of [5, 9, -1]) await commit(offset);
  expect(await stored()).toBeUndefined();
  await commit(2);
  expect(await stored()).toBe(2);
  for (const offset of [8, 3]) await commit(offset);
  expect(await stored()).toBe(3);
});

it('refuses only commits that need room while the store is full', async () => {
  const { commit } = await opened();
  await commit(1, 'abc');
  using full = vi.spyOn(KeyCount.prototype, 'hasRoom').mockResolvedValue(false);
  await commit(2, 'def');
  await expect(commit(3, 'x'.repeat(1000))).rejects.toMatchObject({ code: 'RESOURCE_EXHAUSTED' });
  expect(full).toHaveBeenCalledExactlyOnceWith([997], 250_000);
});

it('gives a member of the SDK a committed offset beyond the end as the end', async () => {
  const { groups, commit } = await opened();
  groups.logs.get('orders/0')!.end = 7;
  await commit(100, 'stream time');
  const member = groups.member();
  await member.sync();
  expect(member.held.get('orders/0')?.cursor).toBe(7);
  await expect(commit(1)).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER_ID' });
  const join = groups.coordinator.kafka.join('billing', joinRequest('a'));
  await expect(groups.system.result(join)).rejects.toMatchObject({ code: 'INCONSISTENT_GROUP_PROTOCOL' });
});

it('refuses members of both protocols while the group is paused', async () => {
  const { groups, system } = await opened();
  const { kafka, parts } = groups.coordinator;
  const member = groups.member();
  await member.sync();
  await member.leave();
  parts.rounds.current('billing')!.setPaused(['orders/*']);
  const refusal = { code: 'INCONSISTENT_GROUP_PROTOCOL', message: expect.stringContaining('group resume billing') };
  await expect(system.result(kafka.memberHeartbeat('billing', heartbeatRequest('a')))).rejects.toMatchObject(refusal);
  await expect(system.result(kafka.join('billing', joinRequest('b')))).rejects.toMatchObject(refusal);
  parts.rounds.current('billing')!.setPaused([]);
  expect(await system.result(kafka.join('billing', joinRequest('b')))).toMatchObject({ memberId: 'b' });
});

it('lets a member of the SDK supersede dead letters after a rewind', async () => {
  const { groups, commit } = await opened();
  groups.logs.get('orders/0')!.end = 7;
  for (const offset of [7, 2]) await commit(offset);
  expect((await groups.member().sync()).logs).toMatchObject([{ cursor: 2n, isRepeating: true }]);
});

it('ends a waiting join when another node leads', async () => {
  const { system, coordinatorWith } = await opened();
  let isLeading = true;
  const { kafka } = coordinatorWith({ isLeading: () => isLeading });
  await system.result(kafka.join('billing', joinRequest('a')));
  const waiting = kafka.join('billing', joinRequest('b')).catch((error) => error.code);
  await system.pass(1000);
  isLeading = false;
  expect(await system.result(waiting)).toBe('NOT_COORDINATOR');
});

it('lists groups with any name once, page by page', async () => {
  const { groups, system, ids } = await opened();
  const names = ['a', 'a b', 'a%20b', 'a/logs/x', 'a-b', 'ü', '__proto__'];
  const commits = [{ log: ids[0]!, offset: 1, metadata: '' }];
  await system.result(Promise.all(names.map((name) => groups.coordinator.kafka.commit(name, tool, commits))));
  const listed: string[] = [];
  for (let after: string | undefined; after !== '';) {
    const page = await groups.result((of, principal) =>
      of.list({ prefix: '', after: after ?? '', limit: 2 }, principal),
    );
    listed.push(...page.groups.map(({ group, logs }) => `${group}: ${logs}`));
    after = page.next;
  }
  expect(listed.sort()).toEqual(names.map((name) => `${name}: 1`).sort());
});

it('ignores a member of the SDK that has expired, also after an election', async () => {
  const { groups, system, ids } = await opened();
  const expired = groups.member();
  await expired.sync();
  await system.pass(4000);
  const joined = await system.result(groups.coordinator.kafka.join('billing', joinRequest('a')));
  await system.result(groups.coordinator.kafka.sync('billing', { ...joined, shares: new Map() }));
  groups.coordinator = groups.newCoordinator('b');
  const { kafka } = groups.coordinator;
  await system.result(kafka.commit('billing', joined, [{ log: ids[0]!, offset: 4, metadata: '' }]));
  expired.process('orders/0', 9);
  await expired.leave();
  expect((await system.result(kafka.committed('billing'))).get(ids[0]!)?.offset).toBe(4);
});

it('refuses a commit with more than 1 MiB of metadata', async () => {
  const { commit } = await opened();
  const logs = Array.from({ length: 300 }, (_, at) => `${at}`);
  await expect(commit(1, 'x'.repeat(4096), logs)).rejects.toMatchObject({ code: 'INVALID_COMMIT_OFFSET_SIZE' });
});

it('shows a group as empty whose members have died together with the coordinator', async () => {
  const { groups, system, coordinatorWith } = await opened();
  await system.result(groups.coordinator.kafka.join('billing', joinRequest('a')));
  groups.coordinator.close();
  // It looks for unused groups after a second.
  const after = (ms: number, callback: () => void) => system.clock.after(Math.min(ms, 1000), callback);
  const { clock } = system;
  groups.coordinator = coordinatorWith({
    clock: { after, monotonicMs: () => clock.monotonicMs(), wallMs: () => clock.wallMs() },
  });
  const phase = async () => (await groups.result((of) => of.rosters(() => true))).get('billing')?.phase;
  expect(await phase()).toBe('assigning');
  await system.pass(13_000);
  expect(await phase()).toBe('empty');
});

it.each([
  ['its restored cursor', 'orders', [{ cursor: 7n, metadata: 'kept' }], { offset: 7, metadata: 'kept' }],
  ['the start, without a restored cursor', 'orders', [], { offset: 5 }],
  ['the start of its dead letters', 'orders.dead', [], { offset: 5 }],
])('makes a member of a restored topic join again at %s', async (_, topic, restored, expected) => {
  const { groups, system } = await opened(['other']);
  const { kafka, restore } = groups.coordinator;
  const { restores } = system.catalog;
  const joined = await system.result(kafka.join('billing', joinRequest('a', { topics: [topic] })));
  await system.result(kafka.sync('billing', { ...joined, shares: new Map() }));
  const settings = { replicas: 3, retention: {} } as const;
  const log = { settings, firstOffset: 5, endOffset: 9, lastAppendTimeMs: 0, isClosed: false };
  const wanted = { name: 'orders', source: 'one', logs: [{ ...log, deadLetters: [log] }] };
  const { id, logs: sources, deadLetters } = await system.result(restores.begin(wanted));
  const logs = [...sources, ...deadLetters!];
  const read = logs.find(({ name }) => name === topic)!.id;
  const cursors = restored.map((cursor) => ({ ...cursor, log: 'orders', logId: id, replays: [] }));
  const admin = { kind: 'client', subject: 'admin' } as const;
  await system.result(restore.add({ group: 'billing', cursors, isDryRun: false, expires: true }, admin));
  const beforeNaming = () => rewindRestored(logs, system);
  await system.result(restores.finish({ id, name: 'orders' }, { requireComplete: async () => {}, beforeNaming }));
  const commit = () => system.result(kafka.commit('billing', joined, [{ log: read, offset: 50, metadata: '' }]));
  // The coordinator notices the change, and reads the groups again.
  await expect(commit()).rejects.toThrow('try again');
  await expect(commit()).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER_ID' });
  expect((await system.result(kafka.committed('billing'))).get(read)).toMatchObject(expected);
  await expect(system.result(beforeNaming())).rejects.toThrow('another call has ended the restore');
});

/** Restores `orders` as a plain log with the offsets 5 to 8. @returns its id */
async function restoreOrders(groups: TestGroups): Promise<string> {
  const { system } = groups;
  const { restores } = system.catalog;
  const log = {
    settings: { replicas: 3, retention: {} } as const,
    firstOffset: 5,
    endOffset: 9,
    lastAppendTimeMs: 0,
    isClosed: false,
  };
  const { id, logs } = await system.result(restores.begin({ name: 'orders', source: 'one', logs: [log] }));
  const beforeNaming = () => rewindRestored(logs, system);
  await system.result(restores.finish({ id, name: 'orders' }, { requireComplete: async () => {}, beforeNaming }));
  groups.coordinator = groups.newCoordinator('b');
  return id;
}

it.each([
  ['the start to a stopped group that had an offset in it', [150], 5],
  ['no cursor to a group that had deleted its offset', [150, -1], undefined],
])('gives %s, when a purged topic is restored', async (_, offsets, expected) => {
  const { groups, system, ids, commit } = await opened(['orders']);
  const { catalog } = system;
  for (const offset of offsets) await commit(offset);
  await system.result(catalog.delete('orders'));
  await system.result(catalog.purge({ id: ids[0]!, name: 'orders' }));
  const id = await restoreOrders(groups);
  expect((await system.result(groups.coordinator.kafka.committed('billing'))).get(id)?.offset).toBe(expected);
});

it('remembers a topic after the offset of only one partition is deleted', async () => {
  const { groups, system, commit } = await opened([]);
  const { catalog } = system;
  const { partitioned, logs } = await system.result(catalog.partitioned.open('orders', { count: 2 }));
  const ids = logs.map(({ id }) => id);
  await commit(150, '', ids);
  await commit(-1, '', ids.slice(1));
  await system.result(catalog.partitioned.delete(partitioned!.id));
  await system.result(catalog.partitioned.purge(partitioned!.id));
  const id = await restoreOrders(groups);
  expect((await system.result(groups.coordinator.kafka.committed('billing'))).get(id)?.offset).toBe(5);
});

it('does not finish a restore whose missing cursors have no room', async () => {
  const { groups, system, ids, commit } = await opened(['orders']);
  await commit(150);
  await system.result(system.catalog.delete('orders'));
  await system.result(system.catalog.purge({ id: ids[0]!, name: 'orders' }));
  const full = vi.spyOn(KeyCount.prototype, 'hasRoom').mockResolvedValue(false);
  await expect(restoreOrders(groups).finally(() => full.mockRestore())).rejects.toMatchObject({
    code: 'RESOURCE_EXHAUSTED',
  });
  const id = await restoreOrders(groups);
  expect((await system.result(groups.coordinator.kafka.committed('billing'))).get(id)?.offset).toBe(5);
});

it('gives many stopped groups their cursors in a few writes', async () => {
  const { groups, system, ids } = await opened(['orders']);
  const names = Array.from({ length: 300 }, (_, at) => `reader-${at}`);
  const commits = [{ log: ids[0]!, offset: 150, metadata: '' }];
  await system.result(Promise.all(names.map((name) => groups.coordinator.kafka.commit(name, tool, commits))));
  await system.result(system.catalog.delete('orders'));
  await system.result(system.catalog.purge({ id: ids[0]!, name: 'orders' }));
  const before = await system.result(revisionOf(system.store));
  const id = await restoreOrders(groups);
  // Each of these writes interrupts the coordinator of all groups.
  expect((await system.result(revisionOf(system.store))) - before).toBeLessThan(20);
  const committed = await system.result(Promise.all(names.map((name) => groups.coordinator.kafka.committed(name))));
  expect(committed.map((each) => each.get(id)?.offset)).toEqual(names.map(() => 5));
});

it('makes members join again at the new end after a recovery of their log', async () => {
  const { groups, system, ids } = await opened(['orders/0', 'other']);
  const { kafka } = groups.coordinator;
  const joined = await system.result(kafka.join('billing', joinRequest('a')));
  await system.result(kafka.sync('billing', { ...joined, shares: new Map() }));
  const commit = (offset: number) =>
    system.result(kafka.commit('billing', joined, [{ log: ids[0]!, offset, metadata: '' }]));
  await commit(8);
  await system.result(rewindLogs(new Map([[ids[1]!, 0]]), system));
  await commit(9);
  await system.result(rewindLogs(new Map([[ids[0]!, 5]]), system));
  // The coordinator notices the change, and reads the groups again.
  await expect(commit(12)).rejects.toThrow('try again');
  await expect(system.result(kafka.heartbeat('billing', joined))).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER_ID' });
  await expect(commit(12)).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER_ID' });
  expect((await system.result(kafka.committed('billing'))).get(ids[0]!)?.offset).toBe(5);
});
