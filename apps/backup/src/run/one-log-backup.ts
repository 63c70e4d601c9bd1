import type { Commitlog } from '@commitlog/client';
import { type BackupChange, type BackupPlace, type OpenBackup, onlyCopy } from '../backup-place.js';
import { isUnreached } from '../errors.js';
import { BackupLog, type Update, type UpdateOptions } from './backup-log.js';
import { withoutStaleProgress } from './stale-progress.js';

interface OneLogUpdate extends Update {
  /** The copies that the backup keeps of unfinished runs and lost lists. */
  readonly setAside: readonly string[];
}

/**
 * Adds the new records of a log to a backup that has only this log. The first run creates it.
 *
 * @throws CommitlogError; BrokenOff unless the log continues this backup
 */
export function updateOneLog(place: BackupPlace, log: Commitlog, options: UpdateOptions): Promise<OneLogUpdate> {
  const run = async (change: BackupChange): Promise<OneLogUpdate> => {
    if ((await place.kind()) === 'empty') await change.begin();
    const attempt = (): Promise<Update> => copy(log, { place, change }, options);
    const update = await withoutStaleProgress(onlyCopy, attempt, { change }).catch(async (error: unknown) => {
      // A log without a quorum returns its records before the error.
      if (isUnreached(error)) await change.publish();
      throw error;
    });
    await change.publish();
    return { ...update, setAside: await place.copies() };
  };
  return place.change(run, { isOneLog: true, repairs: options.repairs });
}

async function copy(log: Commitlog, open: OpenBackup, options: UpdateOptions): Promise<Update> {
  const backup = await BackupLog.open(onlyCopy, open);
  try {
    const update = await backup.update(log, options);
    await backup.saveEnd(update.nextOffset, Math.max(log.cluster.term, 1));
    return update;
  } finally {
    await backup.close();
  }
}
