import { type BackupContents, keptNameAt } from '../backup-contents.js';
import type { OpenBackup } from '../backup-place.js';
import { logNameOf } from '../erase/known-logs.js';
import { BackupError } from '../errors.js';
import { PointCheck } from '../point-check.js';
import { damageOf, type EarlierPoint, keptPoints } from '../points.js';
import { listed } from '../words.js';
import { type EarlierCopy, formerCopyMs, removeFormerCopies } from './former-copies.js';
import { forgetOldPoints, type OldPointOptions } from './old-points.js';
import { thinOut } from './thinning.js';

export interface PointOptions extends OldPointOptions {
  /** Whether to check all earlier points, and remove what they cannot restore. */
  readonly repairs: boolean;
  /** Points that are older than this are forgotten. Default: they are only thinned out. */
  readonly keepWithinMs?: number | undefined;
  /** How far this machine's clock is ahead. Points are thinned out only if this is 0. */
  readonly clockErrorMs: number;
}

export type KeptPoint = Pick<EarlierPoint, 'name' | 'timeMs'>;

export interface NewPoint {
  readonly timeMs: number;
  /** The names of the logs whose last copy is removed. */
  readonly removedLogs: readonly string[];
  readonly earlierCopies: readonly EarlierCopy[];
}

/** Completes a run: it keeps the current point as an earlier one, and publishes the new one. */
export async function publishPoint(
  { before, after }: { readonly before: BackupContents | undefined; readonly after: BackupContents },
  backup: OpenBackup,
  options: PointOptions & { readonly onKept?: (last: KeptPoint) => void },
): Promise<NewPoint> {
  const { place, change } = backup;
  // A point from the future would count as the newest one until then.
  const pointMs = after.timeMs ?? place.clock.wallMs() - options.clockErrorMs;
  const last = before !== undefined && before.logs.length > 0 ? await keepPoint(before, backup, pointMs) : undefined;
  if (last !== undefined) options.onKept?.(last);
  const timeMs = await unusedTime(pointMs, backup);
  const oldestMs = timeMs - (options.keepWithinMs ?? Number.POSITIVE_INFINITY);
  // However long ago the last run was, there is time to act on the warnings of this one.
  const isOld = (point: KeptPoint): boolean => point.timeMs < oldestMs && point.name !== last?.name;
  const removedLogs = await forgetOldPoints({ newest: after, isOld }, backup, options);
  if (options.repairs) await repairPoints(backup, options);
  if (options.clockErrorMs === 0) await thinOut(await keptPoints(place), backup);
  const erasing = before?.erasing;
  unfinishedErasureWarnings(erasing).forEach(options.onWarning);
  const newest = { ...after, timeMs, erasing, pointsSinceMs: before?.pointsSinceMs ?? timeMs };
  const hasOwnLimit = options.keepWithinMs === undefined && options.clockErrorMs === 0;
  const earlierCopies = await removeFormerCopies(backup, {
    newest,
    oldestMs: hasOwnLimit ? timeMs - formerCopyMs : Number.NEGATIVE_INFINITY,
    onWarning: options.onWarning,
  });
  await change.publish(newest);
  return { timeMs, removedLogs, earlierCopies };
}

function unfinishedErasureWarnings(erasing: BackupContents['erasing'] = []): readonly string[] {
  const names = [...new Set(erasing.map(logNameOf))];
  return listed(
    'the erasure of these logs was interrupted',
    names,
    'To complete it, run `commitlog backup BACKUP --erase NAME` again.',
  );
}

/** Keeps the current point. One stored by an earlier release counts as just made. */
async function keepPoint(contents: BackupContents, backup: OpenBackup, nowMs: number): Promise<KeptPoint> {
  const timeMs = contents.timeMs ?? (await unusedTime(nowMs - 1, backup));
  const name = keptNameAt(timeMs);
  await backup.change.keep(name, { ...contents, erasing: undefined });
  return { name, timeMs };
}

/** The cluster no longer has the state of an earlier point, so its damage cannot be replaced. */
async function repairPoints({ place, change }: OpenBackup, { onWarning }: PointOptions): Promise<void> {
  const check = new PointCheck(place);
  const lacking = new Set<string>();
  for (const { name, read } of await keptPoints(place)) {
    const contents = await read().catch(damageOf);
    if (contents instanceof BackupError) {
      onWarning(`a damaged restore point is removed: ${contents.message}`);
      await change.forget([name]);
      continue;
    }
    const lost = new Set(await check.lackingLogs(contents));
    if (lost.size === 0) continue;
    for (const log of lost) lacking.add(log.name);
    const logs = contents.logs.map((log) => (lost.has(log) ? { ...log, isErased: true } : log));
    await change.keep(name, { ...contents, logs });
  }
  for (const log of lacking) onWarning(`the log "${log}" is removed from the restore points whose records are missing`);
}

/** The time of a point is also its name. */
async function unusedTime(wantedMs: number, { place }: OpenBackup): Promise<number> {
  const names = new Set(await place.keptNames());
  let timeMs = wantedMs;
  while (names.has(keptNameAt(timeMs))) timeMs += 1;
  return timeMs;
}
