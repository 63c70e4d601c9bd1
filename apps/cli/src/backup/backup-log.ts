import { ApiError } from '@commitlog/api';
import type { Commitlog, CommitlogError, RecordBatch } from '@commitlog/client';
import { type LogError, slicesAndDamage } from '@commitlog/log';
import {
  batchBytesMaxLargest,
  batches,
  compressBatch,
  countOf,
  encodeBatch,
  nextOffsetOf,
  stampBatch,
} from '@commitlog/record';
import { CommandError } from '../errors.js';
import type { World } from '../world.js';
import { BackupWriter } from './backup-writer.js';
import { isCompactedBackup } from './compacted-copy.js';
import type { Draft } from './drafts.js';

type Components = Pick<World, 'files' | 'clock'>;

/** The storage id of a backup that has no id of its source. */
const unknownSource = '0'.repeat(32);

/**
 * A log of the cluster does not continue its backup: retention has deleted the next records
 * (`gap`), or it has others.
 */
export class BrokenOff extends CommandError {
  readonly reason: 'gap' | 'other-records';

  constructor(reason: BrokenOff['reason'], message: string, path: string) {
    super('wrong-input', message, { path });
    this.reason = reason;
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
  /** Number of all records in the backup. */
  readonly records: number;
  /** Their range. Without records, both are the end of the log. */
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** Whether nothing can be appended to the log. */
  readonly isClosed: boolean;
}

export interface UpdateOptions {
  /** The id of the log, so that no other log with its name is copied. Default: any. */
  readonly logId?: string | undefined;
  /**
   * Identifies the log among those of all clusters, in 32 hexadecimal digits. It is saved as the
   * storage id of the directory. Default: unknown, which matches and keeps any saved id.
   */
  readonly sourceId?: string | undefined;
  /** Default: reads what a server has, and then fails unless the leader confirms the end. */
  readonly consistency?: 'committed' | 'linearizable';
  /** Ends after the batch that reaches this offset. Default: at the end of the log. */
  readonly untilOffset?: number | undefined;
  /** Whether to search all earlier records for damage, and not only the last segment. */
  readonly repairs: boolean;
  readonly signal: AbortSignal;
  readonly onBatch: (batch: RecordBatch<Uint8Array>, recordsLeft: number) => void;
}

/** A deleted log is read as long as forks need its records. */
const forkSource = true;

/**
 * The records of a log in a directory, in the format of `@commitlog/log`. They keep their offsets,
 * terms and append times.
 */
export class BackupLog {
  readonly #dir: string;
  readonly #with: Components;
  #writer: BackupWriter;

  private constructor(dir: string, writer: BackupWriter, components: Components) {
    this.#dir = dir;
    this.#writer = writer;
    this.#with = components;
  }

  /** See {@link BackupWriter.open}. */
  static async open(dir: string, world: Components, draft?: Draft): Promise<BackupLog> {
    return new BackupLog(dir, await BackupWriter.open(dir, world, draft), world);
  }

  get isEmpty(): boolean {
    return this.#writer.log.tail.index === this.#writer.log.start.index;
  }

  /** Offset of the first record. */
  get firstOffset(): number {
    return this.#writer.log.start.nextOffset;
  }

  /** Offset after the last record. */
  get nextOffset(): number {
    return this.#writer.log.tail.nextOffset;
  }

  /**
   * Adds every record of a log that is not here yet, and verifies what was written. Damaged
   * records are copied again.
   *
   * @throws BrokenOff unless the log continues this backup; CommandError `wrong-file`
   */
  async update(log: Commitlog, options: UpdateOptions): Promise<Update> {
    const { logId, sourceId, consistency, untilOffset = Number.POSITIVE_INFINITY, signal, onBatch } = options;
    await this.#requireContinuedBy(log, logId, sourceId);
    const { hardState } = this.#writer.log;
    if (sourceId !== undefined && sourceId !== hardState.storageId)
      await this.#writer.log.saveHardState({ ...hardState, storageId: sourceId });
    const repair = await this.#repair(log, options);
    const before = this.isEmpty ? undefined : this.nextOffset;
    const from = before === undefined ? 'start' : { offset: before };
    const reading = log.read({ from, logId, forkSource, signal, ...(consistency && { consistency }) });
    try {
      for await (const batch of reading.batches()) {
        if (reading.compaction?.generation) {
          throw new ApiError('ABORTED', 'the log became compacted during the backup: run the command again');
        }
        await this.#add(batch);
        onBatch(batch, reading.lag ?? 0);
        if (batch.nextOffset >= untilOffset) break;
      }
    } catch (error) {
      // A log without a quorum returns its records before the error.
      if (this.#writer.hasUnwritten) await this.#writer.sync();
      throw error;
    }
    await this.#writer.sync();
    signal.throwIfAborted();
    const added = await this.#verifiedFrom(before ?? this.firstOffset);
    const isClosed = reading.logClosed && reading.caughtUp;
    const end = reading.nextOffset ?? this.nextOffset;
    const [firstOffset, nextOffset] = this.isEmpty ? [end, end] : [this.firstOffset, this.nextOffset];
    return { ...repair, added, records: nextOffset - firstOffset, firstOffset, nextOffset, isClosed };
  }

  /** Replaces damaged batches, as far as the cluster still has their records. */
  async #repair(log: Commitlog, { logId, repairs, signal }: UpdateOptions): Promise<Repair> {
    const own = this.#writer.log;
    const all = { first: own.start.index + 1, last: own.tail.index };
    // A log remembers the damage that a read finds.
    if (repairs) for await (const _ of slicesAndDamage(own, all)) signal.throwIfAborted();
    let repaired = 0;
    const damage: string[] = [];
    for (const [segmentId, file] of new Map(own.damage.map((hole) => [hole.segmentId, hole.file]))) {
      let [fetched, offset] = [0, 0];
      try {
        await own.mend(segmentId, async function* (firstIndex, lastIndex) {
          offset = (await own.positionAt(firstIndex - 1)).nextOffset;
          let index = firstIndex;
          for await (const batch of log.read({ from: { offset }, logId, forkSource, signal }).batches()) {
            yield storedBatch(batch, index);
            fetched += batch.records.length;
            if (index === lastIndex) return;
            index += 1;
          }
        });
        repaired += fetched;
      } catch (error) {
        const { code } = error as CommitlogError | LogError;
        if (code !== 'OFFSET_OUT_OF_RANGE' && code !== 'mend') throw error;
        damage.push(`${this.#dir}/${file} is damaged at offset ${offset}, and the cluster no longer has these records`);
      }
    }
    return { repaired, damage };
  }

  /** Stores where the log continues, if the backup has no records that show it. */
  async saveEnd(nextOffset: number, term: number): Promise<void> {
    if (this.isEmpty && nextOffset !== this.nextOffset)
      await this.#writer.log.reset({ index: 1, term, nextOffset, appendTime: 0 });
  }

  /**
   * Checks that a log has the last record of this backup, and that none is missing in between. The
   * id decides only if that record was trimmed, because a restored log has a new id.
   */
  async #requireContinuedBy(log: Commitlog, logId: string | undefined, sourceId: string | undefined): Promise<void> {
    if (this.isEmpty) return await this.#requireEndReachedBy(log, logId);
    const { start, tail } = this.#writer.log;
    // The cluster was restored from a time before the log became compacted.
    if (isCompactedBackup({ start, end: tail })) throw this.#brokenOff('gap', 'is the copy of a compacted log');
    const offset = this.nextOffset - 1;
    const { term, appendTime } = tail;
    const found = await log.get(offset, { logId, forkSource }).catch((error: unknown) => this.#withoutLast(error));
    if (found === undefined) {
      if (sourceId === undefined || [unknownSource, sourceId].includes(this.#writer.log.hardState.storageId)) return;
      throw this.#brokenOff('other-records', 'the log that starts there is not the one that was copied');
    }
    if (found.term === term && found.timeMs === appendTime) return;
    throw this.#brokenOff('other-records', `the cluster has another record at offset ${offset}`);
  }

  /** Refuses a log that would lower the stored end, because a restore would then reuse offsets. */
  async #requireEndReachedBy(log: Commitlog, logId: string | undefined): Promise<void> {
    if (this.nextOffset === 0) return;
    await log.get(this.nextOffset - 1, { logId, forkSource }).catch((error: CommitlogError) => {
      const { code, start = 0, end = 0 } = error;
      if (code !== 'OFFSET_OUT_OF_RANGE') throw error;
      if (start >= this.nextOffset) return;
      throw this.#brokenOff('other-records', `the log of the cluster ends at offset ${end}`);
    });
  }

  /** @throws BrokenOff unless the log begins exactly after the backup */
  #withoutLast(error: unknown): undefined {
    const { code, start = 0, end = 0 } = error as CommitlogError;
    if (code !== 'OFFSET_OUT_OF_RANGE') throw error;
    if (start === this.nextOffset) return undefined;
    if (start < this.nextOffset) throw this.#brokenOff('other-records', `the log of the cluster ends at offset ${end}`);
    throw this.#brokenOff('gap', `the cluster has deleted the records up to offset ${start - 1}`);
  }

  #brokenOff(reason: BrokenOff['reason'], why: string): BrokenOff {
    const message = `${this.#dir} ends at offset ${this.nextOffset}, and ${why}: start another backup in an empty directory`;
    return new BrokenOff(reason, message, this.#dir);
  }

  /** Adds the next records of the log. */
  async #add(read: RecordBatch<Uint8Array>): Promise<void> {
    const { firstOffset, term, timeMs } = read;
    const isFirst = this.isEmpty && !this.#writer.hasUnwritten;
    // The term of `saveEnd` may be higher than that of the first record.
    if (isFirst && (firstOffset !== this.nextOffset || term < this.#writer.log.tail.term)) {
      await this.#writer.log.reset({ index: 1, term, nextOffset: firstOffset, appendTime: Math.max(timeMs, 0) });
    }
    await this.#writer.add(storedBatch(read, this.#writer.nextIndex));
    if (this.#writer.hasUnwritten || !this.#writer.isDraft) return;
    // So that the next run continues a long copy after a crash.
    await this.close();
    this.#writer = await BackupWriter.open(this.#dir, this.#with);
  }

  /**
   * Reads the records from an offset again, which verifies their checksums. @returns their number
   */
  async #verifiedFrom(offset: number): Promise<number> {
    if (offset >= this.nextOffset) return 0;
    let count = 0;
    let expected = offset;
    for await (const { bytes } of this.#writer.log.slices({ from: { offset } })) {
      for (const batch of batches(bytes, { batchBytesMax: batchBytesMaxLargest })) {
        count += countOf(batch);
        expected = nextOffsetOf(batch);
      }
    }
    if (expected === this.nextOffset) return count;
    throw new CommandError('wrong-file', `${this.#dir} ends at offset ${expected}, expected ${this.nextOffset}`);
  }

  close(): Promise<void> {
    return this.#writer.close({ isUsable: true });
  }
}

/** The same records always give the same bytes, which a repair relies on. */
export function storedBatch(
  { records, firstOffset, term, timeMs, isCompressed }: RecordBatch<Uint8Array>,
  index: number,
): Buffer {
  const inputs = records.map(({ value, key, headers, producerTimeMs: time }) => ({ value, key, headers, time }));
  const plain = encodeBatch(inputs, { batchBytesMax: batchBytesMaxLargest });
  const batch = isCompressed ? compressBatch(plain) : plain;
  stampBatch(batch, { index, term, baseOffset: firstOffset, appendTime: timeMs });
  return batch;
}
