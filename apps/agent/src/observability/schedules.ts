import type { ScheduleStatus } from '@commitlog/broker';
import type { Alarm } from '@commitlog/cluster';
import type { Registry } from 'prom-client';
import { ScrapedMetrics } from './scraped-metrics.js';

/** An election and a takeover fit into this time. */
const overdueMsMax = 30_000;
/** The status names this many schedules of each kind of alarm. */
const namedMax = 3;
/** Number of schedules that get their own series: those that are most overdue. */
const seriesMax = 100;

/** @param read returns `undefined` while the node starts */
export function registerScheduleMetrics(registry: Registry, read: () => readonly ScheduleStatus[] | undefined): void {
  const scraped = new ScrapedMetrics(registry);
  scraped.gauge('commitlog_schedule_pending_entries', 'Pending entries in the schedules that this node runs.', () =>
    read()?.reduce((sum, { pending }) => sum + pending, 0),
  );
  scraped.gauges(
    'commitlog_schedule_overdue_seconds',
    'For how long an entry has been due without its delivery, by log. Absent while none is.',
    ['log'],
    () =>
      mostOverdue((read() ?? []).filter(({ overdueMs }) => overdueMs > 0))
        .slice(0, seriesMax)
        .map(({ log, overdueMs }) => ({ labels: { log }, value: overdueMs / 1000 })),
  );
}

export function scheduleAlarms(all: readonly ScheduleStatus[]): readonly Alarm[] {
  const late = mostOverdue(all.filter(({ overdueMs }) => overdueMs > overdueMsMax));
  const growing = all.filter(({ spaceProblem }) => spaceProblem !== undefined);
  return [
    ...late.slice(0, namedMax).map(({ log, overdueMs, problem }) => {
      const why = problem ?? 'more entries are due than it can deliver, or an open transaction holds it back';
      const count = late.length > namedMax ? ` ${late.length} schedules are late in all.` : '';
      const message = `The schedule of "${log}" is ${Math.round(overdueMs / 1000)} s late: ${why}. Its entries are kept.${count}`;
      return { kind: 'schedule-overdue', subject: log, message, isWarning: true };
    }),
    ...growing.slice(0, namedMax).map(({ log, spaceProblem }) => {
      const message = `The schedule of "${log}" cannot free the space of its former entries: ${spaceProblem}.`;
      return { kind: 'schedule-growing', subject: log, message, isWarning: true };
    }),
  ];
}

function mostOverdue(statuses: readonly ScheduleStatus[]): readonly ScheduleStatus[] {
  return statuses.toSorted((one, other) => other.overdueMs - one.overdueMs);
}
