import { TestSystem } from '@commitlog/catalog/test/logs/test-system.js';
import { expect, test } from 'vitest';
import { brokerWith, caller } from './test-broker.js';

/** A broker with `auto-create`, and the log `orders` with three partitions. */
async function withOrders() {
  const system = await TestSystem.open('orders');
  const { catalog, clock } = system;
  await system.result(catalog.partitioned.open('orders', { count: 3 }));
  const broker = brokerWith({ logs: () => ({ catalog }), clock, createsLogs: true });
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
