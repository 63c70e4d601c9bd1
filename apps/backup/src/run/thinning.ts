import { type BackedUpLog, type BackupContents, seriesOf } from '../backup-contents.js';
import type { OpenBackup } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { damageOf, type EarlierPoint } from '../points.js';
import { isSchedule } from '../schedule-logs.js';

/*
 * Old restore points are thinned out, so that a year of hourly runs leaves about a hundred. That
 * never removes the last point that has a log or a range of it. The only records that it frees are
 * values which compaction has replaced, and earlier states of schedules.
 */

/** All points of this time stay. */
const recentMs = 86_400_000;
/** An older point may go if the gap that it leaves is at most this share of its age. */
const gapShare = 0.1;

/** A point, and its neighbours in time. */
interface Neighbours<T> {
  readonly previous: T;
  readonly point: T;
  readonly next: T;
}

/**
 * Forgets the points that have become too dense since the last run. So a point that must stay is
 * read only once.
 *
 * @param points oldest first. The last is that of the last run
 */
export async function thinOut(points: readonly EarlierPoint[], { place, change }: OpenBackup): Promise<void> {
  const [lastRunMs, nowMs] = [points.at(-1)?.timeMs ?? 0, place.clock.wallMs()];
  let previous = points[0]!;
  for (let at = 1; at + 1 < points.length; at += 1) {
    const [point, next] = [points[at]!, points[at + 1]!];
    const dueMs = next.timeMs + Math.max(recentMs, (next.timeMs - previous.timeMs) / gapShare);
    const isDue = dueMs > lastRunMs && dueMs <= nowMs;
    if (isDue && (await isDispensable({ previous, point, next }))) await change.forget([point.name]);
    else previous = point;
  }
}

async function isDispensable(points: Neighbours<EarlierPoint>): Promise<boolean> {
  const read = await Promise.all(
    [points.previous, points.point, points.next].map((each) => each.read().catch(damageOf)),
  );
  if (read.some((each) => each instanceof BackupError)) return false;
  const [previous, point, next] = read as [BackupContents, BackupContents, BackupContents];
  // The last point of a cluster, or the last complete one.
  if (next.clusterId !== point.clusterId || (next.isIncomplete && !point.isIncomplete)) return false;
  const byId = ({ logs }: BackupContents): ReadonlyMap<string, BackedUpLog> =>
    new Map(logs.map((log) => [log.id, log]));
  const [earlier, later] = [byId(previous), byId(next)];
  return point.logs.every((log) => isCovered({ previous: earlier.get(log.id), point: log, next: later.get(log.id) }));
}

/** Whether the neighbours of a point have all that it has of a log. */
function isCovered({ previous, point, next }: Neighbours<BackedUpLog | undefined> & { point: BackedUpLog }): boolean {
  if (point.isErased) return true;
  if (next?.name !== point.name || next.nextOffset < point.nextOffset || next.isErased) return false;
  // A deleted log stays in the list for its forks.
  if (next.deleteTimeMs !== point.deleteTimeMs) return false;
  if (point.directory === undefined || isSchedule(point)) return true;
  if (seriesOf(next) !== seriesOf(point)) return false;
  const startOf = ({ firstOffset = 0 }: BackedUpLog): number => firstOffset;
  if (startOf(next) <= startOf(point)) return true;
  // Retention moves the start all the time. Otherwise this is the last point before a trim.
  const isRoutine =
    previous !== undefined && seriesOf(previous) === seriesOf(point) && startOf(previous) < startOf(point);
  return isRoutine && previous.nextOffset >= Math.min(startOf(next), point.nextOffset);
}
