import { type BackedUpLog, type BackupContents, ownStartOf } from '../backup-contents.js';
import { isSchedule } from '../schedule-logs.js';
import { listed, offsetsOf, timeText } from '../words.js';
import type { UpdatedLog } from './log-update.js';
import type { KeptPoint } from './new-point.js';

/** Records that a log has lost before any run could copy them. */
export interface Gap {
  readonly log: string;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** What the cluster no longer has of the last run, or after it. */
export interface Removals {
  readonly gaps: readonly Gap[];
  /** The logs that were deleted. */
  readonly vanished: readonly string[];
  /** A message for each thing that a restored cluster lacks. */
  readonly losses: readonly string[];
}

export function removalWarnings({ losses, gaps, vanished }: Removals, last: KeptPoint): string[] {
  const at = `--at ${timeText(last.timeMs)}`;
  return [
    ...listed(
      'the backup now follows a cluster that may have been restored from an older state',
      losses,
      `A restore with ${at} gets the earlier logs and cursors. If this is the wrong cluster, run this command again with the right one.`,
    ),
    ...listed(
      'the backup has a gap, because these records were removed before a run could copy them',
      gaps.map((gap) => `the log "${gap.log}", offsets ${offsetsOf(gap)}`),
      `To restore the records before the gap, add ${at}. To prevent gaps, back up more often.`,
    ),
    ...listed(
      'these logs have vanished since the last run',
      vanished,
      'To get one back, use `commitlog log restore NAME --from BACKUP` while a restore point still has it.',
    ),
  ];
}

/** @param entries the entries of the last run, by the id that their log has in the cluster */
export function gapsOf(logs: readonly UpdatedLog[], entries: ReadonlyMap<string, BackedUpLog>): readonly Gap[] {
  return logs.flatMap(({ entry: { id, name, firstOffset = 0 }, firstOffset: copyStart }) => {
    const old = entries.get(id);
    if (old === undefined || isSchedule(old)) return [];
    const gap = {
      firstOffset: Math.max(old.nextOffset, ownStartOf(old)),
      nextOffset: Math.min(firstOffset, copyStart),
    };
    return gap.nextOffset > gap.firstOffset ? { log: name, ...gap } : [];
  });
}

/** The names of the logs and partitioned logs that were deleted since the last run. */
export function vanishedOf(
  before: BackupContents,
  after: BackupContents,
  entries: ReadonlyMap<string, BackedUpLog>,
): readonly string[] {
  const exists = ({ deleteTimeMs }: BackedUpLog): boolean => deleteTimeMs === undefined;
  const remaining = new Set(after.logs.filter(exists).map(({ id }) => entries.get(id)?.id ?? id));
  const wholes = new Set(after.logs.map(({ partition }) => partition?.id));
  // A stream with a time to live is meant to vanish.
  const vanished = before.logs.filter(
    (log) => exists(log) && !isSchedule(log) && !remaining.has(log.id) && (log.ttlMs ?? log.expireTimeMs) === undefined,
  );
  const names = vanished.map(({ name, partition }) => (partition && !wholes.has(partition.id) ? partition.name : name));
  return [...new Set(names)];
}
