import { encodeBlank, stampBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { Schedule } from '../src/schedule.js';
import { snapshotDueMs, snapshotRules } from '../src/snapshots.js';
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

it('is due for aborted records, by their age and by their number', () => {
  const schedule = new Schedule();
  const abort = (count: number): void => {
    const blank = encodeBlank(count);
    stampBatch(blank, { index: 1, term: 1, baseOffset: schedule.nextOffset, appendTime: nowMs });
    schedule.apply(blank);
  };
  abort(1);
  expect(snapshotDueMs(schedule, snapshotRules)).toBe(nowMs + snapshotRules.garbageAgeMs);
  abort(5000);
  expect(snapshotDueMs(schedule, snapshotRules)).toBe(0);
});
