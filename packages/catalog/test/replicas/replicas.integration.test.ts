import { membersOf, nodeOf } from '@commitlog/raft';
import { sleep } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import { keys, memberOf } from '../../src/records/catalog-records.js';
import { deleteDirectory } from '../../src/replicas/delete-directory.js';
import { LogNodes } from './log-nodes.js';

const wanted = (names: string): string[] => names.split('').map((name) => `${name} wanted`);

test('opens the replicas of an active log, and keeps its records over a power cut of all nodes', async () => {
  const nodes = await LogNodes.open('open');
  const log = await nodes.create('orders');
  expect(await nodes.valuesOf(log)).toEqual(['first']);
  for (const name of 'abc') await nodes.cutPower(name);
  for (const name of 'abc') await nodes.start(name);
  expect(await nodes.valuesOf(log)).toEqual(['first']);
  expect(nodes.complaints).toEqual([]);
  await nodes.stop();
});

test('replaces the replica of a node that is gone, and deletes it when the node returns', async () => {
  const nodes = await LogNodes.open('gone', 'abcd');
  const log = await nodes.create('orders');
  const [gone] = (await nodes.entryOf(log)).replicas.map(({ node }) => node);
  await nodes.cutPower(gone!);
  nodes.setState(gone!, 'gone');
  const others = 'abcd'.replace(gone!, '').split('');
  const before = [...others.map((node) => `${node} wanted`), `${gone} left`].sort();
  await nodes.system.pass(10_000);
  expect((await nodes.entryOf(log)).replicas.map(({ node, state }) => `${node} ${state}`).sort()).toEqual(before);
  await nodes.append(log, 'second');

  await nodes.start(gone!);
  await nodes.settled(log, wanted(others.join('')));
  expect(await nodes.replicasOn(gone!)).toEqual([]);
  expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);
  await nodes.stop();
});

test('gives a removed node a new replica when it returns with its old disk', async () => {
  const nodes = await LogNodes.open('returns');
  const log = await nodes.create('orders');
  await nodes.settled(log, wanted('abc'));
  await nodes.cutPower('c');
  const { store } = nodes.system;
  let copy = await nodes.withOldCopy();
  nodes.setState('c', 'removed');
  await nodes.settled(log, wanted('ab'));
  await nodes.append(log, 'second');

  // Until it is a member again, the node has the catalog in which its replica is wanted.
  const replicas = await nodes.start('c', {
    ...store,
    get: (key, options) => copy.get(key, options),
    range: (options) => copy.range(options),
  });
  nodes.setState('c', 'removed');
  await nodes.system.until('the old replica is open', () => replicas.openReplicaOf(log) !== undefined);
  copy = store;
  nodes.setState('c', 'up');

  await nodes.settled(log, wanted('abc'));
  await nodes.system.until('the node has both records', () => replicas.openReplicaOf(log)?.endOffset === 2);
  await nodes.stop();
});

test('closes the replica of a log that was purged while its node was removed', async () => {
  const nodes = await LogNodes.open('purged');
  const log = await nodes.create('orders');
  const kept = await nodes.create('payments');
  await nodes.settled(log, wanted('abc'));
  await nodes.cutPower('c');
  const { system } = nodes;
  const { store } = system;
  let copy = await nodes.withOldCopy();
  nodes.setState('c', 'removed');
  await system.result(system.catalog.delete('orders'));
  await system.pass(15_000);
  expect(await system.result(store.get(keys.log(log.id)))).toBeUndefined();

  const replicas = await nodes.start('c', {
    ...store,
    get: (key, options) => copy.get(key, options),
    range: (options) => copy.range(options),
  });
  nodes.setState('c', 'removed');
  await system.until('the old replica is open', () => replicas.openReplicaOf(log) !== undefined);
  copy = store;
  nodes.setState('c', 'up');

  await system.pass(5000);
  await system.until('the old replica is closed', () => replicas.openReplicaOf(log) === undefined);
  await nodes.settled(kept, wanted('abc'));
  await nodes.stop();
});

test('gives a new node its share of the logs', async () => {
  const nodes = await LogNodes.open('share');
  const logs = [await nodes.create('one'), await nodes.create('two'), await nodes.create('three')];
  await nodes.start('d');
  const wantedOn = async (): Promise<number[]> => {
    const entries = await Promise.all(logs.map((log) => nodes.entryOf(log)));
    const replicas = entries.flatMap((entry) => entry.replicas.filter(({ state }) => state === 'wanted'));
    return 'abcd'.split('').map((name) => replicas.filter(({ node }) => node === name).length);
  };
  await nodes.system.pass(20_000);
  expect((await wantedOn()).sort((one, other) => one - other)).toEqual([2, 2, 2, 3]);
  for (const log of logs) expect(await nodes.valuesOf(log)).toEqual(['first']);
  expect(nodes.complaints).toEqual([]);
  await nodes.stop();
});

test('moves a replica to a zone that has none', async () => {
  const nodes = await LogNodes.open('zones', 'abcd');
  const log = await nodes.create('orders');
  const [one, two, three] = (await nodes.entryOf(log)).replicas.map(({ node }) => node);
  const free = 'abcd'.split('').find((name) => ![one, two, three].includes(name))!;
  const zones = new Map([
    [one!, '1'],
    [two!, '1'],
    [three!, '2'],
    [free, '3'],
  ]);
  nodes.system.zones = zones;
  await nodes.system.pass(10_000);
  const { replicas } = await nodes.entryOf(log);
  expect(replicas.map(({ node, state }) => `${zones.get(node)} ${state}`).sort()).toEqual(wanted('123'));
  expect(await nodes.valuesOf(log)).toEqual(['first']);
  await nodes.stop();
});

test('never creates a lost replica again, but replaces it under a new id', async () => {
  const nodes = await LogNodes.open('lost');
  const log = await nodes.create('orders');
  const before = await nodes.entryOf(log);
  const lost = before.replicas.find(({ node }) => node === 'a')!;
  await nodes.cutPower('a');
  await deleteDirectory(`/data/logs/${lost.id}`, nodes.disks.get('a')!.files);

  await nodes.start('a');

  const after = await nodes.settled(log, wanted('abc'));
  expect(after.replicas.map(({ id }) => id)).not.toContain(lost.id);
  expect(await nodes.replicasOn('a')).toEqual([after.replicas.find(({ node }) => node === 'a')!.id]);
  expect(nodes.complaints).toEqual([expect.stringContaining('a: the data of a replica is lost')]);
  expect(nodes.problems).toEqual(['a replica-lost']);
  expect(await nodes.valuesOf(log)).toEqual(['first']);
  await nodes.stop();
});

test('never creates a lost replica again if the copy of the catalog is older than the replica', async () => {
  const nodes = await LogNodes.open('old copy');
  const log = await nodes.create('orders');
  const lost = (await nodes.entryOf(log)).replicas.find(({ node }) => node === 'a')!;
  await nodes.cutPower('a');
  await deleteDirectory(`/data/logs/${lost.id}`, nodes.disks.get('a')!.files);

  await nodes.start('a', nodes.withoutDisks());

  await nodes.settled(log, wanted('abc'));
  expect(await nodes.replicasOn('a')).not.toContain(lost.id);
  await nodes.stop();
});

test('never adds a deleted replica again if the new leader has an old copy of the catalog', async () => {
  const nodes = await LogNodes.open('old leader', 'abcd');
  const log = await nodes.create('orders');
  const { member: first } = await nodes.leader(log);
  const names = (await nodes.entryOf(log)).replicas.map(({ node }) => node);
  const [next, drained] = names.filter((name) => name !== nodeOf(first.self));
  await nodes.cutPower(next!);
  await nodes.start(next!, await nodes.withOldCopy());
  nodes.setState(drained!, 'draining');
  const left = 'abcd'.replace(drained!, '');
  const { replicas } = await nodes.settled(log, wanted(left));

  await nodes.system.result(first.transfer(memberOf(replicas.find(({ node }) => node === next)!)));
  await nodes.system.pass(2000);

  const { member } = await nodes.leader(log);
  expect(nodeOf(member.self)).toBe(next);
  expect([...membersOf(member.status.configuration.configuration)].map(nodeOf).sort()).toEqual(left.split(''));
  await nodes.stop();
});

test('replaces all replicas of a node whose disk was replaced', async () => {
  const nodes = await LogNodes.open('new disk');
  const logs = [await nodes.create('one'), await nodes.create('two')];
  await nodes.cutPower('b');
  nodes.replaceDisk('b');
  await nodes.start('b');
  for (const log of logs) {
    await nodes.settled(log, wanted('abc'));
    expect(await nodes.valuesOf(log)).toEqual(['first']);
  }
  expect(await nodes.replicasOn('b')).toHaveLength(2);
  await nodes.stop();
});

test('serves a log with one replica again when the right disk returns', async () => {
  const nodes = await LogNodes.open('wrong disk', 'a');
  const log = await nodes.create('orders', { replicas: 1 });
  await nodes.cutPower('a');
  const disk = nodes.disks.get('a')!;
  nodes.replaceDisk('a');
  await nodes.start('a');
  await nodes.system.pass(3000);
  expect((await nodes.entryOf(log)).replicas).toMatchObject([{ state: 'lost' }]);
  expect(await nodes.replicasOn('a')).toEqual([]);

  await nodes.cutPower('a');
  nodes.replaceDisk('a', disk);
  await nodes.start('a');
  await nodes.settled(log, wanted('a'));
  expect(await nodes.valuesOf(log)).toEqual(['first']);
  await nodes.stop();
});

test('finds a lost replica that was opened with the old catalog of the returned disk', async () => {
  const nodes = await LogNodes.open('wrong disk', 'a');
  const log = await nodes.create('orders', { replicas: 1 });
  const oldCopy = await nodes.withOldCopy();
  await nodes.cutPower('a');
  const disk = nodes.disks.get('a')!;
  nodes.replaceDisk('a');
  await nodes.start('a');
  await nodes.system.pass(3000);
  await nodes.cutPower('a');

  nodes.replaceDisk('a', disk);
  const { store } = nodes.system;
  await nodes.start('a', {
    ...oldCopy,
    async *watch(options) {
      // The copy catches up once the replica is open.
      while (nodes.open(log).length === 0) await sleep(10, nodes.system.clock);
      await oldCopy.range();
      yield* store.watch(options);
    },
  });
  expect((await nodes.entryOf(log)).replicas).toMatchObject([{ state: 'lost' }]);
  await nodes.settled(log, wanted('a'));
  await nodes.stop();
});

test('opens a replica again after a failed sync', async () => {
  const nodes = await LogNodes.open('sync');
  const log = await nodes.create('orders');
  nodes.disks.get('b')!.inject({ method: 'sync', path: /\.log$/, code: 'EIO' });
  await nodes.append(log, 'second');
  await nodes.system.until('it has failed', () => nodes.open(log).length === 2);
  await nodes.system.until('it is open again', () => nodes.open(log).length === 3);
  await nodes.cutPower('a');
  expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);
  await nodes.stop();
});

test('reports a replica for as long as it cannot be opened', async () => {
  const nodes = await LogNodes.open('read-only');
  const log = await nodes.create('orders');
  const [disk, { replicas }] = [nodes.disks.get('b')!, nodes.running.get('b')!];
  disk.isReadOnly = true;
  await nodes.append(log, 'second');
  await nodes.system.pass(120_000);
  expect(nodes.problems.splice(0)).toContain('b replica-failed');
  await nodes.system.pass(60_000);
  expect(new Set(nodes.problems.splice(0))).toEqual(new Set(['b replica-unavailable']));
  expect(replicas.unavailable).toBe(1);

  disk.isReadOnly = false;
  await nodes.system.pass(60_000);
  expect(nodes.open(log)).toHaveLength(3);
  expect(nodes.problems).toEqual([]);
  expect(replicas.unavailable).toBe(0);
  await nodes.stop();
});

test('reports a replica that opens, but fails at each write', async () => {
  const nodes = await LogNodes.open('failing writes');
  const log = await nodes.create('orders');
  const [disk, { replicas }] = [nodes.disks.get('b')!, nodes.running.get('b')!];
  disk.inject({ method: 'write', path: /\.log$/, code: 'EIO', times: 5 });
  await nodes.append(log, 'second');
  await nodes.system.pass(3000);
  for (let check = 0; check < 20; check += 1) {
    await nodes.system.pass(100);
    expect(replicas.unavailable).toBe(1);
  }
  await nodes.system.pass(60_000);
  expect(replicas.unavailable).toBe(0);
  await nodes.stop();
});

test('opens a replica that fails at each write less and less often, and keeps reporting it', async () => {
  const nodes = await LogNodes.open('lasting failure');
  const log = await nodes.create('orders');
  const [disk, { replicas }] = [nodes.disks.get('b')!, nodes.running.get('b')!];
  const failure = disk.inject({ method: 'write', path: /\.log$/, code: 'EIO', times: 1000 });
  await nodes.append(log, 'second');
  for (let check = 0; check < 40; check += 1) {
    await nodes.system.pass(3000);
    expect(replicas.unavailable).toBe(1);
  }
  expect(nodes.problems.filter((each) => each === 'b replica-failed').length).toBeLessThan(12);

  failure.cancel();
  await nodes.system.pass(61_000);
  expect(replicas.unavailable).toBe(0);
  expect(replicas.openReplicaOf(log)?.endOffset).toBe(2);
  await nodes.stop();
});

test('does not report a broken replica of a deleted log', async () => {
  const nodes = await LogNodes.open('deleted and broken');
  const log = await nodes.create('orders');
  nodes.disks.get('b')!.isReadOnly = true;
  await nodes.append(log, 'second');
  await nodes.system.until('it is reported', () => nodes.running.get('b')!.replicas.unavailable === 1);
  await nodes.system.result(nodes.system.catalog.delete('orders'));
  await nodes.system.pass(1000);
  expect(nodes.running.get('b')!.replicas.unavailable).toBe(0);
  await nodes.stop();
});

test('tries to open a broken replica once a second, however many requests ask for it', async () => {
  const nodes = await LogNodes.open('many requests');
  const log = await nodes.create('orders');
  const [disk, { replicas }] = [nodes.disks.get('b')!, nodes.running.get('b')!];
  disk.isReadOnly = true;
  await nodes.append(log, 'second');
  await nodes.system.pass(120_000);
  nodes.complaints.length = 0;
  for (let request = 0; request < 50; request += 1) {
    await expect(nodes.system.result(replicas.replicaOf(log))).rejects.toThrow('read-only');
    await nodes.system.pass(100);
  }
  expect(nodes.complaints.length).toBeLessThanOrEqual(6);

  disk.isReadOnly = false;
  await nodes.system.pass(1000);
  expect(await nodes.system.result(replicas.replicaOf(log))).toBeDefined();
  await nodes.stop();
});

test('founds a group although a founder is down, which joins it later', async () => {
  const nodes = await LogNodes.open('late founder');
  await nodes.cutPower('c');
  const log = await nodes.create('orders');
  await nodes.append(log, 'second');
  await nodes.start('c');
  await nodes.system.until('it has the log', () => nodes.open(log).length === 3);
  await nodes.cutPower('a');
  expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);
  await nodes.stop();
});

test('wakes the readers of a log at its first append, although the replica on their node is not open yet', async () => {
  const nodes = await LogNodes.open('readers');
  const { catalog, store } = nodes.system;
  await nodes.cutPower('a');
  await nodes.start('a', {
    ...store,
    transact: (_transaction, { signal } = {}) =>
      new Promise((_resolve, reject) => signal?.addEventListener('abort', () => reject(signal.reason))),
  });
  const { id } = await nodes.system.result(catalog.create('orders', {}));
  await nodes.system.pass(100);
  nodes.rung.length = 0;
  await nodes.system.result(catalog.activate(id));
  await nodes.system.pass(1000);
  expect(nodes.rung).toContain(`a ${id}`);
  await nodes.stop();
});

test('changes the number of replicas without losing records', async () => {
  const nodes = await LogNodes.open('count', 'abcde');
  const log = await nodes.create('orders', { replicas: 1 });
  nodes.watchDeletions(log);
  for (const replicas of [5, 3, 1, 3] as const) {
    await nodes.system.result(nodes.system.catalog.change('orders', { replicas }));
    await nodes.system.until(`${replicas} replicas`, () => nodes.open(log).length === replicas);
    await nodes.append(log, `${replicas}`);
  }
  expect(await nodes.valuesOf(log)).toEqual(['first', '5', '3', '1', '3']);
  const directories = await Promise.all('abcde'.split('').map((name) => nodes.replicasOn(name)));
  expect(directories.flat()).toHaveLength(3);
  expect(nodes.deletions).toBe(4);
  expect(nodes.complaints).toEqual([]);
  await nodes.stop();
});

test('keeps the data of a deleted log until it is purged', async () => {
  const nodes = await LogNodes.open('delete');
  const { catalog } = nodes.system;
  const log = await nodes.create('orders');
  const other = await nodes.create('other');
  await nodes.system.result(catalog.delete('orders'));
  await nodes.system.pass(5000);
  await nodes.system.result(catalog.undelete(log.id));
  await nodes.append(log, 'second');
  expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);

  await nodes.cutPower('c');
  await nodes.system.result(catalog.delete('orders'));
  await nodes.system.pass(12_000);
  expect(nodes.open(log)).toEqual([]);
  await nodes.start('c');
  await nodes.system.pass(5000);
  for (const name of 'abc') expect(await nodes.replicasOn(name)).toHaveLength(1);
  expect(await nodes.valuesOf(other)).toEqual(['first']);
  expect((await nodes.system.result(nodes.system.store.range({ prefix: `logs/${log.id}` }))).entries).toEqual([]);
  await nodes.stop();
});

test('survives a power cut of all nodes at any disk operation of the creation', async () => {
  let isLate = false;
  for (let operation = 0; !isLate; operation += 3) {
    const nodes = await LogNodes.open(`crash ${operation}`);
    const { catalog } = nodes.system;
    const { id } = await nodes.system.result(catalog.create('orders', {}));
    for (const disk of nodes.disks.values()) {
      const last = disk.operationCount + operation;
      disk.onOperation = ({ number }) => number >= last && disk.cutPower();
    }
    const { log } = await nodes.system.result(catalog.activate(id));
    await nodes.system.pass(1000);
    isLate = nodes.open(log).length === 3;
    for (const name of 'abc') await nodes.cutPower(name, operation % 2 === 0 ? 'lost' : 'mixed');
    for (const name of 'abc') await nodes.start(name);
    await nodes.append(log, `${operation}`);
    const { replicas } = await nodes.settled(log, wanted('abc'));
    expect(replicas.map((replica) => `${replica.node}@${replica.id}`).sort()).toEqual([...log.founders!].sort());
    expect(await nodes.valuesOf(log)).toEqual([`${operation}`]);
    await nodes.stop();
  }
});

test('transfers the leadership of a log again if the first attempt has failed', async () => {
  const nodes = await LogNodes.open('hand over');
  const log = await nodes.create('orders');
  const { member } = await nodes.leader(log);
  const asked: string[] = [];
  nodes.network.onPacket = (packet, _, to) => {
    if (!packet.some(({ message }) => message.kind === 'timeout-now')) return;
    if (asked.push(to) > 1) return;
    nodes.network.disconnect(to);
    nodes.system.clock.after(200, () => nodes.network.reconnect(to));
  };

  await nodes.system.result(nodes.running.get(nodeOf(member.self))!.replicas.handOver());

  expect(asked.length).toBeGreaterThan(1);
  expect(member.isLeader).toBe(false);
  // Clients that still ask this node learn the new leader from it.
  expect(member.leader).not.toBeNull();
  await nodes.stop();
});

test.each(['gone', 'wiped'])('keeps drained replicas if the nodes of their successors are %s', async (fate) => {
  const nodes = await LogNodes.open(`successors ${fate}`);
  const log = await nodes.create('orders');
  const before = await nodes.settled(log, wanted('abc'));
  const stateOn = async (name: string) => (await nodes.entryOf(log)).replicas.find(({ node }) => node === name)?.state;
  // The successors are created, but cannot learn the log.
  for (const name of 'de') {
    nodes.network.disconnect(name);
    await nodes.start(name);
  }
  for (const name of 'ab') nodes.setState(name, 'draining');
  await nodes.system.pass(2000);
  expect([await stateOn('a'), await stateOn('b')]).toEqual(['leaving', 'leaving']);

  for (const name of 'de') {
    await nodes.cutPower(name);
    if (fate === 'wiped') {
      nodes.replaceDisk(name);
      await nodes.start(name);
    }
    nodes.setState(name, fate === 'gone' ? 'gone' : 'full');
  }
  await nodes.system.pass(5000);
  const { replicas } = await nodes.entryOf(log);
  expect(replicas.filter(({ state }) => state !== 'left')).toEqual(before.replicas);
  expect((await nodes.leader(log)).member.status.configuration.configuration.voters).toHaveLength(3);
  await nodes.stop();
});

test.each(['is created', 'is not created yet'])(
  'gives up a successor that %s when the right disk returns',
  async (fate) => {
    // Ids decide the order in which a node looks at its replicas.
    for (const seed of '1234') {
      const nodes = await LogNodes.open(`two on a node ${seed}`);
      const log = await nodes.create('orders', { replicas: 5 });
      const before = await nodes.settled(log, wanted('abc'));
      // Without a quorum, the lost replica cannot leave.
      await nodes.cutPower('b');
      await nodes.cutPower('c');
      const disk = nodes.disks.get('c')!;
      const wrong = nodes.replaceDisk('c');
      await nodes.start('c');
      wrong.isReadOnly = fate !== 'is created';
      await nodes.system.pass(3000);
      const onC = (await nodes.entryOf(log)).replicas.filter(({ node }) => node === 'c');
      expect(onC.map(({ state }) => state).sort()).toEqual(['lost', 'wanted']);

      await nodes.cutPower('c');
      nodes.replaceDisk('c', disk);
      await nodes.start('c');
      expect((await nodes.settled(log, wanted('abc'))).replicas).toEqual(before.replicas);
      expect(await nodes.valuesOf(log)).toEqual(['first']);
      await nodes.stop();
    }
  },
);
