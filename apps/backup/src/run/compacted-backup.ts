import { ApiError } from '@commitlog/api';
import type { CommitlogError, LogHandle, Reading } from '@commitlog/client';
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
import { type CopyHead, type CopySummary, encodeHead, endOf, isCompactedBackup } from '../compacted-copy.js';
import type { CopyWriter } from '../copy-writer.js';
import { BackupError } from '../errors.js';
import { BrokenOff, type Update, type UpdateOptions } from './backup-log.js';
import { asStored, type ReadBatch, recordsIn, storedBatch } from './read-batch.js';

interface Options extends UpdateOptions {
  readonly logId: string;
  /** The copy in another directory that this one follows. The log must continue that too. */
  readonly former?: CopySummary | undefined;
  /** The head of this copy according to the backup's list. It stands in for a damaged one. */
  readonly listedHead?: CopyHead | undefined;
}

export interface CompactedUpdate extends Update {
  /** That of the copy's head. */
  readonly generation?: number;
}

/** A verified copy, the read that has completed it, and the number of its new records. */
type Copied = { readonly summary: CopySummary; readonly reading: Reading<Uint8Array>; readonly added: number };

/** Number of times that a run begins a copy which compactions or trims overtake. */
const attemptsMax = 3;

/** A compacted log needs a new copy in another directory. Earlier restore points keep this one. */
export class Superseded extends BrokenOff {
  /** `undefined` if the copy is missing. */
  readonly summary: CopySummary | undefined;

  constructor(path: string, summary: CopySummary | undefined) {
    super('gap', `${path} cannot be continued, because its log was compacted or trimmed`, path);
    this.summary = summary;
  }
}

/**
 * One copy of a compacted log (`compacted-copy.ts` has its format). Runs add new records until the
 * log is compacted or trimmed. Then it needs a new copy, because the tombstones of earlier values
 * may be gone.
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
   * Brings the copy up to date, and verifies it. A damaged one is written again if the log still
   * has its records.
   *
   * @throws Superseded; BrokenOff unless the log continues this backup; ApiError `UNAVAILABLE` if no
   *   copy can be completed; BackupError `wrong-file`
   */
  async update(log: LogHandle, options: Options): Promise<CompactedUpdate> {
    const { listedEnd = 0, former } = options;
    // Earlier points would take other records under the name of their copy for their own.
    if (this.#writer.isNew && options.listedEnd !== undefined) throw new Superseded(this.#path, undefined);
    const old = this.#writer.isNew ? undefined : await this.#openCopy(options);
    if (old && endOf(old) > listedEnd) this.#hasBlanks = await this.#writer.hasBlanksFrom(listedEnd);
    const copied = await this.#complete(old, log, options).catch((error: unknown) => {
      // An interrupted run has left this copy. Only the former one can refuse the log.
      throw former && old && error instanceof BrokenOff ? new Superseded(this.#path, old) : error;
    });
    const { reading, summary: now, added } = copied;
    if (former && endOf(now) < endOf(former)) throw this.#endsLater(endOf(former));
    this.#isComplete = true;
    return {
      ...{ added, repaired: (old ?? former)?.isDamaged ? now.records - added : 0, damage: [] },
      ...{ records: now.records, firstOffset: now.head!.firstOffset, nextOffset: endOf(now) },
      hasBlanks: this.#hasBlanks,
      hasTransactions: reading.hasTransactions,
      generation: now.head!.generation,
      logStart: now.head!.firstOffset,
      historyEnd: reading.compaction?.historyEnd ?? 0,
      isClosed: reading.logClosed && reading.caughtUp,
    };
  }

  close(): Promise<void> {
    return this.#writer.close({ isUsable: this.#isComplete });
  }

  async #complete(old: CopySummary | undefined, log: LogHandle, options: Options): Promise<Copied> {
    if (old === undefined) return await this.#write(options.former, log, options);
    const extended = await this.#extend(old, log, options);
    if (extended !== undefined) return extended;
    if (old.head?.logId !== options.logId) throw new Superseded(this.#path, old);
    if (old.isDamaged) return await this.#write(old, log, options, old);
    // The points of an empty copy need none of its entries.
    if (old.last === undefined) return await this.#write(old, log, options);
    throw new Superseded(this.#path, old);
  }

  /** Describes the complete copy, and removes what an interrupted run has left after it. */
  async #openCopy({ repairs, listedHead }: Options): Promise<CopySummary> {
    const { start, tail } = this.#writer;
    if (!isCompactedBackup({ start, end: tail })) throw this.#brokenOff('gap', 'is not that of a compacted log');
    const old = await this.#writer.summary(start, { readsAll: repairs });
    if (!old.isEndLost) await this.#writer.truncateAfter(old.lastIndex);
    return { ...old, head: old.head ?? listedHead };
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
        if (isDamaged || !isSameLog || !isUnchanged(old, reading.compaction ?? neverCompacted, last.nextOffset)) return;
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

  /**
   * Copies the whole log, verifies that, and only then removes the earlier entries.
   *
   * @param old the copy that the log must continue
   * @param damaged the copy in this directory, if the new one must have all its records
   */
  async #write(old: CopySummary | undefined, log: LogHandle, options: Options, damaged?: CopySummary): Promise<Copied> {
    // A trim frees only whole segments or objects.
    await this.#writer.seal();
    const oldEnd = old === undefined ? 0 : endOf(old);
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const start = this.#writer.tail;
      const reading = read(log, 'start', options);
      let added = 0;
      const onBatch = (batch: ReadBatch, recordsLeft: number): void => {
        const view = reading.compaction ?? neverCompacted;
        if (damaged && !isUnchanged(damaged, view, Math.max(oldEnd, options.listedEnd ?? 0))) {
          throw new Superseded(this.#path, damaged);
        }
        if (batch.firstOffset >= oldEnd) added += recordsIn(batch);
        else if (batch.term > (old?.last?.term ?? batch.term)) {
          throw this.#brokenOff('other-records', `has another record at offset ${batch.firstOffset}`);
        }
        options.onBatch(batch, recordsLeft);
      };
      let isSound = false;
      try {
        const untilOffset = Math.max(options.untilOffset ?? Number.POSITIVE_INFINITY, oldEnd);
        if (!(await this.#copy(reading, { ...options, untilOffset, onBatch }))) continue;
        const summary = await this.#verified(start);
        if (endOf(summary) < oldEnd) throw this.#endsLater(oldEnd);
        // A log that is trimmed to its end returns no batch.
        if (damaged && summary.head?.firstOffset !== damaged.head?.firstOffset)
          throw new Superseded(this.#path, damaged);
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

  async #keep(batch: ReadBatch, kept: KeptWriter): Promise<void> {
    this.#hasBlanks ||= recordsIn(batch) === 0;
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

/** Whether a log was neither compacted nor trimmed since its copy was begun. */
function isUnchanged({ head }: CopySummary, view: CompactionView, copyEnd: number): boolean {
  // After `log recover`, another compaction may have the generation of a lost one.
  return view.generation === head?.generation && view.firstOffset === head.firstOffset && view.historyEnd <= copyEnd;
}

/** Stubs have the source headers from which a restore takes the cursors of `transform`. */
function read(log: LogHandle, from: 'start' | { readonly offset: number }, options: Options): Reading<Uint8Array> {
  const { logId, consistency, endsAtStableEnd, signal } = options;
  const until = { endsAtStableEnd, ...(consistency && { consistency }) };
  return log.read({ from, logId, withStubs: true, ...asStored, signal, ...until });
}
