import { scheduleTargetOf } from '@commitlog/api';
import { some } from '../presentation/quantity.js';

/* Backups store each schedule as a log, but `log list` does not show it as one. */

/** `2 logs`, or `2 logs and 1 schedule`. */
export function countOfLogs(names: readonly string[]): string {
  const schedules = names.filter((name) => scheduleTargetOf(name) !== undefined).length;
  return `${some(names.length - schedules, 'log')}${schedules === 0 ? '' : ` and ${some(schedules, 'schedule')}`}`;
}

/** For a table: `orders`, or `orders (schedule)`. */
export function labelOfLog(name: string): string {
  const target = scheduleTargetOf(name);
  return target === undefined ? name : `${target} (schedule)`;
}
