import { type BackedUpLog, type BackupContents, identitiesOf } from '../backup-contents.js';
import type { OpenBackup } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { damageOf, type EarlierPoint, keptPoints } from '../points.js';
import { isSchedule } from '../schedule-logs.js';
import { listed } from '../words.js';

export interface OldPointOptions {
  readonly onWarning: (message: string) => void;
}

/**
 * Forgets the old points. It first names the logs that no other point has, because the run may fail
 * afterwards, and no later one would find them.
 *
 * @param newest the point that the run is about to publish
 * @returns the names of the logs whose last copy is removed
 */
export async function forgetOldPoints(
  { newest, isOld }: { readonly newest: BackupContents; readonly isOld: (point: EarlierPoint) => boolean },
  { place, change }: OpenBackup,
  { onWarning }: OldPointOptions,
): Promise<readonly string[]> {
  const points = await keptPoints(place);
  const old = points.filter(isOld);
  if (old.length === 0) return [];
  const lastCopies = await lastCopiesIn(points, newest);
  const names = [...new Set(old.flatMap((point) => lastCopies.get(point) ?? []))];
  const advice = 'They vanished longer ago than the time of --keep-within.';
  listed('this run removes the last copy of these logs', names, advice).forEach(onWarning);
  await change.forget(old.map(({ name }) => name));
  return names;
}

/** The names of the logs that each point has, and no later one. Other points are left out. */
async function lastCopiesIn(
  points: readonly EarlierPoint[],
  newest: BackupContents,
): Promise<ReadonlyMap<EarlierPoint, readonly string[]>> {
  const lastCopies = new Map<EarlierPoint, readonly string[]>();
  const later = new Set(restorableLogs(newest).flatMap(identitiesOf));
  for (const point of points.toReversed()) {
    const contents = await point.read().catch(damageOf);
    if (contents instanceof BackupError) continue;
    const logs = restorableLogs(contents);
    const vanished = logs.filter((log) => !identitiesOf(log).some((identity) => later.has(identity)));
    const names = vanished.map(({ name, partition }) => partition?.name ?? name);
    if (names.length > 0) lastCopies.set(point, names);
    for (const identity of logs.flatMap(identitiesOf)) later.add(identity);
  }
  return lastCopies;
}

/** A deleted log stays in the list only for its forks. The name of a log includes its schedule. */
function restorableLogs({ logs }: BackupContents): readonly BackedUpLog[] {
  return logs.filter((log) => !log.isErased && log.deleteTimeMs === undefined && !isSchedule(log));
}
