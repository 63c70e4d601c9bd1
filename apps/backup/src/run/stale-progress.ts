import type { BackupChange } from '../backup-place.js';
import { BrokenOff } from './backup-log.js';

interface Components {
  readonly change: BackupChange;
  readonly onWarning?: (message: string) => void;
}

/**
 * A cluster that was restored from a bucket lacks the records of an unfinished run. If the log does
 * not continue those, this repeats the update from the last complete run.
 *
 * @param update opens the copy, and closes it again
 */
export async function withoutStaleProgress<T>(
  copy: string,
  update: () => Promise<T>,
  { change, onWarning }: Components,
): Promise<T> {
  try {
    return await update();
  } catch (error) {
    if (!(error instanceof BrokenOff) || error.reason !== 'other-records') throw error;
    const address = change.setProgressAside(copy);
    if (address === undefined) throw error;
    // Before the update, because a run publishes its list even if this log fails.
    onWarning?.(`an unfinished run has copied records that the cluster lacks. Moving them to ${address}`);
    return await update();
  }
}
