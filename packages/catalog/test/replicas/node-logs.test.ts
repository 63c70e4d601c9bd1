import { featuresOf, peerProtocol } from '@commitlog/api/peer';
import { LastUses } from '@commitlog/cluster';
import { encodeClusterState } from '@commitlog/cluster/test/internals.js';
import { SimulatedDisk } from '@commitlog/simulation';
import { expect, it, onTestFinished } from 'vitest';
import { NodeLogs, type NodeLogsComponents, type NodeLogsInit } from '../../src/replicas/node-logs.js';
import { TestSystem } from '../logs/test-system.js';

function memberOf(voters: readonly string[]) {
  const configuration = { voters, outgoing: [], learners: [] };
  return { self: 'a@new', leader: 'b@1', status: { configuration: { configuration } } };
}

/**
 * Node a leads the catalog. In its copy of `default`, node c is removed.
 *
 * @param voters those of that copy
 */
function logsOf({ store, clock, random, smallBytesMax }: TestSystem, voters: readonly string[]): NodeLogs {
  const metadata = encodeClusterState({ clusterId: 'x', targetVoters: 3, removed: new Set('c'), protocol: 1 });
  const opened = { member: memberOf(['a@old', 'b@1', 'c@1']) };
  const logs = new NodeLogs(
    { node: 'a', disk: 'old', dir: '/data/logs', graceMs: 60_000, smallBytesMax } as NodeLogsInit,
    {
      ...{ clock, random, files: new SimulatedDisk().files, features: featuresOf(() => peerProtocol.max) },
      ...{ liveness: { isAlive: () => true }, isFull: () => false, announceDisk() {} },
      log: { metadata, member: memberOf(voters), confirm: () => new Promise(() => {}) },
      system: { store, opened, isLeader: true, uses: new LastUses({ clock }) },
      logger: { debug() {}, info() {}, warn() {}, error() {} },
    } as unknown as NodeLogsComponents,
  );
  // Only the catalog matters here.
  logs.replicas.start = () => {};
  onTestFinished(() => logs.close());
  return logs;
}

it.each([
  ['ignores an undone removal while it copies `default`', 'a@old', 3],
  ['respects a removal at once when it has copied `default`', 'a@new', 1],
])('%s', async (_, member, founders) => {
  const system = await TestSystem.open('founders');
  const { catalog } = logsOf(system, [member, 'b@1']);
  const { id } = await system.result(catalog.create('orders', { replicas: 3 }));
  expect((await system.result(catalog.activate(id))).replicas).toHaveLength(founders);
});

it('does not count empty replicas as voters while it copies `default`', async () => {
  const system = await TestSystem.open('joining');
  system.nodes = new Map([['b', 'up']]);
  const { id } = await system.result(system.catalog.create('orders', { replicas: 3 }));
  await system.result(system.catalog.activate(id));
  const logs = logsOf(system, ['a@old', 'b@1']);
  logs.start();
  await system.pass(3000);
  expect((await system.result(system.catalog.find('orders')))!.replicas).toHaveLength(3);
  expect(await system.result(logs.health())).toMatchObject({ underReplicated: 1 });
});

it.each(['own group', 'carrier', 'restore'])('founds a group in zones that were just stored: %s', async (kind) => {
  const system = await TestSystem.open('new zones');
  system.smallBytesMax = kind === 'carrier' ? 1000 : 0;
  const zones: Record<string, string> = { a: '1', b: '1', d: '2', e: '2', f: '3', g: '3' };
  const { catalog, nodeRecords } = logsOf(system, ['a@new', 'b@1', 'd@1', 'e@1', 'f@1', 'g@1']);
  for (const [node, zone] of Object.entries(zones)) {
    await system.result(nodeRecords.setZone(node, zone, new AbortController().signal));
  }
  const settings = { replicas: 3, retention: {} } as const;
  const logs = [{ settings, firstOffset: 0, endOffset: 9, lastAppendTimeMs: 0, isClosed: false }];
  const found = async (name: string) =>
    kind === 'restore'
      ? await catalog.findById((await catalog.restores.begin({ name, source: 'one', logs })).id)
      : await catalog.activate((await catalog.create(name, {})).id);

  for (let at = 0; at < 10; at += 1) {
    const { replicas, carrier } = (await system.result(found(`log-${at}`)))!;
    expect(carrier !== undefined).toBe(kind === 'carrier');
    expect(replicas.map(({ node }) => zones[node]!).sort()).toEqual(['1', '2', '3']);
  }
});

it('warns while one of three zones has the majority of a group', async () => {
  const system = await TestSystem.open('zones');
  system.smallBytesMax = 1000;
  const settings = { small: {}, orders: { replicas: 5 }, deleted: { replicas: 5 }, single: { replicas: 1 } } as const;
  for (const [name, own] of Object.entries(settings)) {
    const { id } = await system.result(system.catalog.create(name, own));
    await system.result(system.catalog.activate(id));
  }
  await system.result(system.catalog.delete('deleted'));
  const logs = logsOf(system, ['b@1', 'c@1', 'd@1', 'e@1', 'f@1']);
  logs.start();
  const alarmsWith = async (zones: Readonly<Record<string, string>>): Promise<unknown> => {
    for (const [node, zone] of Object.entries(zones)) {
      await system.result(logs.nodeRecords.setZone(node, zone, new AbortController().signal));
    }
    await system.pass(3000);
    return logs.zoneAlarms;
  };

  expect(await alarmsWith({})).toEqual([]);
  expect(await alarmsWith({ b: '1', c: '1', d: '1', e: '2' })).toEqual([]);
  const message = expect.stringMatching(/zone "1" .* of the system group, "default", "orders" and 1 more log,/);
  expect(await alarmsWith({ f: '3' })).toEqual([{ kind: 'zone-majority', message, isWarning: true }]);
  expect(await alarmsWith({ c: '2' })).toEqual([]);
});
