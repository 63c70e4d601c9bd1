import { nodeOf } from '@commitlog/raft';
import { expect, test } from 'vitest';
import { logsMax } from '../../src/logs/log-count.js';
import type { CatalogEntry } from '../../src/records/catalog-types.js';
import { TestSystem } from './test-system.js';

test('creates a log once, and refuses other settings for it', async () => {
  const system = await TestSystem.open('create');
  const { catalog } = system;
  const create = (settings = {}) => system.result(catalog.create('orders', settings));

  const [log, same] = await system.result(
    Promise.all([catalog.create('orders', { replicas: 1 }), catalog.create('orders', { replicas: 1 })]),
  );

  expect(log).toMatchObject({ name: 'orders', state: 'created', settings: { replicas: 1, retention: {} } });
  expect(same.id).toBe(log.id);
  expect((await create()).id).toBe(log.id);
  await expect(create({ replicas: 3 })).rejects.toMatchObject({ code: 'exists', message: /1 replicas/ });
  await expect(create({ replicas: 2 })).rejects.toMatchObject({ code: 'invalid', field: 'replicas' });
  await expect(system.result(catalog.create('a b', {}))).rejects.toMatchObject({ code: 'invalid', field: 'name' });
});

test.each([false, true])('refuses another number of partitions (with a record: %s)', async (hasRecord) => {
  const system = await TestSystem.open('partitions');
  const { catalog } = system;
  const open = (count: number, onCreate = () => {}) =>
    system.result(catalog.partitioned.open('orders', { count, settings: { replicas: 1 } }, { onCreate }));
  if (!hasRecord) for (const at of [0, 1, 2]) await system.result(catalog.create(`orders/${at}`, { replicas: 1 }));
  const outcomes = await Promise.all([3, 4].map((count) => open(count).catch((error: { code: string }) => error.code)));
  const count = outcomes[0] === 'exists' ? 4 : 3;
  expect(outcomes).toContain('exists');

  const existing = await open(count, () => expect.unreachable());

  expect(existing.logs.map(({ name }) => name)).toEqual(
    ['orders/0', 'orders/1', 'orders/2', 'orders/3'].slice(0, count),
  );
  expect(outcomes).toContainEqual(existing);
  for (const other of [1, count + 1]) {
    const message = expect.stringContaining(`"orders" has ${count} partitions, expected ${other}`);
    await expect(open(other)).rejects.toMatchObject({ code: 'exists', message });
  }
  await system.result(catalog.delete('orders/1'));
  await expect(open(count)).rejects.toMatchObject({ message: expect.stringContaining('"orders/1" is missing') });
  await expect(open(1025)).rejects.toMatchObject({ code: 'invalid', field: 'partitions' });
});

test('finds partitions that another call creates while it reads them', async () => {
  const system = await TestSystem.open('partitions meanwhile');
  const { store } = system;
  const options = { count: 3 };
  let created: Promise<unknown> | undefined;
  const overtaken = system.catalogOn({
    ...store,
    get: async (key, how) => {
      const found = await store.get(key, how);
      created ??= system.catalog.partitioned.open('orders', options);
      await created;
      return found;
    },
  });

  const found = await system.result(overtaken.partitioned.open('orders', options));

  expect(found).toEqual(await created);
});

test('changes settings, and keeps those that are not given', async () => {
  const system = await TestSystem.open('change');
  const { catalog } = system;
  await system.result(catalog.create('orders', { replicas: 1, retention: { maxBytes: 5 } }));

  const { settings } = await system.result(catalog.change('orders', { retention: { maxAgeMs: 7 } }));

  expect(settings).toEqual({ replicas: 1, retention: { maxAgeMs: 7 } });
  expect((await system.result(catalog.find('orders')))?.log.settings).toEqual(settings);
  await expect(system.result(catalog.change('other', {}))).rejects.toMatchObject({ code: 'not-found' });
});

test('always has the log "default", which cannot be changed or deleted', async () => {
  const system = await TestSystem.open('default');
  const { catalog } = system;
  expect((await catalog.find('default'))?.log.id).toBe('default');
  expect((await system.result(catalog.create('default', {}))).id).toBe('default');
  expect((await system.result(catalog.activate('default'))).log.id).toBe('default');
  await expect(catalog.delete('default')).rejects.toMatchObject({ code: 'default-log' });
  await expect(catalog.change('default', {})).rejects.toMatchObject({ code: 'default-log' });
});

test('lists logs by prefix in pages, with "default" at its place', async () => {
  const system = await TestSystem.open('list');
  const { catalog } = system;
  const names = ['a', 'app-1', 'app-2', 'app-3', 'zoo'];
  await system.result(Promise.all(names.map((name) => catalog.create(name, {}))));
  for (const limit of [1, 2, 3, 10]) {
    const found: string[] = [];
    for (let after: string | undefined, hasMore = true; hasMore; after = found.at(-1)) {
      const page = await system.result(catalog.list({ limit, ...(after && { after }) }));
      expect(page.logs.length).toBeLessThanOrEqual(limit);
      found.push(...page.logs.map(({ name }) => name));
      hasMore = page.hasMore;
    }
    expect(found).toEqual(['a', 'app-1', 'app-2', 'app-3', 'default', 'zoo']);
  }
  const { logs, hasMore } = await system.result(catalog.list({ prefix: 'app-', after: 'app-1', limit: 1 }));
  expect([logs.map(({ name }) => name), hasMore]).toEqual([['app-2'], true]);
});

test('gives a deleted log back, under another name if the old one is taken', async () => {
  const system = await TestSystem.open('undelete');
  const { catalog } = system;
  const old = await system.result(catalog.create('orders', { replicas: 1 }));
  await system.result(catalog.activate(old.id));
  await system.result(catalog.delete('orders'));
  expect(await system.result(catalog.find('orders', { isCurrent: true }))).toBeUndefined();
  const next = await system.result(catalog.create('orders', {}));
  expect(next.id).not.toBe(old.id);
  await system.result(catalog.delete('orders'));
  const third = await system.result(catalog.create('orders', {}));

  const deleted = await system.result(catalog.list({ isDeleted: true }));
  expect(deleted.logs.map(({ id }) => id).sort()).toEqual([old.id, next.id].sort());
  const [first] = deleted.logs;
  const rest = await system.result(catalog.list({ isDeleted: true, after: `orders ${first!.id}` }));
  expect(rest.logs).toEqual(deleted.logs.slice(1));

  await expect(system.result(catalog.undelete(old.id))).rejects.toMatchObject({ code: 'exists' });
  const undeleted = await system.result(catalog.undelete(old.id, 'orders-2'));
  expect(undeleted).toMatchObject({ id: old.id, name: 'orders-2', state: 'active' });
  expect(undeleted.deletedMs).toBeUndefined();
  expect((await system.result(catalog.find('orders', { isCurrent: true })))?.log.id).toBe(third.id);
  expect((await system.result(catalog.find('orders-2', { isCurrent: true })))?.log.id).toBe(old.id);
  expect((await system.result(catalog.list({ isDeleted: true }))).logs.map(({ id }) => id)).toEqual([next.id]);
});

test('chooses the founders of a log once, although many nodes ask together', async () => {
  const system = await TestSystem.open('activate');
  const { catalog } = system;
  const { id } = await system.result(catalog.create('orders', {}));

  const asked = ['a', 'b', 'c'].map((node) => system.catalogOn(system.store).activate(id, node));
  const entries = await system.result(Promise.all(asked));

  const [{ log, replicas }] = entries as [CatalogEntry];
  for (const entry of entries) expect(entry.log.founders).toEqual(log.founders);
  expect(log.founders!.map(nodeOf).sort()).toEqual(['a', 'b', 'c']);
  expect(replicas.map((replica) => `${replica.node}@${replica.id}`)).toEqual(log.founders);
  system.nodes = new Map([['d', 'up']]);
  expect((await system.result(catalog.activate(id))).log.founders).toEqual(log.founders);
});

test('shares a running activation, but not its outcome afterwards', async () => {
  const system = await TestSystem.open('shared activation');
  const { id } = await system.result(system.catalog.create('orders', {}));
  let transactions = 0;
  const catalog = system.catalogOn({
    ...system.store,
    transact: (transaction) => {
      transactions += 1;
      return transactions === 1 ? Promise.reject(new Error('no leader')) : system.store.transact(transaction);
    },
  });
  const askTwice = async () => {
    const outcomes = await system.result(Promise.allSettled([catalog.activate(id), catalog.activate(id)]));
    return outcomes.map(({ status }) => status);
  };

  expect(await askTwice()).toEqual(['rejected', 'rejected']);
  expect(await askTwice()).toEqual(['fulfilled', 'fulfilled']);
  expect(transactions).toBe(2);
  await system.result(system.catalog.delete('orders'));
  await expect(system.result(catalog.activate(id))).rejects.toMatchObject({ code: 'not-found' });
});

test('either activates a log or deletes it first', async () => {
  const outcomes = new Set<string>();
  for (let seed = 0; seed < 6; seed += 1) {
    const system = await TestSystem.open(`race ${seed}`);
    const { catalog } = system;
    const { id } = await system.result(catalog.create('orders', {}));
    const activated = async () => {
      for (let turn = 0; turn < seed * 12; turn += 1) await Promise.resolve();
      return await catalog.activate(id).then(
        () => 'activated',
        (error: { code: string }) => error.code,
      );
    };
    const [outcome] = await system.result(Promise.all([activated(), catalog.delete('orders')]));
    outcomes.add(outcome);
    const { logs } = await system.result(catalog.list({ isDeleted: true }));
    expect(logs).toHaveLength(1);
    expect(logs[0]!.founders !== undefined).toBe(outcome === 'activated');
    await expect(system.result(catalog.activate(id))).rejects.toMatchObject({ code: 'not-found' });
  }
  expect(outcomes).toContain('not-found');
});

test('watches all logs and their changes, also after its history was lost', async () => {
  const system = await TestSystem.open('watch', { historyBytesMax: 2000 });
  const { catalog } = system;
  const { id } = await system.result(catalog.create('first', {}));
  const abort = new AbortController();
  const changes = catalog.watch({ signal: abort.signal });
  const next = async () => (await system.result(changes.next())).value as CatalogEntry;
  expect((await next()).log.name).toBe('first');
  const waiting = next();
  await system.result(catalog.activate(id));
  expect((await waiting).replicas).toHaveLength(3);
  for (let at = 0; at < 30; at += 1) await system.result(catalog.create(`more-${at}`, {}));
  const seen = new Set<string>();
  while (seen.size < 31) seen.add((await next()).log.name);
  abort.abort(new Error('enough'));
  await expect(next()).rejects.toThrow('enough');
});

test('limits the number of logs', async () => {
  const system = await TestSystem.open('limit');
  const { store } = system;
  const value = Buffer.from('{}');
  for (let first = 0; first < logsMax; first += 1000) {
    const logs = Array.from({ length: 1000 }, (_, at) => ({ kind: 'put', key: `logs/${first + at}`, value }) as const);
    await system.result(store.transact({ do: logs }));
  }
  await expect(system.result(system.catalog.create('one-more', {}))).rejects.toMatchObject({
    code: 'too-many-logs',
  });
});

test('counts a log once when several calls create it at the same time', async () => {
  const system = await TestSystem.open('counted once');
  const { store, catalog } = system;
  const value = Buffer.from('{}');
  const others = Array.from({ length: logsMax - 3 }, (_, at) => ({ kind: 'put', key: `logs/${at}`, value }) as const);
  for (let at = 0; at < others.length; at += 1000) {
    await system.result(store.transact({ do: others.slice(at, at + 1000) }));
  }
  const open = () => catalog.partitioned.open('orders', { count: 3 });

  const [one, other] = await system.result(Promise.all([open(), open()]));

  expect(other).toEqual(one);
  await expect(system.result(catalog.create('one-more', {}))).rejects.toMatchObject({ code: 'too-many-logs' });
});

test('lets other work run while it reads a large catalog', async () => {
  const system = await TestSystem.open('pauses');
  const { catalog } = system;
  await system.result(Promise.all(Array.from({ length: 120 }, (_, at) => catalog.create(`log-${at}`, {}))));
  let isListed = false;
  const listed = catalog.list({ limit: 1000 }).finally(() => {
    isListed = true;
  });
  for (let turn = 0; turn < 10_000; turn += 1) await Promise.resolve();
  // Timers, such as those of heartbeats, come first.
  expect(isListed).toBe(false);
  expect((await system.result(listed)).logs).toHaveLength(121);
});

test('changes nothing for a caller that has gone', async () => {
  const system = await TestSystem.open('cancelled');
  const { catalog } = system;
  await system.result(Promise.all([catalog.create('orders', {}), catalog.create('old', {})]));
  const { id } = await system.result(catalog.delete('old'));
  const before = await system.result(catalog.list());
  const gone = { signal: AbortSignal.abort(new Error('gone')) };

  for (const call of [
    () => catalog.create('new', {}, {}, gone),
    () => catalog.partitioned.open('new', { count: 2 }, gone),
    () => catalog.change('orders', { retention: { maxAgeMs: 1000 } }, gone),
    () => catalog.delete('orders', gone),
    () => catalog.undelete(id, undefined, gone),
  ]) {
    await expect(system.result<unknown>(call())).rejects.toThrow('gone');
  }

  expect(await system.result(catalog.list())).toEqual(before);
});
