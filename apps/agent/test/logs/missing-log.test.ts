import { expect, test } from 'vitest';
import { missingLog } from '../../src/logs/missing-log.js';
import { TestSystem } from './test-system.js';

test('does not suggest the missing name itself if that log was created meanwhile', async () => {
  const system = await TestSystem.open('missing');
  await system.result(system.catalog.create('orders', { replicas: 1 }));
  const caller = { mayUse: () => true, timesForwarded: 0 };

  expect(await system.result(missingLog('orders', caller, system.catalog))).toMatchObject({
    code: 'LOG_NOT_FOUND',
    message: 'there was no log "orders" when the call began: try again',
  });
});

test('does not tell a caller without permission that the log exists now', async () => {
  const system = await TestSystem.open('hidden');
  await system.result(system.catalog.create('orders', { replicas: 1 }));
  const caller = { mayUse: () => false, timesForwarded: 0 };

  expect((await system.result(missingLog('orders', caller, system.catalog))).message).toBe('there is no log "orders"');
});
