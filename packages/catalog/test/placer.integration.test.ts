import { LastUses } from '@commitlog/cluster';
import { nodeOf } from '@commitlog/raft';
import { expect, test, vi } from 'vitest';
import { NodeStates } from '../src/placement/node-states.js';
import type { Nodes } from '../src/placement/placement.js';
import { Placer } from '../src/placer.js';
import { prefixes } from '../src/records/catalog-records.js';
import type { CatalogEntry } from '../src/records/catalog-types.js';
import { ReplicaRegister } from '../src/records/replica-register.js';
import { TestSystem } from './logs/test-system.js';

const keepDeletedMs = 10_000;
const logger = { debug() {}, info() {}, warn() {}, error() {} } as never;

function placerOf(system: TestSystem, isLeader = () => true): Placer {
  const { store, catalog, clock, random } = system;
  return new Placer(
    { everyMs: 1000, keepDeletedMs, balanceAfterMs: 10_000 },
    {
      ...{ store, catalog, clock, logger, isLeader, uses: new LastUses({ clock }) },
      ...{ random: random.fork('placer'), nodes: () => system.nodes },
    },
  );
}

/** The replicas of a log as `node state`, sorted. */
async function replicasOf(system: TestSystem, name: string): Promise<string[]> {
  const entry = await system.result(system.catalog.find(name, { isCurrent: true }));
  return entry!.replicas.map(({ node, state }) => `${node} ${state}`).sort();
}

async function active(system: TestSystem, name: string): Promise<CatalogEntry> {
  const { id } = await system.result(system.catalog.create(name, {}));
  return await system.result(system.catalog.activate(id));
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await Promise.resolve();
}

test('gives an undeleted log its whole time to live', async () => {
  const system = await TestSystem.open('undeleted');
  const { catalog } = system;
  const { id } = await system.result(catalog.create('chat', {}, { ttlSeconds: 5 }));
  placerOf(system).start();
  await system.pass(3000);
  await system.result(catalog.delete('chat'));
  await system.pass(6000);
  await system.result(catalog.undelete(id));
  await system.pass(4000);
  expect(await system.result(catalog.find('chat', { isCurrent: true }))).toBeDefined();
  await system.pass(4000);
  expect(await system.result(catalog.find('chat', { isCurrent: true }))).toBeUndefined();
});

test('replaces the replicas of a node that is gone, once', async () => {
  const system = await TestSystem.open('gone');
  await active(system, 'orders');
  const [one, other] = [placerOf(system), placerOf(system)];
  one.start();
  other.start();
  system.nodes = new Map([...system.nodes, ['c', 'gone'], ['d', 'up'], ['e', 'up']]);
  await system.pass(5000);
  const replicas = await replicasOf(system, 'orders');
  expect(replicas).toHaveLength(4);
  expect(replicas).toEqual(expect.arrayContaining(['a wanted', 'b wanted', 'c leaving']));
  one.stop();
  other.stop();
});

test.each([
  { name: 'replaces them after the grace period if it is down', isUp: false, expected: ['c leaving', 'd wanted'] },
  { name: 'keeps them if it is up, because this node may be behind', isUp: true, expected: ['c wanted'] },
])('a node with replicas is no member: $name', async ({ isUp, expected }) => {
  const system = await TestSystem.open('no member');
  await active(system, 'orders');
  const { store, catalog, clock, random } = system;
  const none = (): ReadonlySet<string> => new Set();
  const states = new NodeStates(
    { graceMs: 5000 },
    {
      members: () => ['a', 'b', 'd'],
      removed: none,
      draining: none,
      liveness: { isAlive: (node) => node !== 'c' || isUp },
      clock,
      random,
    },
  );
  const placer = new Placer(
    { everyMs: 1000, keepDeletedMs, balanceAfterMs: 60_000 },
    {
      ...{ store, catalog, clock, logger, random, isLeader: () => true, uses: new LastUses({ clock }) },
      ...{ nodes: () => states.current(), goneAmong: (absent) => states.goneAmong(absent) },
    },
  );
  placer.start();
  await system.pass(4000);
  expect(await replicasOf(system, 'orders')).toEqual(['a wanted', 'b wanted', 'c wanted']);
  await system.pass(6000);
  expect(await replicasOf(system, 'orders')).toEqual(['a wanted', 'b wanted', ...expected]);
  placer.stop();
});

test.each([
  { isCreated: false, expected: ['a left', 'b wanted'], founder: 'b' },
  { isCreated: true, expected: ['a leaving', 'b wanted'], founder: 'a' },
])('chooses other founders unless the first one was created: $isCreated', async ({ isCreated, expected, founder }) => {
  const system = await TestSystem.open('founders');
  const { catalog, store } = system;
  system.nodes = new Map([['a', 'up']]);
  const { id } = await system.result(catalog.create('orders', { replicas: 1 }));
  const { replicas } = await system.result(catalog.activate(id));
  const register = new ReplicaRegister({ store });
  if (isCreated) await system.result(register.setCreated(replicas[0]!, 'disk'));
  const placer = placerOf(system);
  placer.start();
  system.nodes = new Map([
    ['a', 'gone'],
    ['b', 'up'],
  ]);
  await system.pass(5000);
  expect(await replicasOf(system, 'orders')).toEqual(expected);
  const entry = await system.result(catalog.find('orders', { isCurrent: true }));
  expect(entry?.log.founders?.map(nodeOf)).toEqual([founder]);
  // The first founder returns too late.
  const late = await system.result(register.setCreated(replicas[0]!, 'disk'));
  expect(late?.disk).toBe(isCreated ? 'disk' : undefined);
  placer.stop();
});

test('chooses as many other founders as wanted, even if nodes receive copies', async () => {
  const system = await TestSystem.open('busy founders');
  const activeOn = async (name: string, nodes: readonly string[]): Promise<void> => {
    system.nodes = new Map(nodes.map((node) => [node, 'up'] as const));
    await active(system, name);
  };
  // Their replicas on "a" move to "c" and "e", which then receive two each.
  for (const name of ['one', 'two']) await activeOn(name, ['a', 'd', 'e']);
  for (const name of ['three', 'four']) await activeOn(name, ['a', 'c', 'd']);
  const afterFailures: Nodes = new Map([
    ['a', 'gone'],
    ['b', 'gone'],
    ['c', 'up'],
    ['d', 'up'],
    ['e', 'up'],
  ]);
  system.nodes = afterFailures;
  const first = placerOf(system);
  first.start();
  await system.pass(5000);
  first.stop();
  await activeOn('orders', ['a', 'b', 'c']);
  system.nodes = afterFailures;
  const placer = placerOf(system);
  placer.start();
  await system.pass(5000);
  const entry = await system.result(system.catalog.find('orders', { isCurrent: true }));
  expect(entry?.log.founders?.map(nodeOf).sort()).toEqual(['c', 'd', 'e']);
  placer.stop();
});

test('gives a node two replicas at a time', async () => {
  const system = await TestSystem.open('drained');
  const { catalog, store } = system;
  const names = ['one', 'two', 'three', 'four', 'five'];
  for (const name of names) await active(system, name);
  const placer = placerOf(system);
  placer.start();
  system.nodes = new Map([...system.nodes, ['c', 'draining'], ['d', 'up']]);
  const register = new ReplicaRegister({ store });
  const begun: number[] = [];
  for (let round = 0; round < 3; round += 1) {
    await system.pass(5000);
    const entries = await system.result(Promise.all(names.map((name) => catalog.find(name, { isCurrent: true }))));
    const added = entries.flatMap((entry) => entry!.replicas.filter(({ node }) => node === 'd'));
    begun.push(added.length);
    for (const replica of added) await system.result(register.setJoined(replica));
  }
  expect(begun).toEqual([2, 4, 5]);
  placer.stop();
});

test('changes nothing on a node that does not lead the system group', async () => {
  const system = await TestSystem.open('follower');
  await active(system, 'orders');
  const placer = placerOf(system, () => false);
  placer.start();
  system.nodes = new Map([...system.nodes, ['c', 'removed'], ['d', 'up']]);
  await system.pass(5000);
  expect(await replicasOf(system, 'orders')).toEqual(['a wanted', 'b wanted', 'c wanted']);
  placer.stop();
});

test('purges a deleted log after a while, and forgets it when its nodes have deleted the data', async () => {
  const system = await TestSystem.open('purge');
  const { catalog, store } = system;
  const { replicas } = await active(system, 'orders');
  await system.result(catalog.create('empty', {}));
  const { id } = await system.result(catalog.delete('orders'));
  await system.result(catalog.delete('empty'));
  const placer = placerOf(system);
  await system.result(placer.check());
  await system.pass(1000);
  system.clock.advance(keepDeletedMs - 5000);
  await system.result(placer.check());
  expect((await system.result(catalog.list({ isDeleted: true }))).logs).toHaveLength(2);

  system.clock.advance(5000);
  await system.result(placer.check());
  expect((await system.result(catalog.list({ isDeleted: true }))).logs).toHaveLength(0);
  await expect(system.result(catalog.undelete(id))).rejects.toMatchObject({ code: 'not-found' });

  const register = new ReplicaRegister({ store });
  for (const replica of replicas) {
    expect(await system.result(register.current(replica))).toMatchObject({ state: 'left' });
    await system.result(register.forget(replica));
  }
  await system.pass(100);
  await system.result(placer.check());
  for (const prefix of Object.values(prefixes)) {
    expect((await system.result(store.range({ prefix }))).entries).toEqual([]);
  }
  placer.stop();
});

test('either undeletes a log as a whole or deletes its data', async () => {
  const outcomes = new Set<string>();
  for (let seed = 0; seed < 12; seed += 1) {
    const system = await TestSystem.open(`undelete ${seed}`);
    const { catalog } = system;
    await active(system, 'orders');
    const { id } = await system.result(catalog.delete('orders'));
    const placer = placerOf(system);
    await system.result(placer.check());
    await system.pass(100);
    system.clock.advance(keepDeletedMs);
    const undeleted = async () => {
      await turns(8 * seed);
      return await catalog.undelete(id).then(
        () => 'undeleted',
        (error: { code: string }) => error.code,
      );
    };
    const purged = async () => {
      await turns(60);
      await placer.check();
    };
    const [outcome] = await system.result(Promise.all([undeleted(), purged()]));
    outcomes.add(outcome);
    const found = await system.result(system.store.range({ prefix: `${prefixes.replicas}${id}/` }));
    const states = found.entries.map(({ value }) => (JSON.parse(`${Buffer.from(value)}`) as { state: string }).state);
    expect(states).toEqual(Array(3).fill(outcome === 'undeleted' ? 'wanted' : 'left'));
    placer.stop();
  }
  expect([...outcomes].sort()).toEqual(['not-found', 'undeleted']);
});

test('counts the logs that lack replicas, and copies those in use first', async () => {
  const system = await TestSystem.open('in use');
  const { store, catalog, clock, random, nodes } = system;
  system.nodes = new Map([['a', 'up']]);
  const logs = [];
  for (const name of 'stuvwxyz') logs.push((await active(system, name)).log);
  // The placer reads the logs in the order of their ids.
  const inUse = logs.toSorted((one, other) => (one.id < other.id ? -1 : 1)).slice(-2);
  const uses = new LastUses({ clock });
  const placer = new Placer(
    { everyMs: 1000, keepDeletedMs, balanceAfterMs: 10_000 },
    { store, catalog, clock, random, logger, uses, isLeader: () => true, nodes: () => system.nodes },
  );
  placer.start();
  await system.pass(2000);
  expect(placer.underReplicated).toBe(0);

  uses.add(inUse.map(({ id }) => id));
  system.nodes = nodes;
  await system.pass(2000);

  expect(placer.underReplicated).toBe(8);
  for (const log of logs) expect(await replicasOf(system, log.name)).toHaveLength(inUse.includes(log) ? 3 : 1);
  placer.stop();
});

test('looks at a log that expires later only once a minute, and deletes it in time', async () => {
  const system = await TestSystem.open('later');
  const find = () => system.result(system.catalog.find('chat', { isCurrent: true }));
  await system.result(system.catalog.create('chat', {}, { ttlSeconds: 100 }));
  placerOf(system).start();
  await system.pass(3000);
  const idleMs = vi.spyOn(LastUses.prototype, 'idleMs');
  await system.pass(50_000);
  expect(idleMs).not.toHaveBeenCalled();
  idleMs.mockRestore();

  await system.pass(55_000);
  expect(await find()).toBeDefined();
  await system.pass(6000);
  expect(await find()).toBeUndefined();
});

test('counts the small logs of a carrier with too few voters, except deleted ones', async () => {
  const system = await TestSystem.open('small');
  const { nodes } = system;
  system.smallBytesMax = 1000;
  system.nodes = new Map([['a', 'up']]);
  for (const name of 'xyz') await active(system, name);
  const placer = placerOf(system);
  placer.start();
  await system.pass(2000);
  expect(placer.underReplicated).toBe(0);

  system.nodes = nodes;
  await system.result(system.catalog.delete('z'));
  await system.pass(2000);

  expect(placer.underReplicated).toBe(2);
});
