import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { ReadReplicas } from '../src/read-replicas.js';

const zones = new Map(Object.entries({ n1: 'a', n2: 'b', n3: 'c', n4: 'b', n5: 'd' }));
const replicas = ['n1', 'n2', 'n3'];

/** A connection to `self`. The log is on n1 to n3, and `nN` is the broker N. */
function connectionTo(self: string, { inSync = replicas, down = [] as string[], plain = '', leader = 'n1' } = {}) {
  const clock = new SimulatedClock();
  const idOf = (node: string) => (node === plain ? undefined : Number(node[1]));
  const up = [...zones.keys()].filter((node) => node !== plain && !down.includes(node));
  const client = {
    session: { locate: async () => [{ nodes: replicas, leader: leader || undefined, term: 1, group: 'g' }] },
    brokers: { idOf, all: () => new Map(up.map((node) => [node, { nodeId: idOf(node) }])) },
  };
  const node = {
    ...{ zones, removed: new Set(), view: { nodes: () => [...zones.keys()] }, followers: { unreachable: [] } },
    inSync: { recent: async () => ({ of: () => ({ inSync }) }) },
    liveness: { isMissing: (each: string) => down.includes(each) },
  };
  const replicaIds = { of: async () => new Map([[plain, 9]]) };
  const zoneReaders = { isLeaving: false };
  const readReplicas = new ReadReplicas(client as never, { self, clock, node, replicaIds, zoneReaders } as never);
  return {
    clock,
    zoneReaders,
    wanted: async (zone: string) =>
      readReplicas.isZone(zone) ? (await readReplicas.forWanted(['t/0'], zone)).get('t/0') : undefined,
    failed: async () => (await readReplicas.forFailed(['t/0'])).get('t/0'),
  };
}

it.each([
  { name: 'goes to the replica in its zone', self: 'n1', zone: 'b', to: 2 },
  { name: 'stays with that replica', self: 'n2', zone: 'b' },
  { name: 'stays with a leader in its zone', self: 'n1', zone: 'a' },
  { name: 'leaves a node of its zone without a replica', self: 'n4', zone: 'b', to: 2 },
  { name: 'stays with the leader if its zone has no replica', self: 'n1', zone: 'd' },
  { name: 'stays anywhere if no node has its zone', self: 'n4', zone: 'x' },
  { name: 'is not sent to a replica that is behind', self: 'n1', zone: 'b', inSync: ['n1', 'n3'] },
  { name: 'is not sent to a node that is down', self: 'n1', zone: 'b', down: ['n2'] },
  { name: 'is not sent to a node without a listener', self: 'n1', zone: 'b', plain: 'n2' },
  { name: 'leaves a replica that is behind', self: 'n2', zone: 'b', inSync: ['n1', 'n3'], leader: 'n3', to: 3 },
])('a consumer $name', async ({ self, zone, to, ...cluster }) => {
  expect(await connectionTo(self, cluster).wanted(zone)).toBe(to);
});

it.each([
  { name: 'goes to the leader', self: 'n2', leader: 'n3', to: 3 },
  { name: 'goes to a replica that is up', self: 'n2', leader: '', down: ['n1'], to: 3 },
  { name: 'leaves a node that is cut off', self: 'n2', leader: '', down: ['n1', 'n3'], to: 1 },
  { name: 'gets the error of the leader', self: 'n1' },
])('after a failed read, a consumer $name', async ({ self, to, ...cluster }) => {
  const { wanted, failed } = connectionTo(self, cluster);
  await wanted('b');
  expect(await failed()).toBe(to);
});

it.each([
  { name: 'goes to the leader', self: 'n2', to: 1 },
  { name: 'goes to another replica if that node leads', self: 'n2', leader: 'n2', inSync: ['n2', 'n3'], to: 3 },
  { name: 'stays with the only replica that is in sync', self: 'n2', leader: 'n2', inSync: ['n2'] },
])('when its node stops, a consumer $name', async ({ self, to, ...cluster }) => {
  const { wanted, zoneReaders } = connectionTo(self, cluster);
  await wanted('b');
  zoneReaders.isLeaving = true;
  expect(await wanted('b')).toBe(to);
});

it('serves a consumer that comes back, and sends it to its zone again later', async () => {
  const { clock, wanted } = connectionTo('n1');
  expect([await wanted('b'), await wanted('b')]).toEqual([2, undefined]);
  clock.advance(5000);
  expect(await wanted('b')).toBe(2);
});
