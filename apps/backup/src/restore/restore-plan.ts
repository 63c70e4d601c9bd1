import type { LogToRestore, RecordsToRestore } from '@commitlog/agent';
import type { OffsetRange } from '../history-parts.js';
import { archiveProblemAt, type LogCopy } from '../log-copy.js';
import { isSchedule } from '../schedule-logs.js';
import type { FoundRecords } from './found-cluster.js';
import { hasLaterOutcome, intactRecords, type Side } from './intact-records.js';
import { restorableLogs } from './restorable-logs.js';
import type { RestoreSource } from './restore-source.js';

/** Records that a restore leaves out because of damage. */
export interface Loss {
  readonly log: string;
  /** Absent if the whole log is lost. */
  readonly firstOffset?: number;
  /** Absent if the end of the log is unknown. */
  readonly nextOffset?: number;
  /** The records that cannot be read, if the others can. */
  readonly damaged?: readonly OffsetRange[];
  readonly reason: string;
}

/** What a restore writes, and what it cannot. */
export interface RestorePlan {
  /** The log `default`. */
  readonly first: RecordsToRestore;
  readonly others: readonly LogToRestore[];
  /** Logs whose records only other nodes have. */
  readonly missing: readonly string[];
  readonly lost: readonly Loss[];
  readonly warnings: readonly string[];
}

interface Options {
  readonly keep: Side;
  /** Whether to read no copy that describes itself. Its damage then fails the later read. */
  readonly trustsCopies?: boolean;
  readonly signal: AbortSignal;
  readonly onProgress: (log: string) => void;
}

const lostKeys = ', so keys that were last set or deleted there are missing or have earlier values';
const noRecords: RecordsToRestore = { batches: { async *[Symbol.asyncIterator]() {} } };

/**
 * Decides which copy supplies which records. By default it reads them all once, so that all damage
 * is known before anything is written.
 *
 * @throws LogError if a source is in use; BackupError if a needed archive cannot be read
 */
export async function planRestore(source: RestoreSource, options: Options): Promise<RestorePlan> {
  const missing: string[] = [];
  const lost: Loss[] = [];
  const warnings = new Set(source.warnings);
  const plan = async (log: string, found: FoundRecords, isCompacted = false): Promise<RecordsToRestore | undefined> => {
    options.signal.throwIfAborted();
    options.onProgress(log);
    const { copies, unreadable = [], isUnused, isEndLost, mayLackResults } = found;
    const [newest, ...older] = copies;
    if (newest === undefined) {
      if (unreadable[0] !== undefined) lost.push({ log, reason: unreadable[0].message });
      else if (isUnused) return noRecords;
      else missing.push(log);
      return undefined;
    }
    for (const warning of found.warnings ?? []) warnings.add(warning);
    for (const { message } of unreadable) warnings.add(`a copy is not used, and may have newer records: ${message}`);
    const backup = older.find((copy) => hasLaterOutcome(copy, newest));
    if (backup !== undefined && backup.nextOffset < newest.nextOffset) {
      warnings.add(
        `only the backup has the outcome of a transaction in the log "${log}". Any of its records from offset ${backup.nextOffset} on are restored as aborted: name more nodes to keep them`,
      );
    }
    const { records, losses } = await intactRecords(newest, older, { ...options, isCompacted });
    // One side of the damage would repeat deliveries, or lack the snapshot that it needs.
    if (isSchedule({ name: log }) && (losses.length > 0 || isEndLost || found.endsEarly)) {
      lost.push({ log, reason: `a schedule is restored only whole, and ${newest.dir} lacks some of its records` });
      return undefined;
    }
    for (const loss of losses) {
      const { firstOffset } = loss.damaged[0]!;
      for (const { archive } of copies)
        if (archive && firstOffset < archive.endOffset) await archive.requireBucket(log);
      const reason = `${causeOf(loss.damaged, newest)}${isCompacted ? lostKeys : ''}`;
      lost.push({ log, ...loss, reason: archiveProblemAt(newest, firstOffset) ?? reason });
    }
    if (isEndLost)
      lost.push({ log, firstOffset: newest.nextOffset, reason: 'a damaged entry hides the end of the log' });
    return { ...records, ...(mayLackResults && { mayLackResults }) };
  };
  const { emptyAt = { nextOffset: 0, term: 1 }, ...first } = (await plan('default', source.first)) ?? noRecords;
  const others: LogToRestore[] = [];
  for (const { log, found } of source.others) {
    // A backup whose list is lost has no settings.
    const compaction = log.settings.compaction ?? (found.copies[0]?.history && {});
    const records = await plan(log.name, found, compaction !== undefined);
    const settings = { ...log.settings, ...(compaction && { compaction }) };
    if (records !== undefined) others.push({ ...log, settings, ...records });
  }
  // A backup stored by an earlier release lacks the end of a fully trimmed log, and a restore at 0
  // would use its offsets again.
  const hasNothing = emptyAt.nextOffset === 0 && others.length === 0 && (source.isOneLog || source.nodes > 0);
  return {
    first: hasNothing ? first : { ...first, emptyAt },
    others: restorableLogs(others),
    missing: missing.sort(),
    lost: lost.sort((one, other) => one.log.localeCompare(other.log, 'en')),
    warnings: [...warnings],
  };
}

function causeOf(
  damaged: readonly OffsetRange[],
  { dir, undecidedOffset = Number.POSITIVE_INFINITY }: LogCopy,
): string {
  return damaged.some(({ nextOffset }) => nextOffset > undecidedOffset)
    ? `damage in ${dir} hides which records are committed`
    : `cannot read the batches in ${dir}`;
}
