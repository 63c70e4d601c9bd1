import { expect, test, vi } from 'vitest';
import { SystemCatalog } from '../../src/catalog.js';
import { LogCount } from '../../src/logs/log-count.js';
import { LogQuotas } from '../../src/quotas/log-quotas.js';
import { QuotaRules, quotasMax } from '../../src/quotas/quota-rules.js';
import { defaultEntry, TestSystem } from '../logs/test-system.js';

const refused = { code: 'too-many-logs', message: expect.stringContaining('the quota for "a/*"') };

/** Two nodes of a cluster in which `a/*` has a quota. */
async function limitedTo(limit: number, settings = {}) {
  const system = await TestSystem.open('quotas');
  const { store, clock } = system;
  const rules = new QuotaRules({ store });
  await system.result(rules.set({ kind: 'logs', name: 'a/*', limit }));
  const nodeOf = async (node: string) => {
    const random = system.random.fork(node);
    const quotas = new LogQuotas(settings, { store, clock, random, rules: new QuotaRules({ store }) });
    const count = new LogCount({}, { store, clock, quotas });
    await system.result(count.load());
    return new SystemCatalog({
      store,
      clock,
      random,
      count,
      defaultEntry: () => defaultEntry,
      nodes: () => system.nodes,
    });
  };
  return { system, rules, one: await nodeOf('one'), other: await nodeOf('other') };
}

test('refuses only logs with the prefix, until one is deleted or the limit rises', async () => {
  const { system, rules, one, other } = await limitedTo(1);
  await system.result(one.create('a/1', {}));
  await expect(system.result(other.create('a/2', {}))).rejects.toMatchObject(refused);
  await system.result(Promise.all([other.create('a/1', {}), other.create('ab', {})]));
  const deleted = await system.result(one.delete('a/1'));
  await system.result(other.create('a/2', {}));
  await expect(system.result(one.undelete(deleted.id))).rejects.toMatchObject(refused);
  await system.result(rules.set({ kind: 'logs', name: 'a/*', limit: 2 }));
  await system.result(one.undelete(deleted.id));
});

test('counts deleted logs beyond an allowance, so that they cannot fill the catalog', async () => {
  const { system, one, other } = await limitedTo(1, { deletedLogsFree: 2 });
  for (const name of ['b', 'b', 'a/1', 'a/1', 'a/2']) {
    await system.result(one.create(name, {}));
    await system.result(one.delete(name));
  }
  await expect(system.result(other.create('a/3', {}))).rejects.toMatchObject({
    ...refused,
    message: expect.stringContaining('1 of them deleted'),
  });
  await system.result(other.create('b', {}));
});

test('gives the last places to only one of two nodes', async () => {
  const { system, one, other } = await limitedTo(5);
  const calls = Array.from({ length: 20 }, (_, at) => (at % 2 === 0 ? one : other).create(`a/${at}`, {}));
  const outcomes = await system.result(Promise.allSettled(calls));
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(5);
});

test('counts the partitions that another node is still creating, and those of a growth', async () => {
  const { system, one, other } = await limitedTo(50);
  const opened = [one, other].map((node, at) => node.partitioned.open(`a/p${at}`, { count: 40 }));
  const [first, second] = await system.result(Promise.allSettled(opened));
  expect([first, second]).toMatchObject([{ status: 'fulfilled' }, { reason: refused }]);
  const { id } = (await system.result(one.partitioned.find('a/p0')))!;
  await expect(system.result(other.partitioned.grow(id, { count: 80 }))).rejects.toMatchObject(refused);
  await system.result(other.partitioned.open('a/rest', { count: 10 }));
});

test('checks the dry run of a growth, and keeps no places for it', async () => {
  const { system, one, other } = await limitedTo(4);
  await system.result(one.partitioned.open('a/p', { count: 2 }));
  const { id } = (await system.result(one.partitioned.find('a/p')))!;
  await expect(system.result(one.partitioned.grow(id, { count: 8, isDryRun: true }))).rejects.toMatchObject(refused);
  await system.result(one.partitioned.grow(id, { count: 4, isDryRun: true }));
  await system.result(other.create('a/1', {}));
});

test('frees the names of a creation that did not happen', async () => {
  const { system, one, other } = await limitedTo(1);
  await expect(system.result(one.create('a/1', {}, {}, { signal: AbortSignal.abort('gone') }))).rejects.toBe('gone');
  await expect(system.result(other.create('a/2', {}))).rejects.toMatchObject(refused);
  system.clock.advance(30_000);
  await system.result(other.create('a/2', {}));
});

test("prefers a subject's own rate to the default, for each kind by itself", async () => {
  const { system, rules } = await limitedTo(1);
  const quotas = [
    { kind: 'append', name: '*', limit: 1000 },
    { kind: 'append', name: 'ann', limit: 2000 },
    { kind: 'read', name: '*', limit: 3000 },
  ];
  await system.result(Promise.all(quotas.map((quota) => rules.set(quota))));
  const ratesNow = () => [rules.rateOf('append', 'ann'), rules.rateOf('append', 'bob'), rules.rateOf('read', 'ann')];
  expect(ratesNow()).toEqual([2000, 1000, 3000]);
  expect(await system.result(rules.delete(quotas[0]!))).toBe(true);
  expect(await system.result(rules.delete(quotas[0]!))).toBe(false);
  expect(ratesNow()).toEqual([2000, undefined, 3000]);
});

test('refuses invalid quotas, too many, and any before all nodes are upgraded', async () => {
  const { system, rules } = await limitedTo(1);
  const { store } = system;
  const valid = { kind: 'read', name: 'ann', limit: 1000 };
  const set = (change: object) => system.result(rules.set({ ...valid, ...change }));
  await expect(set({ kind: 'write' })).rejects.toMatchObject({ field: 'kind' });
  await expect(set({ limit: 10 })).rejects.toMatchObject({ field: 'limit' });
  for (const name of ['', 'team-*', 'a\nb', 'é'.repeat(129)]) {
    await expect(set({ name })).rejects.toMatchObject({ field: 'name' });
  }
  for (const name of ['orders', 'a/*/b*', 'a b*']) {
    await expect(set({ kind: 'logs', name })).rejects.toMatchObject({ field: 'name' });
  }

  const longest = Array.from({ length: quotasMax }, (_, at) => ({ ...valid, name: String(at).padEnd(256, '"') }));
  await system.result(
    store.transact({ do: [{ kind: 'put', key: 'quotas', value: Buffer.from(JSON.stringify(longest)) }] }),
  );
  await expect(set({})).rejects.toThrow('the cluster has 1000 quotas');
  await set({ name: longest[0]!.name, limit: 2000 });
});

test('makes changes that arrive together in few writes, and refuses only those beyond the limit', async () => {
  const system = await TestSystem.open('quotas');
  const rules = new QuotaRules({ store: system.store });
  const transact = vi.spyOn(system.member, 'transact');
  const set = (name: string, signal?: AbortSignal) =>
    rules.set({ kind: 'read', name, limit: 1000 }, signal && { signal });
  const abort = new AbortController();
  const changes = [
    ...Array.from({ length: quotasMax + 1 }, (_, at) => set(`subject ${at}`)),
    rules.delete({ kind: 'read', name: 'subject 1' }),
    set('given up', abort.signal),
    set('last'),
  ];
  abort.abort('enough');
  const outcomes = await system.result(Promise.allSettled(changes));
  expect(outcomes.slice(quotasMax - 1)).toMatchObject([
    { status: 'fulfilled' },
    { reason: { code: 'invalid' } },
    { value: true },
    { reason: 'enough' },
    { status: 'fulfilled' },
  ]);
  expect(transact.mock.calls.length).toBeLessThanOrEqual(2);
  expect(await system.result(rules.list())).toHaveLength(quotasMax);
  expect(['subject 1', 'last'].map((subject) => rules.rateOf('read', subject))).toEqual([undefined, 1000]);
});
