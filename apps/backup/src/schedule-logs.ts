import { scheduleTargetOf } from '@commitlog/api';
import type { BackedUpLog } from './backup-contents.js';
import { BackupError } from './errors.js';

/*
 * The schedule of `orders` is the log `orders..schedule`, and only that name links the two. It
 * holds a state instead of a history: its own trims lose nothing, but a part of it is useless.
 */

export function isSchedule({ name }: Pick<BackedUpLog, 'name'>): boolean {
  return scheduleTargetOf(name) !== undefined;
}

/**
 * The id of the log or partitioned log that each schedule belongs to, by the id of the schedule.
 *
 * @param logs those of one cut or restore point, because names can be used again
 */
export function targetIdsIn(
  logs: readonly Pick<BackedUpLog, 'id' | 'name' | 'partition'>[],
): ReadonlyMap<string, string> {
  const ids = new Map(logs.map((log) => log.partition ?? log).map(({ id, name }) => [name, id]));
  return new Map(
    logs.flatMap(({ id, name }) => {
      const targetId = ids.get(scheduleTargetOf(name) ?? '');
      return targetId === undefined ? [] : [[id, targetId]];
    }),
  );
}

/** For a name that the user has chosen. @throws BackupError `usage` */
export function refuseSchedule(name: string): void {
  const target = scheduleTargetOf(name);
  if (target === undefined) return;
  throw new BackupError('usage', `"${name}" is a schedule, which goes with its log: name the log "${target}"`);
}
