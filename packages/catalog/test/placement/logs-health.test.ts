import { inspectionV1 } from '@commitlog/api/peer';
import { expect, it } from 'vitest';
import { checkedHealthOf } from '../../src/placement/checked-health.js';
import { drainProgress } from '../../src/placement/drain-progress.js';
import { healthOf, onlyCopiesOn } from '../../src/placement/logs-health.js';
import type { Nodes } from '../../src/placement/placement.js';
import type { CatalogEntry, CatalogReplica } from '../../src/records/catalog-types.js';

const nodes: Nodes = new Map([
  ['a', 'up'],
  ['b', 'draining'],
  ['c', 'up'],
  ['d', 'down'],
  ['e', 'gone'],
]);

/** A log whose replicas are on the nodes that its name lists. */
function log(name: string, more: Partial<CatalogReplica> = {}): CatalogEntry {
  const settings = { replicas: 3, retention: {} } as const;
  return {
    log: { id: name, name, group: name, settings, state: 'active', createdMs: 0 },
    replicas: name.split('').map((node) => ({ log: name, id: node, node, state: 'wanted', disk: 'x', ...more })),
  };
}

async function* entries(...logs: readonly CatalogEntry[]): AsyncGenerator<CatalogEntry> {
  yield* logs;
}

it('names the logs that cannot take appends, and then those that one more failure stops', async () => {
  const health = await healthOf(entries(log('abd'), log('abc'), log('ade'), log('abcde'), log('a'), log('d')), nodes);
  expect(health).toEqual({
    logs: 6,
    stopped: 2,
    fragile: 2,
    underReplicated: 2,
    atRisk: 5,
    examples: ['ade', 'd', 'abd', 'abcde', 'a'],
    nodes: Object.entries({ a: 5, b: 3, d: 4, c: 2, e: 2 }).map(([nodeId, replicas]) => ({ nodeId, replicas })),
  });
});

it.each([
  { on: 'a', replicas: 3, members: 'up up', expected: 0 },
  { on: 'a', replicas: 3, members: 'up up gone', expected: 1 },
  { on: 'a', replicas: 3, members: 'up up removed', expected: 0 },
  { on: 'a', replicas: 1, members: 'up up up', expected: 0 },
  { on: 'abc', replicas: 5, members: 'up up up up', expected: 0 },
  { on: 'abc', replicas: 5, members: 'up up up up down', expected: 1 },
  { on: 'abc', replicas: 3, members: 'up up removed up', expected: 1 },
] as const)(
  'counts $expected under-replicated: $on of $replicas, nodes $members',
  async ({ on, replicas, members, expected }) => {
    const entry = log(on);
    const known = new Map(members.split(' ').map((state, at) => ['abcde'[at], state])) as Nodes;
    const changed = { ...entry, log: { ...entry.log, settings: { replicas, retention: {} } } };
    expect(await healthOf(entries(changed), known)).toMatchObject({ underReplicated: expected, atRisk: expected });
  },
);

it('counts a small log that is about to move to too few founders', async () => {
  const { log: small, replicas } = log('abc');
  const moving = { log: { ...small, carrier: 'c', founders: ['a@1' as const] }, replicas };
  expect(await healthOf(entries(moving), nodes)).toMatchObject({ underReplicated: 1 });
});

it('counts a replica that leaves until another one has taken its place', async () => {
  const { log: moving, replicas } = log('abcc');
  const [a, b, old, added] = replicas as [CatalogReplica, CatalogReplica, CatalogReplica, CatalogReplica];
  const health = async (state: 'leaving' | 'left', isJoining: boolean) =>
    await healthOf(entries({ log: moving, replicas: [a, b, { ...old, state }, { ...added, isJoining }] }), nodes);
  expect(await health('leaving', true)).toMatchObject({ logs: 1, stopped: 0, fragile: 0 });
  expect(await health('left', true)).toMatchObject({ fragile: 1 });
  expect(await health('left', false)).toMatchObject({ fragile: 0 });
  const single = {
    log: moving,
    replicas: [
      { ...old, state: 'leaving' as const },
      { ...added, isJoining: true },
    ],
  };
  expect(await healthOf(entries(single), nodes)).toMatchObject({ stopped: 0, fragile: 0 });
});

it('says which logs cannot leave a drained node: no other node is free, or they have no quorum', async () => {
  const settings = { replicas: 3, retention: {} } as const;
  const founded = (name: string): CatalogEntry => {
    const { log: created, replicas } = log(name);
    return { log: { ...created, settings, founders: ['a@a'] }, replicas };
  };
  const known: Nodes = new Map([...'abc'.split('').map((node) => [node, 'up'] as const), ['d', 'down'], ['e', 'down']]);
  expect(await drainProgress('a', entries(founded('abc'), founded('ade'), founded('bcd')), known)).toEqual({
    logsLeft: 2,
    logsStuck: 2,
    onlyCopies: 0,
  });
  const free: Nodes = new Map(known).set('f', 'up');
  expect(await drainProgress('a', entries(founded('abc'), founded('ade')), free)).toEqual({
    logsLeft: 2,
    logsStuck: 1,
    onlyCopies: 0,
  });
});

it('names the logs whose records only one node has', async () => {
  const { log: moved, replicas } = log('ab');
  const left = { log: moved, replicas: replicas.map((one) => (one.node === 'b' ? { ...one, state: 'left' } : one)) };
  const joining = { log: moved, replicas: replicas.map((one) => ({ ...one, isJoining: one.node === 'b' })) };
  const listed = entries(log('a'), log('b'), log('abc'), left as CatalogEntry, joining);
  expect(await onlyCopiesOn('a', listed)).toEqual(['a', 'ab', 'ab']);
});

it.each([{}, { state: 'deleted' }, { isCarrier: true }] as const)(
  'counts the only copy in a drain: %j',
  async (more) => {
    const single = log('a');
    const listed = entries({ ...single, log: { ...single.log, ...more } }, log('abc'), log('c'));
    expect(await drainProgress('a', listed, nodes)).toMatchObject({ onlyCopies: 1 });
  },
);

it.each([
  ['abe', 1],
  ['abc', 0],
])('counts a leaving replica as stuck if the others have no quorum: %s', async (name, logsStuck) => {
  const entry = log(name);
  const replicas = entry.replicas.map((one) => (one.node === 'b' ? { ...one, state: 'leaving' as const } : one));
  expect(await drainProgress('b', entries({ ...entry, replicas }), nodes)).toMatchObject({ logsLeft: 1, logsStuck });
});

it.each([
  { when: 'all are in sync', reported: [], expected: { atRisk: 0 } },
  { when: 'one is behind', reported: ['c'], expected: { fragile: 1 } },
  { when: 'two are behind', reported: ['b', 'c'], expected: { stopped: 1 } },
  { when: 'no leader reports', expected: { unconfirmed: 1, examples: ['abc'] } },
])('judges the replicas of a log by its new leader: $when', async ({ reported, expected }) => {
  const groups = new Map(['default', 'system'].map((group) => [group, inspectionV1.LedGroup.fromPartial({})]));
  const waitFor = async (awaited: ReadonlySet<string>): Promise<void> => {
    if (reported && awaited.has('abc')) groups.set('abc', inspectionV1.LedGroup.fromPartial({ outOfSync: reported }));
  };
  const sync = { outOfSync: [], of: (group: string) => groups.get(group), waitFor };
  const health = await checkedHealthOf({ entries: () => entries(log('abc')) }, nodes, sync);
  expect(health).toMatchObject({ logs: 1, unconfirmed: 0, ...expected });
});
