import { baseOffsetOf, nextOffsetOf } from '@commitlog/record';
import { endsEarly } from '../backup-check.js';
import { type BackedUpLog, directoriesOf } from '../backup-contents.js';
import { type BackupPlace, copyNamed } from '../backup-place.js';
import { BackupError } from '../errors.js';
import type { HistoryPart } from '../history-parts.js';
import { type BackedUpCopy, copyInBackup, isDamage, type LogCopy } from '../log-copy.js';
import type { FoundRecords } from './found-cluster.js';
import { withoutUndecided } from './undecided-records.js';

/** Which records of a copy belong to a restore point. */
export interface Extent {
  /** Whether to leave out those that later runs have added, even unfinished ones. */
  readonly isExact: boolean;
  /** Whether to include those that the log no longer had. */
  readonly allRecords: boolean;
}

export const unused: FoundRecords = { copies: [], isUnused: true };

/** The records of a log at a restore point. Those that its copy lacks count as damaged. */
export async function recordsOf(log: BackedUpLog, extent: Extent, place: BackupPlace): Promise<FoundRecords> {
  const { undecided } = log;
  const found = await storedRecords(log, extent, place);
  return undecided ? { ...found, copies: found.copies.map((copy) => withoutUndecided(copy, undecided)) } : found;
}

async function storedRecords(log: BackedUpLog, extent: Extent, place: BackupPlace): Promise<FoundRecords> {
  const copies: BackedUpCopy[] = [];
  try {
    for (const name of directoriesOf(log).map(copyNamed)) {
      const [stored, path] = [await place.read(name, extent.allRecords ? 0 : log.firstOffset), place.pathOf(name)];
      if (stored === undefined) {
        const message = `the backup lacks the records of the log "${log.name}": expected them in ${path}`;
        return { copies: [], unreadable: [new BackupError('wrong-file', message, { path })] };
      }
      copies.push({ ...(await copyInBackup(stored, path)), isClosed: log.isClosed === true });
    }
  } catch (error) {
    if (!isDamage(error)) throw error;
    return { copies: [], unreadable: [error] };
  }
  if (copies.length === 0) return unused;
  const { summary, ...last } = copies.at(-1)!;
  if (summary === undefined) return plainRecords(log, copies.length > 1 ? joined(copies, log) : last, extent);
  // Missing offsets count as damage: their records may be the only ones of their keys.
  const isEndLost = summary.isEndLost && last.nextOffset >= log.nextOffset;
  if (extent.isExact && last.nextOffset > log.nextOffset) return { copies: [compactedBefore(log.nextOffset, last)] };
  return { copies: [{ ...last, nextOffset: Math.max(last.nextOffset, log.nextOffset) }], isEndLost };
}

export function plainRecords(log: BackedUpLog, copy: LogCopy, { isExact, allRecords }: Extent): FoundRecords {
  const { firstOffset: start = copy.firstOffset, nextOffset: end, term } = log;
  const hasNoRecords = copy.firstOffset === copy.nextOffset;
  // A copy without records may end at 0, wherever its log continues.
  if (hasNoRecords && copy.nextOffset <= end) {
    return { copies: [{ ...copy, firstOffset: log.firstOffset ?? end, nextOffset: end, term }] };
  }
  const nextOffset = isExact ? Math.min(end, copy.nextOffset) : copy.nextOffset;
  // If the log was empty, a later run may have begun its copy at a later offset.
  const first = start === end ? Math.max(start, copy.firstOffset) : start;
  const firstOffset = Math.min(first, nextOffset, allRecords ? copy.firstOffset : first);
  const copies = [{ ...copy, firstOffset, nextOffset }];
  if (nextOffset >= end) return { copies };
  const warning = `${endsEarly(log, nextOffset)}: the records in between are lost`;
  return { copies, endsEarly: true, mayLackResults: true, warnings: [warning] };
}

/**
 * The copies around records that the cluster could not read. A repair may have made them overlap.
 */
function joined(copies: readonly LogCopy[], { nextOffset: end }: BackedUpLog): LogCopy {
  const batches = async function* (): AsyncGenerator<Buffer> {
    let nextOffset = 0;
    for (const copy of copies) {
      for await (const batch of copy.batches) {
        if (nextOffsetOf(batch) <= nextOffset) continue;
        nextOffset = nextOffsetOf(batch);
        yield batch;
      }
    }
  };
  const last = copies.at(-1)!;
  const range = { firstOffset: copies[0]!.firstOffset, nextOffset: Math.max(last.nextOffset, end) };
  return { ...last, ...range, batches: { [Symbol.asyncIterator]: batches } };
}

/** The records that the copy of a compacted log has before the end of an earlier point. */
function compactedBefore(end: number, copy: LogCopy): LogCopy {
  const parts = async function* (): AsyncGenerator<HistoryPart> {
    for await (const { firstOffset, nextOffset, batches } of copy.history!.parts) {
      if (firstOffset >= end) return;
      const earlier = batches.filter((batch) => baseOffsetOf(batch) < end);
      yield { firstOffset, nextOffset: Math.min(nextOffset, end), batches: earlier };
    }
  };
  const history = { endOffset: end, parts: { [Symbol.asyncIterator]: parts } };
  return { ...copy, firstOffset: Math.min(copy.firstOffset, end), nextOffset: end, history };
}
