import { isDeepStrictEqual } from 'node:util';
import type { ReplicaCopy } from '@commitlog/agent';
import { LogError, type ReadOnlyLog, readLog } from '@commitlog/log';
import { batchBytesMaxLargest, batches, batchTypes, typeOf } from '@commitlog/record';
import type { StoredCopy } from './backup-place.js';
import { type CopySummary, endOf, isCompactedBackup, partsOf, summaryOf } from './compacted-copy.js';
import type { BackupComponents } from './components.js';
import { BackupError } from './errors.js';
import type { CopiedHistory } from './history-parts.js';

type Components = Pick<BackupComponents, 'files'>;

/** The records of a log in a backup, or in one replica. */
export interface LogCopy extends Pick<ReplicaCopy, 'openOffsets' | 'undecidedOffset'> {
  readonly dir: string;
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** The term of the last entry, which need not have records. */
  readonly term: number;
  readonly isClosed: boolean;
  /** Set for a backup among the copies of nodes. It has only decided transactions. */
  readonly isBackup?: true;
  /** Set if a restore point blanks some records: the copy with them. They have committed since. */
  readonly committed?: LogCopy;
  /** The readable data batches. Damage leaves gaps. Each iteration reads them again. */
  readonly batches: AsyncIterable<Buffer>;
  /** Of a compacted log. It replaces the `batches` before its end. */
  readonly history?: CopiedHistory | undefined;
  /** Of a replica whose first `batches` are in a bucket. */
  readonly archive?: {
    readonly endOffset: number;
    /** The last batch of each object. The replica knows them without the bucket. */
    readonly objects: readonly { readonly term: number; readonly nextOffset: number }[];
    /** The cause of the first gap that `batches` has had there. */
    readonly problem: () => string | undefined;
    /** Keeps a missing or wrong address from counting as damage. @throws BackupError `usage` */
    readonly requireBucket: (log: string) => Promise<void>;
  };
}

/** A log in the backup of a cluster. */
export interface BackedUpCopy extends LogCopy {
  /** Present if the log is compacted. */
  readonly summary?: CopySummary;
}

interface LogPlace {
  readonly dir: string;
  readonly cluster?: string;
}

/**
 * Opens the directory of a log for reading.
 *
 * @throws LogError if it cannot be read
 */
export async function storedIn(dir: string, components: Components): Promise<StoredCopy> {
  const log = await readLog({ dir }, components);
  return { start: log.start, end: log.end, entries: entriesIn({ dir }, components, log) };
}

/** A log in the backup of a cluster. A compacted log without a summary is read to its end. */
export async function copyInBackup(stored: StoredCopy, dir: string): Promise<BackedUpCopy> {
  if (!isCompactedBackup(stored)) return plainCopyOf(stored, dir);
  const summary = stored.summary ?? (await summaryOf(stored));
  const [firstOffset, nextOffset] = [summary.head?.firstOffset ?? 0, endOf(summary)];
  return {
    ...{ dir, firstOffset, nextOffset, term: summary.last?.term ?? 1, isClosed: false, summary },
    batches: { async *[Symbol.asyncIterator]() {} },
    history: {
      endOffset: nextOffset,
      last: summary.isDamaged ? undefined : summary.last,
      parts: { [Symbol.asyncIterator]: () => partsOf(stored, firstOffset) },
    },
  };
}

/** A log that must neither be compacted nor have markers of transactions. */
export function plainCopyOf(stored: StoredCopy, dir: string): LogCopy {
  const { start, end } = stored;
  const entries = async function* (): AsyncGenerator<Buffer> {
    for await (const entry of stored.entries) {
      if (typeOf(entry) === batchTypes.kept || typeOf(entry) === batchTypes.switch) {
        const message = `${dir} has a compacted log, which cannot become "default": name the whole backup or data directory, and add --log NAME`;
        throw new BackupError('wrong-file', message, { path: dir });
      }
      if (typeOf(entry) === batchTypes.marker) {
        const message = `${dir} has transactions, and does not say by itself which records are aborted: name the whole data directory`;
        throw new BackupError('wrong-file', message, { path: dir });
      }
      yield entry;
    }
  };
  const extent = { firstOffset: start.nextOffset, nextOffset: end.nextOffset, term: end.term };
  return { dir, ...extent, isClosed: false, batches: dataIn({ [Symbol.asyncIterator]: entries }) };
}

/** Reads the intact entries of a log, without changing its files. */
export function entriesIn(place: LogPlace, components: Components, found?: ReadOnlyLog): AsyncIterable<Buffer> {
  let log = found;
  return {
    async *[Symbol.asyncIterator]() {
      log ??= await readLog(place, components);
      yield* readEntries(log, place, components);
    },
  };
}

export function dataIn(entries: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  return {
    async *[Symbol.asyncIterator]() {
      for await (const entry of entries) if (typeOf(entry) === batchTypes.data) yield entry;
    },
  };
}

/** Why a copy lacks this offset, if it is an archived one. */
export function archiveProblemAt({ archive }: LogCopy, offset: number): string | undefined {
  return archive !== undefined && offset < archive.endOffset ? archive.problem() : undefined;
}

/** Whether the files of a log are damaged or missing, and not only locked or forbidden. */
export function isDamage(error: unknown): error is LogError {
  return error instanceof LogError && ['corrupt', 'damaged', 'wrong-directory'].includes(error.code);
}

async function* readEntries(
  log: ReadOnlyLog,
  place: LogPlace,
  components: Components,
): AsyncGenerator<Buffer, void, undefined> {
  let index = log.start.index;
  try {
    for await (const bytes of log.slices({ skipsDamage: true })) {
      for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
        index += 1;
        yield batch;
      }
    }
  } catch (error) {
    await requireUnchanged(log, place, components);
    throw error;
  }
  if (index < log.end.index) await requireUnchanged(log, place, components);
}

/**
 * A log is read without a lock. Batches that another process removes meanwhile look like damage.
 *
 * @throws LogError `locked` if another process has the log open, or has changed its range
 */
async function requireUnchanged({ start, end }: ReadOnlyLog, place: LogPlace, components: Components): Promise<void> {
  const now = await readLog(place, components).catch((error: unknown) => {
    if (error instanceof LogError && error.code === 'locked') throw error;
  });
  if (now !== undefined && !isDeepStrictEqual([now.start, now.end], [start, end])) throw changedError(place.dir);
}

export function changedError(dir: string): LogError {
  const message = `${dir} was changed while it was read: stop the process that writes to it, remove the new directory, then try again`;
  return new LogError('locked', message, { path: dir });
}
