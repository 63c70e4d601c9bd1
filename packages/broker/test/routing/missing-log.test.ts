import { TestSystem } from '@commitlog/catalog/test/logs/test-system.js';
import { expect, test } from 'vitest';
import { missingLog, missingPartitioned } from '../../src/routing/missing-log.js';

test('does not suggest the missing name itself if that log was created meanwhile', async () => {
  const system = await TestSystem.open('missing');
  await system.result(system.catalog.create('orders', { replicas: 1 }));
  const caller = { mayUse: () => true, timesForwarded: 0 };

  expect(await system.result(missingLog('orders', caller, system.catalog))).toMatchObject({
    code: 'LOG_NOT_FOUND',
    message: 'there was no log "orders" when the call began: try again',
  });
});

test('does not call a partition deleted if its log was created meanwhile', async () => {
  const system = await TestSystem.open('created');
  await system.result(system.catalog.partitioned.open('orders', { count: 2 }));

  const error = await system.result(missingLog('orders/1', { mayUse: () => true, timesForwarded: 0 }, system.catalog));
  expect(error.message).toBe('there was no log "orders/1" when the call began: try again');
  // Kafka's clients do not retry after this problem.
  expect(error.metadata.problem).toBeUndefined();
});

test('does not tell a caller without permission that the log exists now', async () => {
  const system = await TestSystem.open('hidden');
  await system.result(system.catalog.create('orders', { replicas: 1 }));
  const caller = { mayUse: () => false, timesForwarded: 0 };

  expect((await system.result(missingLog('orders', caller, system.catalog))).message).toBe('there is no log "orders"');
});

test('advises to undelete a deleted partition, if the caller may know of it', async () => {
  const system = await TestSystem.open('partition');
  await system.result(system.catalog.partitioned.open('orders', { count: 11 }));
  await system.result(system.catalog.delete('orders/10'));
  const messageOf = async (name: string, isAllowed: boolean): Promise<string> =>
    (await system.result(missingLog(name, { mayUse: () => isAllowed, timesForwarded: 0 }, system.catalog))).message;

  expect(await messageOf('orders/10', true)).toBe(
    'there is no log "orders/10": it was deleted. Restore it with `commitlog log undelete orders/10`',
  );
  expect(await messageOf('orders/10', false)).toBe('there is no log "orders/10"');
  expect(await messageOf('orders/11', true)).not.toContain('undelete');
});

test('advises to undelete a deleted log, and to create it only after a purge', async () => {
  const system = await TestSystem.open('deleted');
  const { catalog } = system;
  const bills = await system.result(catalog.create('bills', { replicas: 1 }));
  await system.result(catalog.openDeadLetters(bills.id));
  await system.result(catalog.delete('bills'));
  await system.result(catalog.partitioned.open('orders', { count: 2 }));
  const orders = await system.result(catalog.partitioned.find('orders'));
  await system.result(catalog.partitioned.delete(orders!.id));
  const messageOf = async (
    missing: typeof missingLog | typeof missingPartitioned,
    name: string,
    isAllowed = true,
  ): Promise<string> =>
    (await system.result(missing(name, { mayUse: () => isAllowed, timesForwarded: 0 }, catalog))).message;

  for (const missing of [missingLog, missingPartitioned]) {
    for (const name of ['bills', 'orders']) {
      expect(await messageOf(missing, name)).toContain(
        `it was deleted. Restore it with \`commitlog log undelete ${name}\``,
      );
      expect(await messageOf(missing, name, false)).not.toContain('deleted');
    }
  }
  // These come back with their source.
  expect(await messageOf(missingLog, 'bills.dead')).not.toContain('undelete');
  await system.result(catalog.purge(bills));
  expect(await messageOf(missingLog, 'bills')).toContain('commitlog log create bills');
});

test('advises a user of the partitions to undelete their log, but tells of no plain one', async () => {
  const system = await TestSystem.open('users');
  const { catalog } = system;
  await system.result(catalog.create('bills', { replicas: 1 }));
  await system.result(catalog.delete('bills'));
  await system.result(catalog.partitioned.open('orders', { count: 2 }));
  await system.result(catalog.partitioned.delete((await system.result(catalog.partitioned.find('orders')))!.id));
  const caller = { mayUse: (log: string) => log.includes('/') };

  expect((await system.result(missingPartitioned('orders', caller, catalog))).message).toContain('undelete orders');
  expect((await system.result(missingPartitioned('bills', caller, catalog))).message).not.toContain('deleted');
});

test('advises to undelete a deleted log that a fork still reads', async () => {
  const system = await TestSystem.open('forked');
  const { catalog } = system;
  const { id: source } = await system.result(catalog.create('bills', {}));
  const fork = { source, offset: 0, asked: { offset: 0, subOffset: 0 } };
  await system.result(catalog.openStream('copy', { contentType: 'text/plain', fork }));
  await system.result(catalog.delete('bills'));

  const { message } = await system.result(missingLog('bills', { mayUse: () => true, timesForwarded: 0 }, catalog));
  expect(message).toContain('undelete bills');
});

test('gives no command for a log whose restore is not finished', async () => {
  const system = await TestSystem.open('restoring');
  const { catalog } = system;
  const settings = { replicas: 1, retention: {} } as const;
  const logs = [{ settings, firstOffset: 0, endOffset: 9, lastAppendTimeMs: 0, isClosed: false }];
  await system.result(catalog.restores.begin({ name: 'bills', source: 'one', logs }));
  const caller = { mayUse: () => true, timesForwarded: 0 };

  for (const missing of [missingLog, missingPartitioned]) {
    expect((await system.result(missing('bills', caller, catalog))).message).toMatch(/: its restore .* not finished$/);
  }
});

test('does not advise creating a log that would hide the dead letters of partitions', async () => {
  const system = await TestSystem.open('letters');
  await system.result(system.catalog.partitioned.open('orders', { count: 2 }));
  const messageOf = async (name: string, isAllowed: boolean): Promise<string> =>
    (await system.result(missingLog(name, { mayUse: () => isAllowed, timesForwarded: 0 }, system.catalog))).message;

  expect(await messageOf('orders.dead', true)).toContain('"orders/0.dead"');
  expect(await messageOf('orders.dead', true)).not.toContain('log create');
  expect(await messageOf('orders.dead', false)).toBe('there is no log "orders.dead"');
  expect(await messageOf('bills.dead', true)).toContain('log create bills.dead');
});
