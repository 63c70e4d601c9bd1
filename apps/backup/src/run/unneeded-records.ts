import { mapAtOnce } from '@commitlog/runtime';
import { type BackupContents, directoriesOf, isCopyDirectory, partsOfName } from '../backup-contents.js';
import { type BackupChange, type BackupPlace, copyNamed, directoriesIn } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { isDamage } from '../log-copy.js';
import { currentContents, damageOf, pointsFrom } from '../points.js';
import { listed } from '../words.js';

interface Options {
  readonly keepWithinMs: number;
  readonly signal: AbortSignal;
  readonly onWarning: (message: string) => void;
}

/** Number of copies that are trimmed at a time. */
const trimmedMax = 4;

/**
 * Removes the records that no restore point needs. This is a change of its own, after the one that
 * has forgotten the old points, so that an interruption leaves no point without its records.
 */
export async function removeUnneededRecords(place: BackupPlace, options: Options): Promise<void> {
  const work = async (change: BackupChange): Promise<void> => {
    const current = await currentContents(place);
    // Until then, the backup may have recent records without a point, stored by an earlier release.
    if (current?.pointsSinceMs === undefined || current.pointsSinceMs > place.clock.wallMs() - options.keepWithinMs)
      return;
    const needed = await neededOffsets(place, current, options);
    if (needed === undefined) return;
    const copies = (await directoriesIn(place)).filter(isCopyDirectory).map(copyNamed);
    const neededLogs = new Set(Array.from(needed.keys(), logOf));
    // No point may have named such a log, for example if it was stored by an earlier release or an
    // interrupted run.
    const isLast = (copy: string): boolean => !neededLogs.has(logOf(copy));
    const unneeded = copies.filter((copy) => !needed.has(copy));
    const [title, advice] = ['this run removes these copies', 'No remaining restore point uses them.'];
    listed(title, unneeded.filter(isLast), advice).forEach(options.onWarning);
    for (const copy of unneeded) await change.remove(copy);
    const starts = [...needed].filter(([, offset]) => offset > 0);
    const trimmed = await mapAtOnce(starts, trimmedMax, ([copy, offset]) => {
      options.signal.throwIfAborted();
      return change.trim(copy, offset).catch((error: unknown) => {
        if (!isDamage(error)) throw error;
        options.onWarning(`old records stay in ${place.pathOf(copy)}: ${error.message}`);
      });
    });
    if (unneeded.length > 0 || trimmed.includes(true)) await change.publish();
  };
  await place.change(work, { isOneLog: (await place.kind()) === 'one-log', repairs: false });
}

/** The copies of one log differ only in a number at the end of their names. */
function logOf(copy: string): string {
  return partsOfName(copy).id;
}

/** @returns the first needed offset by the name of each copy; `undefined` if a point is damaged */
async function neededOffsets(
  place: BackupPlace,
  current: BackupContents,
  { signal, onWarning }: Options,
): Promise<ReadonlyMap<string, number> | undefined> {
  const needed = new Map<string, number>();
  for (const point of await pointsFrom(place, current)) {
    signal.throwIfAborted();
    const contents = await point.read().catch(damageOf);
    if (contents instanceof BackupError) {
      onWarning(`no old records are removed, because ${contents.message}. Add --repair to remove this restore point`);
      return undefined;
    }
    for (const log of contents.logs) {
      // The copy of a compacted log has only what the log has.
      const offset = log.compaction === undefined ? (log.firstOffset ?? 0) : 0;
      for (const copy of directoriesOf(log).map(copyNamed))
        needed.set(copy, Math.min(offset, needed.get(copy) ?? offset));
    }
  }
  return needed;
}
