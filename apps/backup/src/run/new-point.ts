import { type BackupContents, keptNameAt } from '../backup-contents.js';
import type { OpenBackup } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { damageOf, type EarlierPoint, earlierPoints } from '../points.js';
import { thinOut } from './thinning.js';

export interface PointOptions {
  /** Whether to read all earlier points, and forget the damaged ones. */
  readonly repairs: boolean;
  /** Points that are older than this are forgotten. Default: they are only thinned out. */
  readonly keepWithinMs?: number | undefined;
  readonly onWarning: (message: string) => void;
}

export interface NewPoint {
  readonly timeMs: number;
  /** The point of the last run, if there was one. */
  readonly previous: { readonly name: string; readonly timeMs: number } | undefined;
}

/** Completes a run: it keeps the current point as an earlier one, and publishes the new one. */
export async function publishPoint(
  { before, after }: { readonly before: BackupContents | undefined; readonly after: BackupContents },
  backup: OpenBackup,
  { repairs, keepWithinMs = Number.POSITIVE_INFINITY, onWarning }: PointOptions,
): Promise<NewPoint> {
  const { place, change } = backup;
  const previous = before !== undefined && before.logs.length > 0 ? await keepPoint(before, backup) : undefined;
  const timeMs = await unusedTime(place.clock.wallMs(), backup);
  const points: EarlierPoint[] = [];
  const forgotten: string[] = [];
  for (const point of await earlierPoints(place, undefined)) {
    const isOld = point.timeMs < timeMs - keepWithinMs;
    const found = repairs && !isOld ? await point.read().catch(damageOf) : undefined;
    if (found instanceof BackupError) onWarning(`a damaged restore point is removed: ${found.message}`);
    if (isOld || found instanceof BackupError) forgotten.push(point.name);
    else points.push(point);
  }
  await change.forget(forgotten);
  await thinOut(points, backup);
  const pointsSinceMs = before?.pointsSinceMs ?? timeMs;
  await change.publish({ ...after, timeMs, pointsSinceMs });
  return { timeMs, previous };
}

/** Keeps the current point. One of an earlier release counts as just made. */
export async function keepPoint(
  contents: BackupContents,
  backup: OpenBackup,
): Promise<NonNullable<NewPoint['previous']>> {
  const timeMs = contents.timeMs ?? (await unusedTime(backup.place.clock.wallMs() - 1, backup));
  const name = keptNameAt(timeMs);
  await backup.change.keep(name, contents);
  return { name, timeMs };
}

/** The time of a point is also its name. */
async function unusedTime(wantedMs: number, { place }: OpenBackup): Promise<number> {
  const names = new Set(await place.keptNames());
  let timeMs = wantedMs;
  while (names.has(keptNameAt(timeMs))) timeMs += 1;
  return timeMs;
}
