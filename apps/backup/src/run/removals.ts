import { type BackedUpLog, type BackupContents, ownStartOf } from '../backup-contents.js';
import type { UpdatedLog } from './log-update.js';

/** Records that a log has lost before any run could copy them. */
export interface Gap {
  readonly log: string;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** @param entries the entries of the last run, by the id that their log has in the cluster */
export function gapsOf(logs: readonly UpdatedLog[], entries: ReadonlyMap<string, BackedUpLog>): readonly Gap[] {
  return logs.flatMap(({ entry: { id, name, firstOffset = 0 }, firstOffset: copyStart }) => {
    const old = entries.get(id);
    if (old === undefined) return [];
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
    (log) => exists(log) && !remaining.has(log.id) && (log.ttlMs ?? log.expireTimeMs) === undefined,
  );
  const names = vanished.map(({ name, partition }) => (partition && !wholes.has(partition.id) ? partition.name : name));
  return [...new Set(names)];
}
