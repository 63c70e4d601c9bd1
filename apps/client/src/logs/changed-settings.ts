/** What a change of some settings means for a log's other ones. It must not remove more records. */

import { archiveConflict, type logsV1 } from '@commitlog/api/client';
import { invalid } from '../failures.js';
import type { LogDescription } from '../public/logs.js';

type Change = Pick<logsV1.ChangeLogRequest, 'retention' | 'compaction' | 'enablesCompaction' | 'archive'>;

/**
 * The servers replace `retention` and `compaction` as a whole, so this adds the parts that stay.
 *
 * @param hasAllLimits whether a retention limit that the change leaves out is lifted
 * @throws CommitlogError `INVALID_ARGUMENT` if the log's retention would defeat the change
 */
export function completedChange(change: Change, log: LogDescription, hasAllLimits: boolean): Change {
  const { retention: given, compaction, enablesCompaction, archive } = change;
  const before = { maxAgeMs: wire(log.retention.maxAgeMs), maxBytes: wire(log.retention.maxBytes) };
  const retention =
    given === undefined || hasAllLimits || !hasLimit(given)
      ? given
      : { maxAgeMs: given.maxAgeMs ?? before.maxAgeMs, maxBytes: given.maxBytes ?? before.maxBytes };
  // The servers refuse to compact a log with an archive.
  const turnsCompactionOn = enablesCompaction && log.compaction === undefined && log.archive === undefined;
  const { maxAgeMs, maxBytes } = retention ?? before;
  if (turnsCompactionOn && (maxAgeMs !== given?.maxAgeMs || maxBytes !== given?.maxBytes)) {
    const limit = maxAgeMs === given?.maxAgeMs ? 'maxBytes' : 'maxAge';
    throw invalid(
      `compact: the retention limit ${limit} of "${log.name}" would also remove the current value of a key. To keep all keys, pass retention: {}. To keep the limit, repeat it`,
    );
  }
  if (archive !== undefined || maxAgeMs !== before.maxAgeMs) {
    requireTimeToArchive(retention ?? before, archive ?? { afterMs: wire(log.archive?.afterMs) });
  }
  const times = compaction && {
    minAgeMs: compaction.minAgeMs ?? wire(log.compaction?.minAgeMs),
    tombstoneMs: compaction.tombstoneMs ?? wire(log.compaction?.tombstoneMs),
  };
  return { retention, compaction: times };
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireTimeToArchive({ maxAgeMs }: logsV1.Retention = {}, { afterMs }: logsV1.Archive = {}): void {
  const conflict = archiveConflict(maxAgeMs, afterMs);
  if (conflict !== undefined) throw invalid(conflict);
}

function hasLimit({ maxAgeMs, maxBytes }: logsV1.Retention): boolean {
  return maxAgeMs !== undefined || maxBytes !== undefined;
}

function wire(value: number | undefined): bigint | undefined {
  return value === undefined ? undefined : BigInt(value);
}
