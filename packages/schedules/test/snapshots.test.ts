import { expect, it } from 'vitest';
import { snapshotRules } from '../src/snapshots.js';
import { cron, nowMs, TestSchedule } from './test-schedule.js';

it('does not revive a cron that is declared again and ends during a snapshot', async () => {
  const test = new TestSchedule();
  const ending = cron('ending', '1 0 0 1 1 * 2030');
  test.append(cron('daily', '@daily'), ending);
  test.onAppend = async () => {
    test.onAppend = () => {};
    test.append(ending);
    await test.deliver(nowMs + 1000);
  };
  const loaded = await test.snapshot({ ...snapshotRules, copiesPerBatch: 1 });
  expect(test.delivered).toEqual(['ending']);
  expect([...loaded.entries()].map(({ id }) => id)).toEqual(['daily']);
});
