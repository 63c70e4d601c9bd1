import { TestSystem } from '@commitlog/catalog/test/logs/test-system.js';
import { expect, test } from 'vitest';
import { brokerWith, caller } from './test-broker.js';

/** A broker with `auto-create`, and the log `orders` with three partitions. */
async function withOrders() {
  const system = await TestSystem.open('orders');
  const { catalog, clock } = system;
  await system.result(catalog.partitioned.open('orders', { count: 3 }));
  const broker = brokerWith({ logs: { catalog }, clock, createsLogs: true });
  const sessionFor = (names: RegExp) => broker.session({ ...caller, mayUse: (log) => names.test(log) });
  return { system, sessionFor };
}

test('manages a partitioned log with the permissions of its partitions', async () => {
  const { system, sessionFor } = await withOrders();
  const { partitioned } = sessionFor(/^orders\//).logs;
  await system.result(partitioned.change('orders', { replicas: 1 }));
  const { id } = await system.result(partitioned.delete('orders'));
  await expect(system.result(partitioned.undelete('orders', 'other'))).rejects.toThrow('"other/*"');
  expect(await system.result(partitioned.undelete('orders'))).toMatchObject({ id, settings: { replicas: 1 } });
  await expect(system.result(partitioned.purge('orders', id))).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  await system.result(partitioned.delete('orders'));
  await system.result(partitioned.purge('orders', id));
  await expect(system.result(partitioned.undelete('orders'))).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

test.each([/^orders$/, /^orders\/[01]$/, /^other$/])('names the rule that a caller with %s lacks', async (names) => {
  const { system, sessionFor } = await withOrders();
  await expect(system.result(sessionFor(names).logs.partitioned.delete('orders'))).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
    message: expect.stringContaining('a rule must name "orders/*"'),
  });
});

test('lists the logs of which the caller may use a partition, in pages', async () => {
  const { system, sessionFor } = await withOrders();
  for (const name of ['secret', 'visits']) await system.result(system.catalog.partitioned.open(name, { count: 2 }));
  const { partitioned } = sessionFor(/^(orders|visits)\/1$/).logs;
  const page = (after: string) => system.result(partitioned.list({ prefix: '', after, limit: 1, isDeleted: false }));
  expect(await page('')).toMatchObject({ logs: [{ name: 'orders' }], next: 'orders' });
  expect(await page('orders')).toMatchObject({ logs: [{ name: 'visits' }] });
  expect(await page('visits')).toEqual({ logs: [], next: '' });
});

test.each([
  ['orders', 'partitions "orders/0" to "orders/2"'],
  ['orders/3', 'partitions "orders/0" to "orders/2"'],
  ['orders/1', 'commitlog log undelete orders/1'],
])('creates no log "%s" for an append, and says why', async (log, hint) => {
  const { system, sessionFor } = await withOrders();
  const session = sessionFor(/./);
  await system.result(session.logs.delete('orders/1'));
  const refusal = { code: 'LOG_NOT_FOUND', message: expect.stringContaining(hint) };
  await expect(system.result(session.appendValue({ log }, Buffer.from('tea')))).rejects.toMatchObject(refusal);
  await expect(system.result(session.logs.trim({ log }, 0))).rejects.toMatchObject(refusal);
  expect(await system.result(session.locate([log], { isForAppend: true }))).toMatchObject([refusal]);
});

test('creates no partition of a deleted log for a producer that still runs', async () => {
  const { system, sessionFor } = await withOrders();
  const session = sessionFor(/./);
  await system.result(session.logs.partitioned.delete('orders'));
  const log = 'orders/0';
  const refusal = { code: 'LOG_NOT_FOUND', message: expect.stringContaining('`commitlog log undelete orders`') };
  await expect(system.result(session.appendValue({ log }, Buffer.from('tea')))).rejects.toMatchObject(refusal);
  expect(await system.result(session.locate([log], { isForAppend: true }))).toMatchObject([refusal]);
  await system.result(session.logs.partitioned.undelete('orders'));
});

test('resolves names of every kind, and hides them from a stranger', async () => {
  const { system, sessionFor } = await withOrders();
  await system.result(system.catalog.create('plain', {}));
  const [{ names }, { names: hidden }] = [sessionFor(/./), sessionFor(/^other$/)];
  const logsOf = {
    default: ['default'],
    plain: ['plain'],
    orders: ['orders/0', 'orders/1', 'orders/2'],
    no: undefined,
  };
  for (const [name, logs] of Object.entries(logsOf)) {
    expect((await system.result(names.resolve(name, 'confirmed')))?.logs).toEqual(logs);
    expect(await system.result(Promise.all([hidden.find(name), hidden.entryOf(name)]))).toEqual([undefined, undefined]);
    const denial = await system.result(hidden.resolve(name, 'confirmed')).catch((error) => error);
    expect([denial.code, denial.metadata]).toEqual(['PERMISSION_DENIED', { log: `${name}/0` }]);
  }
  expect(await system.result(hidden.topLevel())).toEqual([]);
  expect(await system.result(sessionFor(/./).names.find('default'))).toMatchObject({ logs: ['default'] });
});

test.each(['plain', 'orders'])('updates and removes "%s", but no other log with its name', async (name) => {
  const { system, sessionFor } = await withOrders();
  await system.result(system.catalog.create('plain', {}));
  const { names, logs } = sessionFor(/./);
  const find = () => system.result(names.find(name, 'current'));
  const found = (await find())!;
  await system.result(logs.update(found, () => ({ replicas: 1 })));
  await expect(system.result(logs.remove({ ...found, id: 'earlier' }))).rejects.toThrow('created again');
  const ofFirst = sessionFor(/\/0$/).logs.remove({ name, count: found.count && 1 });
  await expect(system.result(ofFirst)).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  expect(await find()).toMatchObject({ settings: { replicas: 1 } });
  await system.result(logs.remove(found));
  expect(await find()).toBeUndefined();
});
