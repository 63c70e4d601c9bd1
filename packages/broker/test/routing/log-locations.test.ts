import { ApiError, anonymous, type CallContext } from '@commitlog/api';
import { TestSystem } from '@commitlog/catalog/test/logs/test-system.js';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { memberId } from '@commitlog/raft';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { locateLogs } from '../../src/routing/log-locations.js';

const context: CallContext = {
  ...{ method: '', principal: anonymous, peer: '', deadlineMs: 0, timesForwarded: 0 },
  signal: new AbortController().signal,
  mayUse: (log) => log !== 'secret',
};

/** A node with an open replica of the logs in `leaders`: for each, the leader and its term. */
function given(leaders: Readonly<Record<string, readonly [string, number]>> = {}) {
  const catalog = new MemoryCatalog(['n1', 'n2', 'n3']);
  const clock = new SimulatedClock();
  const openReplicaOf = ({ id }: { readonly id: string }) => {
    const [leader, term] = leaders[id] ?? [];
    return leader && { member: { appliedIndex: 1, leader: memberId(leader, 'disk'), status: { term } } };
  };
  const logs = { catalog, replicas: { openReplicaOf }, hasCatalogLeader: true };
  const router = {
    wouldCreate: () => false,
    appendError: (error: unknown) => error,
    createSchedule: async () => undefined,
  };
  const locate = (names: string[], options: { isForAppend: boolean }) =>
    locateLogs(names, context, options, { logs: logs as never, router, clock });
  return { catalog, clock, logs, locate };
}

const codesOf = (found: readonly object[]) => found.map((each) => (each instanceof ApiError ? each.code : each));
const nodes = ['n1', 'n2', 'n3'];

it('finds the leaders of logs, and guesses those of logs that this node does not store', async () => {
  const { catalog, locate } = given({ id0: ['n2', 3] });
  for (const name of ['here', 'elsewhere']) await catalog.activate((await catalog.create(name, {})).id);
  await catalog.create('empty', {});
  const names = ['here', 'elsewhere', 'empty', 'missing', 'secret', 'a//b'];
  const found = await locate(names, { isForAppend: false });
  expect(codesOf(found)).toEqual([
    { nodes, group: 'id0', leader: 'n2', term: 3 },
    { nodes, group: 'id1', leader: 'n1', term: 0 },
    { nodes: [], leader: undefined, term: 0 },
    ...['LOG_NOT_FOUND', 'PERMISSION_DENIED', 'INVALID_LOG_NAME'],
  ]);
});

it('takes an empty name for the log default', async () => {
  const { catalog, locate } = given();
  await catalog.activate((await catalog.create('default', {})).id);
  expect(await locate([''], { isForAppend: false })).toMatchObject([{ nodes }]);
});

it('locates all partitions for a user of one, and audits only the other denials', async () => {
  const system = await TestSystem.open('siblings');
  for (const name of ['orders', 'bills']) await system.result(system.catalog.partitioned.open(name, { count: 3 }));
  await system.result(system.catalog.create('plain/0', { replicas: 1 }));
  await system.result(system.catalog.create('plain/1', { replicas: 1 }));
  const denials: string[] = [];
  const mayUse = (log: string, actions: readonly string[] = [], isAudited = false) => {
    const isAllowed = ['orders/1', 'plain/1'].includes(log) && actions.includes('produce');
    if (!isAllowed && isAudited) denials.push(`${actions} ${log}`);
    return isAllowed;
  };
  const logs = { catalog: system.catalog, replicas: { openReplicaOf: () => undefined } };
  const router = {
    wouldCreate: () => false,
    appendError: (error: unknown) => error,
    createSchedule: async () => undefined,
  };
  const components = { logs: logs as never, router, clock: new SimulatedClock() };
  const locate = async (names: string[], isForAppend: boolean) =>
    codesOf(await system.result(locateLogs(names, { ...context, mayUse }, { isForAppend }, components)));

  expect(await locate(['orders/0', 'orders/2'], false)).toMatchObject([{ term: 0 }, { term: 0 }]);
  expect(denials).toEqual([]);

  expect(await locate(['orders/3', 'bills/0', 'plain/0'], false)).toEqual(Array(3).fill('PERMISSION_DENIED'));
  expect(await locate(['orders/0'], true)).toEqual(['PERMISSION_DENIED']);
  expect(denials.sort()).toEqual(['consume bills/0', 'consume orders/3', 'consume plain/0', 'produce orders/0']);
});

it('chooses nodes for all empty logs that get an append, after one question to the leader of the catalog', async () => {
  const { catalog, locate } = given();
  const names = ['one', 'two', 'three'];
  for (const name of names) await catalog.create(name, {});
  let questions = 0;
  const find = catalog.find.bind(catalog);
  catalog.find = (name: string, options?: { readonly isCurrent?: boolean }) => {
    if (options?.isCurrent) questions += 1;
    return find(name);
  };
  const found = await locate(names, { isForAppend: true });
  expect([questions, ...found]).toMatchObject([1, ...names.map(() => ({ nodes, leader: 'n1', term: 0 }))]);
});

it('finds logs with records while the catalog has no leader', async () => {
  const { catalog, clock, locate } = given();
  await catalog.activate((await catalog.create('used', {})).id);
  await catalog.create('empty', {});
  const find = catalog.find.bind(catalog);
  catalog.find = (name: string, options?: { readonly isCurrent?: boolean }) =>
    options?.isCurrent ? new Promise(() => {}) : find(name);
  const located = locate(['empty', 'used'], { isForAppend: false });
  for (let turn = 0; turn < 100; turn += 1) await Promise.resolve();
  clock.advance(1000);
  expect(codesOf(await located)).toEqual(['NO_LEADER', { nodes, group: 'id0', leader: 'n1', term: 0 }]);
});

it.each([
  [
    'names the leader of a new log although the catalog is slow',
    3000,
    true,
    { nodes, group: 'id0', leader: 'n1', term: 0 },
  ],
  ['does not wait for a new log while the catalog has no leader', 1000, false, 'NO_LEADER'],
  ['waits for a new log for ten seconds at most', 11_000, true, 'NO_LEADER'],
])('%s', async (_name, activationMs, hasCatalogLeader, expected) => {
  const { catalog, clock, logs, locate } = given();
  await catalog.create('new', {});
  logs.hasCatalogLeader = hasCatalogLeader;
  const activate = catalog.activate.bind(catalog);
  catalog.activate = (id) => new Promise((resolve) => clock.after(activationMs, () => resolve(activate(id))));
  const located = locate(['new'], { isForAppend: true });
  for (let passedMs = 0; passedMs <= activationMs; passedMs += 500) {
    for (let turn = 0; turn < 100; turn += 1) await Promise.resolve();
    clock.advance(500);
  }
  expect(codesOf(await located)).toEqual([expected]);
});
