import { ApiError } from '@commitlog/api';
import type { CommitlogError, LogHandle, Reading, RecordBatch } from '@commitlog/client';
import type { LogPosition } from '@commitlog/log';
import {
  type CompactionView,
  KeptWriter,
  keepableBatches,
  mayHaveMissedDeletion,
  neverCompacted,
  stampBatch,
} from '@commitlog/record';
import type { OpenBackup } from '../backup-place.js';
import { type CopySummary, encodeHead, endOf, isCompactedBackup } from '../compacted-copy.js';
import type { CopyWriter } from '../copy-writer.js';
import { BackupError } from '../errors.js';
import { BrokenOff, storedBatch, type Update, type UpdateOptions } from './backup-log.js';

type Options = UpdateOptions & { readonly logId: string };

/** A verified copy, the read that has completed it, and the number of its new records. */
type Copied = { readonly summary: CopySummary; readonly reading: Reading<Uint8Array>; readonly added: number };

/** Number of times that a run begins a copy which compactions or trims overtake. */
const attemptsMax = 3;

/**
 * The backup of a compacted log (`compacted-copy.ts` has its format). A run adds new records until
 * the log is compacted or trimmed. Then it copies the log again: the tombstones of earlier values
 * may be gone, and erased values must leave the backup too.
 */
export class CompactedBackup {
  readonly #path: string;
  readonly #writer: CopyWriter;
  /** A new log joins the backup only when its first copy is complete. */
  #isComplete = false;
  #hasBlanks = false;

  private constructor(path: string, writer: CopyWriter) {
    this.#path = path;
    this.#writer = writer;
  }

  /** @throws LogError if the copy is too damaged to open */
  static async open(copy: string, { place, change }: OpenBackup): Promise<CompactedBackup> {
    return new CompactedBackup(place.pathOf(copy), await change.open(copy));
  }

  /**
   * Brings the backup up to date, and verifies it. A damaged copy is replaced.
   *
   * @throws BrokenOff unless the log continues this backup; ApiError `UNAVAILABLE` if no copy can
   *   be completed; BackupError `wrong-file`
   */
  async update(log: LogHandle, options: Options): Promise<Update> {
    const old = this.#writer.isNew ? undefined : await this.#openCopy(options);
    const { listedEnd = 0 } = options;
    if (old && endOf(old) > listedEnd) this.#hasBlanks = await this.#writer.hasBlanksFrom(listedEnd);
    const extended = old && (await this.#extend(old, log, options));
    const { reading, summary: now, added } = extended ?? (await this.#replace(old, log, options));
    this.#isComplete = true;
    return {
      ...{ added, repaired: old?.isDamaged ? now.records - added : 0, damage: [] },
      ...{ records: now.records, firstOffset: now.head!.firstOffset, nextOffset: endOf(now) },
      hasBlanks: this.#hasBlanks,
      hasTransactions: reading.hasTransactions,
      logStart: now.head!.firstOffset,
      isClosed: reading.logClosed && reading.caughtUp,
    };
  }

  close(): Promise<void> {
    return this.#writer.close({ isUsable: this.#isComplete });
  }

  /** Describes the complete copy, and removes what an interrupted run has left after it. */
  async #openCopy({ repairs }: Options): Promise<CopySummary> {
    const { start, tail } = this.#writer;
    if (!isCompactedBackup({ start, end: tail })) throw this.#brokenOff('gap', 'is not that of a compacted log');
    const old = await this.#writer.summary(start, { readsAll: repairs });
    if (!old.isEndLost) await this.#writer.truncateAfter(old.lastIndex);
    return old;
  }

  /**
   * Checks that the log has the last record of the copy, and adds the later ones. The id decides
   * only if that record was removed, because a restored log has a new id.
   *
   * @returns `undefined` if the log must be copied again
   */
  async #extend(old: CopySummary, log: LogHandle, options: Options): Promise<Copied | undefined> {
    const { head, last, isDamaged } = old;
    const isSameLog = head?.logId === options.logId;
    const withoutLast = (): undefined => {
      if (!isSameLog) throw this.#brokenOff('gap', 'has no record to compare with the log');
    };
    if (last === undefined) return withoutLast();
    const reading = read(log, { offset: last.nextOffset - 1 }, options);
    const kept = new KeptWriter({ run: this.#writer.start.index + 1 });
    let isContinued = false;
    try {
      for await (const batch of reading.batches()) {
        if (!isContinued && batch.firstOffset >= last.nextOffset) return withoutLast();
        if (!isContinued && (batch.term !== last.term || batch.timeMs !== last.appendTime)) {
          throw this.#brokenOff('other-records', `has another record at offset ${batch.firstOffset}`);
        }
        const { generation, firstOffset, historyEnd } = reading.compaction ?? neverCompacted;
        // After `log recover`, another compaction may have the generation of a lost one.
        if (historyEnd > last.nextOffset) return;
        if (isDamaged || !isSameLog || generation !== head.generation || firstOffset !== head.firstOffset) return;
        if (isContinued) {
          await this.#keep(batch, kept);
          options.onBatch(batch, reading.lag ?? 0);
        }
        isContinued = true;
        if (batch.nextOffset >= (options.untilOffset ?? Number.POSITIVE_INFINITY)) break;
      }
    } catch (error) {
      const { code, start = 0 } = error as CommitlogError;
      if (code !== 'OFFSET_OUT_OF_RANGE') throw error;
      if (start >= last.nextOffset) return withoutLast();
    } finally {
      // These records follow the copy without a gap, so they are valid after a failure too.
      await this.#add(kept.finish());
      await this.#writer.sync();
    }
    options.signal.throwIfAborted();
    if (!isContinued) throw this.#endsLater(last.nextOffset);
    const summary = await this.#verified(this.#writer.start);
    return { reading, summary, added: summary.records - old.records };
  }

  /** Writes a new copy after the old one, verifies it, and only then removes the old one. */
  async #replace(old: CopySummary | undefined, log: LogHandle, options: Options): Promise<Copied> {
    // A trim frees only whole segments or objects.
    await this.#writer.seal();
    const oldEnd = old === undefined ? 0 : endOf(old);
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const start = this.#writer.tail;
      let added = 0;
      const onBatch = (batch: RecordBatch<Uint8Array>, recordsLeft: number): void => {
        if (batch.firstOffset >= oldEnd) added += batch.records.length;
        else if (batch.term > (old?.last?.term ?? batch.term)) {
          throw this.#brokenOff('other-records', `has another record at offset ${batch.firstOffset}`);
        }
        options.onBatch(batch, recordsLeft);
      };
      const reading = read(log, 'start', options);
      let isSound = false;
      try {
        const untilOffset = Math.max(options.untilOffset ?? Number.POSITIVE_INFINITY, oldEnd);
        if (!(await this.#copy(reading, { ...options, untilOffset, onBatch }))) continue;
        const summary = await this.#verified(start);
        if (endOf(summary) < oldEnd) throw this.#endsLater(oldEnd);
        isSound = true;
        await this.#writer.trimThrough(start);
        return { reading, summary, added };
      } catch (error) {
        if ((error as CommitlogError).code !== 'OFFSET_OUT_OF_RANGE') throw error;
      } finally {
        if (!isSound) await this.#discardAfter(start);
      }
    }
    const message = `it was compacted or trimmed during ${attemptsMax} attempts to copy it: run the command again, or keep tombstones longer`;
    throw new ApiError('UNAVAILABLE', message);
  }

  /** @returns whether the copy has the last value of each key, and no deleted one */
  async #copy(reading: Reading<Uint8Array>, { logId, untilOffset, signal, onBatch }: Options): Promise<boolean> {
    const kept = new KeptWriter({ run: this.#writer.tail.index + 1 });
    let before: CompactionView | undefined;
    let [nextOffset, historyEnd] = [0, 0];
    for await (const batch of reading.batches()) {
      const view = reading.compaction ?? neverCompacted;
      if (mayHaveMissedDeletion(before, view, nextOffset)) return false;
      if (before === undefined) {
        const firstOffset = Math.min(view.firstOffset, batch.firstOffset);
        await this.#add(encodeHead({ logId, generation: view.generation, firstOffset }));
      }
      await this.#keep(batch, kept);
      onBatch(batch, reading.lag ?? 0);
      // A compaction during the read may have removed values that only later records replace.
      [before, nextOffset, historyEnd] = [view, batch.nextOffset, Math.max(historyEnd, view.historyEnd)];
      if (nextOffset >= Math.max(untilOffset!, historyEnd)) break;
    }
    signal.throwIfAborted();
    await this.#add(kept.finish());
    if (before === undefined)
      await this.#add(encodeHead({ logId, generation: 0, firstOffset: reading.nextOffset ?? 0 }));
    await this.#writer.sync();
    return nextOffset >= historyEnd;
  }

  async #discardAfter({ index }: LogPosition): Promise<void> {
    // Damage or a failed disk may prevent it. Readers ignore the rest, and a later run removes it.
    await this.#writer.truncateAfter(index).catch(() => {});
  }

  async #keep(batch: RecordBatch<Uint8Array>, kept: KeptWriter): Promise<void> {
    this.#hasBlanks ||= batch.records.length === 0;
    for (const part of keepableBatches(storedBatch(batch, 0))) await this.#add(kept.add(part));
  }

  async #add(entry: Buffer | undefined): Promise<void> {
    if (entry === undefined) return;
    stampBatch(entry, { index: this.#writer.tail.index + 1, term: 1, baseOffset: 0, appendTime: 0 });
    await this.#writer.add(entry);
  }

  async #verified(start: LogPosition): Promise<CopySummary> {
    const summary = await this.#writer.summary(start, { readsAll: false });
    if (!summary.isDamaged) return summary;
    throw new BackupError('wrong-file', `${this.#path} does not return what was written to it: check its storage`);
  }

  #endsLater(offset: number): BrokenOff {
    return this.#brokenOff('other-records', `ends at offset ${offset}, after the log of the cluster`);
  }

  #brokenOff(reason: BrokenOff['reason'], why: string): BrokenOff {
    return new BrokenOff(
      reason,
      `the backup in ${this.#path} ${why}: start another in an empty directory or prefix`,
      this.#path,
    );
  }
}

/** Stubs have the source headers from which a restore takes the cursors of `transform`. */
function read(log: LogHandle, from: 'start' | { readonly offset: number }, options: Options): Reading<Uint8Array> {
  const { logId, consistency, endsAtStableEnd, signal } = options;
  const until = { endsAtStableEnd, ...(consistency && { consistency }) };
  return log.read({ from, logId, withStubs: true, withBlanks: true, signal, ...until });
}
