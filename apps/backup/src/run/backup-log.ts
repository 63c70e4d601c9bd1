import { ApiError } from '@commitlog/api';
import type { CommitlogError, LogHandle } from '@commitlog/client';
import { hasErrorCode } from '@commitlog/runtime';
import type { OpenBackup } from '../backup-place.js';
import { isCompactedBackup } from '../compacted-copy.js';
import type { CopyWriter } from '../copy-writer.js';
import { BackupError } from '../errors.js';
import { asStored, type ReadBatch, recordsIn, storedBatch } from './read-batch.js';

/**
 * A log of the cluster does not continue its backup: retention has deleted the next records
 * (`gap`), or it has others.
 */
export class BrokenOff extends BackupError {
  readonly reason: 'gap' | 'other-records';

  constructor(reason: BrokenOff['reason'], message: string, path: string) {
    super('wrong-input', message, { path });
    this.reason = reason;
  }
}

/** The cluster has lost an archived object. The copy ends before it. */
export class UnreadableRecords extends BackupError {
  /** The offset after the object. */
  readonly continueAt: number;
  readonly isCopyEmpty: boolean;

  constructor(continueAt: number, isCopyEmpty: boolean, cause: Error) {
    const advice = 'A backup of the whole cluster continues after such records';
    super('wrong-input', `${cause.message}. ${advice}`, { cause });
    this.continueAt = continueAt;
    this.isCopyEmpty = isCopyEmpty;
  }
}

/** What was done about damage in the backup of a log. */
export interface Repair {
  /** Number of records that were copied again. */
  readonly repaired: number;
  /** A message for each file that stays damaged. */
  readonly damage: readonly string[];
}

/** What was added to the backup of a log. */
export interface Update extends Repair {
  /** Number of added records. */
  readonly added: number;
  /** Number of all records in the backup. It may include the offsets of earlier runs' blanks. */
  readonly records: number;
  /** Whether a blank was added after `listedEnd`. An earlier one may count too. */
  readonly hasBlanks: boolean;
  /** Whether transactions have written to the log recently. */
  readonly hasTransactions?: boolean | undefined;
  /** Their range. Without records, both are the end of the log. */
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** Where the log begins, or 0 if the servers do not say. */
  readonly logStart: number;
  /** A compaction may have removed records before this offset. */
  readonly historyEnd?: number;
  /** Whether nothing can be appended to the log. */
  readonly isClosed: boolean;
}

export interface UpdateOptions {
  /** The id of the log, so that no other log with its name is copied. Default: any. */
  readonly logId?: string | undefined;
  /**
   * Identifies the log among those of all clusters, in 32 hexadecimal digits. It is saved with the
   * copy. Default: unknown, which matches and keeps any saved id.
   */
  readonly sourceId?: string | undefined;
  /** Default: reads what a server has, and then fails unless the leader confirms the end. */
  readonly consistency?: 'committed' | 'linearizable';
  /** Whether to end at an open transaction. Otherwise it gets the client's deadline to end. */
  readonly endsAtStableEnd: boolean;
  /** Where the copy ends according to the backup's list. An interrupted run leaves more. */
  readonly listedEnd?: number | undefined;
  /** Returns where an empty copy begins. Default: at the start of the log. */
  readonly findStart?: () => Promise<number | undefined>;
  /**
   * Whether the last record of the copy may be archived, and is from the log with this id. Then the
   * server compares it, so that the run does not depend on the archive. Default: false.
   */
  readonly isLastArchived?: boolean;
  /** Ends at this offset, which is between two batches. Default: at the end of the log. */
  readonly untilOffset?: number | undefined;
  /** Whether to search all earlier records for damage, and not only the last segment. */
  readonly repairs: boolean;
  readonly signal: AbortSignal;
  readonly onBatch: (batch: ReadBatch, recordsLeft: number) => void;
}

/** A deleted log is read as long as forks need its records. */
const forkSource = true;

/** The records of a log in a backup. They keep their offsets, terms and append times. */
export class BackupLog {
  readonly #path: string;
  readonly #writer: CopyWriter;

  private constructor(path: string, writer: CopyWriter) {
    this.#path = path;
    this.#writer = writer;
  }

  /** @throws LogError if the copy is too damaged to open */
  static async open(copy: string, { place, change }: OpenBackup): Promise<BackupLog> {
    return new BackupLog(place.pathOf(copy), await change.open(copy));
  }

  /** Whether the copy did not exist before. */
  get isNew(): boolean {
    return this.#writer.isNew;
  }

  get isEmpty(): boolean {
    return this.#writer.tail.index === this.#writer.start.index;
  }

  /** Offset of the first record. */
  get firstOffset(): number {
    return this.#writer.start.nextOffset;
  }

  /** Offset after the last record. */
  get nextOffset(): number {
    return this.#writer.tail.nextOffset;
  }

  /** Marks a new copy as begun by a cluster. @returns false if another cluster has begun it */
  async claim(clusterId: string): Promise<boolean> {
    if (this.isEmpty && this.#writer.sourceId === undefined) await this.#writer.saveSourceId(clusterId);
    return (this.#writer.sourceId ?? clusterId) === clusterId;
  }

  /**
   * Adds every record of a log that is not here yet, and verifies what was written. Damaged
   * records are copied again.
   *
   * @throws BrokenOff unless the log continues this backup; UnreadableRecords; BackupError
   *   `wrong-file`
   */
  async update(log: LogHandle, options: UpdateOptions): Promise<Update> {
    const { logId, sourceId, consistency, untilOffset = Number.POSITIVE_INFINITY, signal, onBatch } = options;
    await this.#requireContinuedBy(log, options);
    if (sourceId !== undefined && sourceId !== this.#writer.sourceId) await this.#writer.saveSourceId(sourceId);
    const repair = await this.#repair(log, options);
    const before = this.isEmpty ? undefined : this.nextOffset;
    const hadBlanks = await this.#writer.hasBlanksFrom(options.listedEnd ?? 0);
    const offset = before ?? (await options.findStart?.());
    const from = offset === undefined ? 'start' : { offset };
    const until = { endsAtStableEnd: options.endsAtStableEnd, ...(consistency && { consistency }) };
    const reading = log.read({ from, logId, forkSource, ...asStored, signal, ...until });
    let [isLastAdded, added, blankOffsets] = [false, 0, 0];
    try {
      for await (const batch of reading.batches()) {
        if (reading.compaction?.generation) {
          throw new ApiError('ABORTED', 'the log became compacted during the backup: run the command again');
        }
        if (batch.firstOffset >= untilOffset) break;
        isLastAdded = false;
        await this.#add(batch);
        isLastAdded = true;
        added += recordsIn(batch);
        if (recordsIn(batch) === 0) blankOffsets += batch.nextOffset - batch.firstOffset;
        onBatch(batch, reading.lag ?? 0);
        if (batch.nextOffset >= untilOffset) break;
      }
    } catch (error) {
      // A log without a quorum returns its records before the error. A failed write is final.
      const { code, start = 0, archive } = error as CommitlogError;
      const lost =
        archive?.problem === 'damaged' && new UnreadableRecords(archive.continueAt, this.isEmpty, error as Error);
      if (isLastAdded || (lost && !this.isEmpty)) await this.#writer.sync();
      // A trim has overtaken the run, so the log starts again in a new copy. If this copy is new
      // itself, the run fails: otherwise a fast retention could make it start copies without end.
      if (code === 'OFFSET_OUT_OF_RANGE' && before !== undefined && start > this.nextOffset) throw this.#gapTo(start);
      throw lost || error;
    }
    await this.#writer.sync();
    signal.throwIfAborted();
    await this.#writer.verify?.(before ?? this.firstOffset);
    const isClosed = reading.logClosed && reading.caughtUp;
    const end = reading.nextOffset ?? this.nextOffset;
    const [firstOffset, nextOffset] = this.isEmpty ? [end, end] : [this.firstOffset, this.nextOffset];
    const logStart = Math.min(reading.trimmedOffset ?? 0, nextOffset);
    const counts = {
      added,
      records: nextOffset - firstOffset - blankOffsets,
      hasBlanks: hadBlanks || blankOffsets > 0,
      hasTransactions: reading.hasTransactions,
    };
    return { ...repair, ...counts, firstOffset, nextOffset, logStart, isClosed };
  }

  /** Replaces damaged batches, as far as the cluster still has their records. */
  async #repair(log: LogHandle, { logId, repairs, signal }: UpdateOptions): Promise<Repair> {
    let repaired = 0;
    const damage: string[] = [];
    for (const file of await this.#writer.damage({ readsAll: repairs, signal })) {
      let [fetched, offset] = [0, 0];
      try {
        await file.mend(async function* (before, lastIndex) {
          offset = before.nextOffset;
          let index = before.index + 1;
          const reading = log.read({ from: { offset }, logId, forkSource, ...asStored, signal });
          for await (const batch of reading.batches()) {
            yield storedBatch(batch, index);
            fetched += recordsIn(batch);
            if (index === lastIndex) return;
            index += 1;
          }
        });
        repaired += fetched;
      } catch (error) {
        const isLost = (error as CommitlogError).archive?.problem === 'damaged';
        if (!isLost && !hasErrorCode(error, 'OFFSET_OUT_OF_RANGE', 'mend')) throw error;
        damage.push(`${file.path} is damaged at offset ${offset}, and the cluster no longer has these records`);
      }
    }
    return { repaired, damage };
  }

  /** Stores where the log continues, if the backup has no records that show it. */
  async saveEnd(nextOffset: number, term: number): Promise<void> {
    if (this.isEmpty && nextOffset !== this.nextOffset)
      await this.#writer.reset({ index: 1, term, nextOffset, appendTime: 0 });
  }

  /**
   * Checks that a log has the last record of this backup, and that none is missing in between. The
   * id decides only if that record was trimmed, because a restored log has a new id.
   */
  async #requireContinuedBy(log: LogHandle, options: UpdateOptions): Promise<void> {
    const { logId, sourceId } = options;
    if (this.isEmpty) return await this.#requireEndReachedBy(log, logId);
    const { start, tail } = this.#writer;
    // The cluster was restored from a time before the log became compacted.
    if (isCompactedBackup({ start, end: tail })) throw this.#brokenOff('gap', 'is the copy of a compacted log');
    if (options.isLastArchived) return await this.#requireLineageOf(log, options);
    const offset = this.nextOffset - 1;
    const { term, appendTime } = tail;
    const found = await stampAt(offset, log, logId).catch((error: unknown) => this.#withoutLast(error));
    if (found === undefined) {
      if (sourceId === undefined || [undefined, sourceId].includes(this.#writer.sourceId)) return;
      throw this.#brokenOff('other-records', 'the log that starts there is not the one that was copied');
    }
    if (found.term === term && found.timeMs === appendTime) return;
    throw this.#brokenOff('other-records', `the cluster has another record at offset ${offset}`);
  }

  /** The server checks that no record before the end of this copy is later than its last one. */
  async #requireLineageOf(log: LogHandle, { logId, signal }: UpdateOptions): Promise<void> {
    const { term, appendTime, nextOffset: offset } = this.#writer.tail;
    const from = { offset, lineage: `${term}-${Math.max(0, appendTime)}` };
    try {
      for await (const _ of log.read({ from, limit: 1, logId, forkSource, consistency: 'committed', signal })) break;
    } catch (error) {
      const { archive, logWentBack } = error as CommitlogError;
      if (logWentBack) throw this.#brokenOff('other-records', `the cluster has another record at offset ${offset - 1}`);
      // That concerns the next record.
      if (archive?.problem !== 'damaged') this.#withoutLast(error);
    }
  }

  /** Refuses a log that would lower the stored end, because a restore would then reuse offsets. */
  async #requireEndReachedBy(log: LogHandle, logId: string | undefined): Promise<void> {
    if (this.nextOffset === 0) return;
    await stampAt(this.nextOffset - 1, log, logId).catch((error: CommitlogError) => {
      const { code, start = 0, end = 0, archive } = error;
      if (archive?.problem === 'damaged') return;
      if (code !== 'OFFSET_OUT_OF_RANGE') throw error;
      if (start >= this.nextOffset) return;
      throw this.#brokenOff('other-records', `the log of the cluster ends at offset ${end}`);
    });
  }

  /** @throws BrokenOff unless the log begins exactly after the backup */
  #withoutLast(error: unknown): undefined {
    const { code, start = 0, end = 0, archive } = error as CommitlogError;
    if (archive?.problem === 'damaged') throw this.#brokenOff('gap', 'the cluster cannot read that record');
    if (code !== 'OFFSET_OUT_OF_RANGE') throw error;
    if (start === this.nextOffset) return undefined;
    if (start < this.nextOffset) throw this.#brokenOff('other-records', `the log of the cluster ends at offset ${end}`);
    throw this.#gapTo(start);
  }

  #gapTo(start: number): BrokenOff {
    return this.#brokenOff('gap', `the cluster has deleted the records up to offset ${start - 1}`);
  }

  #brokenOff(reason: BrokenOff['reason'], why: string): BrokenOff {
    const message = `${this.#path} ends at offset ${this.nextOffset}, and ${why}: start another backup in an empty directory or prefix`;
    return new BrokenOff(reason, message, this.#path);
  }

  /** Adds the next records of the log. */
  async #add(read: ReadBatch): Promise<void> {
    const { firstOffset, term, timeMs } = read;
    // The term of `saveEnd` may be higher than that of the first record.
    if (this.isEmpty && (firstOffset !== this.nextOffset || term < this.#writer.tail.term)) {
      await this.#writer.reset({ index: 1, term, nextOffset: firstOffset, appendTime: Math.max(timeMs, 0) });
    }
    await this.#writer.add(storedBatch(read, this.#writer.tail.index + 1));
  }

  close(): Promise<void> {
    return this.#writer.close({ isUsable: true });
  }
}

/** The term and the append time of the record or the blank at an offset. @throws as `get` does */
async function stampAt(
  offset: number,
  log: LogHandle,
  logId: string | undefined,
): Promise<Pick<ReadBatch, 'term' | 'timeMs'>> {
  try {
    return await log.get(offset, { logId, forkSource });
  } catch (error) {
    if (!hasErrorCode(error, 'RECORD_ABORTED')) throw error;
    const reading = log.read({ from: { offset }, limit: 1, logId, forkSource, ...asStored, consistency: 'committed' });
    for await (const blank of reading.batches()) return blank;
    throw error;
  }
}
