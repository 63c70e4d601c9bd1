import type { ScheduleStatus } from '@commitlog/broker';
import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { registerScheduleMetrics, scheduleAlarms } from '../../src/observability/schedules.js';

function statusOf(log: string, more: Partial<ScheduleStatus> = {}): ScheduleStatus {
  return { log, pending: 2, overdueMs: 0, problem: undefined, spaceProblem: undefined, ...more };
}

const late = (count: number) =>
  Array.from({ length: count }, (_, at) => statusOf(`log-${at}`, { overdueMs: 31_000 + 1000 * at }));

function scraper(read: () => readonly ScheduleStatus[] | undefined) {
  const registry = new Registry();
  registerScheduleMetrics(registry, read);
  return async () => (await registry.metrics()).match(/(?<=^commitlog_schedule_).*/gm) ?? [];
}

it('counts the pending entries, and has an overdue time only while a schedule is late', async () => {
  let all = [statusOf('orders', { overdueMs: 1500 }), statusOf('mails')];
  const scrape = scraper(() => all);
  expect(await scrape()).toEqual(['pending_entries 4', 'overdue_seconds{log="orders"} 1.5']);
  all = [statusOf('orders')];
  expect(await scrape()).toEqual(['pending_entries 2']);
});

it('has series for the 100 schedules that are most overdue', async () => {
  const series = await scraper(() => late(101))();
  expect(series).toHaveLength(101);
  expect(series.join()).not.toContain('"log-0"');
});

it('warns of a schedule that is over 30 s late, or cannot free its space', () => {
  const all = [
    statusOf('electing', { overdueMs: 30_000, problem: 'no leader' }),
    statusOf('orders', { overdueMs: 45_000, problem: 'the disk is full' }),
    statusOf('mails', { spaceProblem: 'a backup needs them' }),
  ];
  expect(scheduleAlarms(all)).toEqual([
    {
      kind: 'schedule-overdue',
      subject: 'orders',
      message: expect.stringContaining('is 45 s late: the disk is full.'),
      isWarning: true,
    },
    {
      kind: 'schedule-growing',
      subject: 'mails',
      message: expect.stringContaining(': a backup needs them.'),
      isWarning: true,
    },
  ]);
});

it('names the three latest schedules, and counts all', () => {
  const alarms = scheduleAlarms(late(5));
  expect(alarms.map(({ subject }) => subject)).toEqual(['log-4', 'log-3', 'log-2']);
  expect(alarms[0]!.message).toMatch(/open transaction.* 5 schedules are late in all\.$/);
});
