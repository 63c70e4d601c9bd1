import { expect, it } from 'vitest';
import { TestTransactions } from './transactions.js';

it('counts each outcome', async () => {
  const test = await TestTransactions.open();
  const health = test.groups.coordinator.transactionHealth;
  const producer = await test.begin('committed');
  for (const _repeated of [false, true]) await test.end(producer, 'commit');
  await test.end(await test.begin('aborted'), 'abort');
  for (const id of ['operated', 'replaced', 'silent']) await test.begin(id);
  await test.result(test.calls.abort('operated'));
  await test.init('replaced');
  await test.until('the timeout', () => health.oldestAgeMs === 0);
  expect(health.endings).toEqual({ committed: 1, aborted: 3, timed_out: 1 });
});

it('raises an alarm while a transaction is unfinished a minute after its deadline', async () => {
  const test = await TestTransactions.open();
  const health = test.groups.coordinator.transactionHealth;
  const producer = await test.begin();
  const release = test.stall('b');
  await test.end(producer, 'commit');
  await test.groups.system.pass(69_000 - health.oldestAgeMs);
  expect(health.alarms()).toEqual([]);
  await test.groups.system.pass(2000);
  expect(health.oldestAgeMs).toBeCloseTo(71_000, -3);
  const message = /^The transaction "app" is still committing 1 min after its deadline, in "a", "b"\. .*log recover/;
  expect(health.alarms()).toEqual([{ kind: 'transaction-overdue', message: expect.stringMatching(message) }]);
  release();
  await test.until('the alarm ends', () => health.alarms().length === 0);
});
