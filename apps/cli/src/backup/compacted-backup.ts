import { ApiError } from '@commitlog/api';
import type { Commitlog, CommitlogError, Reading, RecordBatch } from '@commitlog/client';
import { type CompleteLog, type LogPosition, openLog, slicesAndDamage } from '@commitlog/log';
import {
  batchBytesMaxLargest,
  batches,
  type CompactionView,
  KeptWriter,
  mayHaveMissedDeletion,
  stampBatch,
} from '@commitlog/record';
import { CommandError } from '../errors.js';
import type { World } from '../world.js';
import { BrokenOff, groupBytesMax, storedBatch, type Update, type UpdateOptions } from './backup-log.js';
import { type CopySummary, encodeHead, endOf, isCompactedBackup, summaryOf } from './compacted-copy.js';
import type { Draft } from './drafts.js';

type Options = UpdateOptions & { readonly logId: string };

/** Number of times that a run begins a copy which compactions or trims overtake. */
const attemptsMax = 3;
const neverCompacted: CompactionView = { generation: 0, firstOffset: 0, historyEnd: 0, purgedOffset: 0 };

/**
 * The backup of a compacted log (`compacted-copy.ts` has its format). A run adds new records until
 * the log is compacted or trimmed. Then it copies the log again: the tombstones of earlier values
 * may be gone, and erased values must leave the backup too.
 */
export class CompactedBackup {
  readonly #dir: string;
  readonly #log: CompleteLog;
  /** Present if the log has no directory yet. It gets one when its first copy is complete. */
  readonly #draft: Draft | undefined;
  #isComplete = false;
  #group: Buffer[] = [];
  #groupBytes = 0;

  private constructor(dir: string, log: CompleteLog, draft: Draft | undefined) {
    this.#dir = dir;
    this.#log = log;
    this.#draft = draft;
  }

  /** @throws LogError if the directory contains anything else, or is damaged */
  static async open(dir: string, world: Pick<World, 'files' | 'clock'>, draft?: Draft): Promise<CompactedBackup> {
    const settings = { dir: draft?.dir ?? dir, batchBytesMax: batchBytesMaxLargest };
    return new CompactedBackup(dir, await openLog(settings, { ...world, files: draft?.files ?? world.files }), draft);
  }

  /**
   * Brings the backup up to date, and verifies all of it. A damaged copy is replaced.
   *
   * @throws BrokenOff unless the log continues this backup; ApiError `UNAVAILABLE` if no copy can
   *   be completed; CommandError `wrong-file`
   */
  async update(log: Commitlog, options: Options): Promise<Update> {
    const old = this.#draft === undefined ? await this.#openCopy() : undefined;
    let reading = old && (await this.#extend(old, log, options));
    const copied = reading === undefined ? await this.#replace(old, log, options) : undefined;
    reading ??= copied!.reading;
    const now = copied?.summary ?? (await this.#verified(this.#log.start));
    this.#isComplete = true;
    const added = copied === undefined ? now.records - old!.records : copied.added;
    return {
      ...{ added, repaired: old?.isDamaged ? now.records - added : 0, damage: [] },
      ...{ records: now.records, firstOffset: now.head!.firstOffset, nextOffset: endOf(now) },
      isClosed: reading.logClosed && reading.caughtUp,
    };
  }

  async close(): Promise<void> {
    await this.#log.close();
    await (this.#isComplete ? this.#draft?.publish() : this.#draft?.discard());
  }

  /** Reads the complete copy, and removes what an interrupted run has left after it. */
  async #openCopy(): Promise<CopySummary> {
    const { start, tail } = this.#log;
    if (!isCompactedBackup({ start, end: tail })) throw this.#brokenOff('gap', 'is not that of a compacted log');
    const old = await this.#summaryFrom(start);
    if (!old.isEndLost) await this.#log.truncateAfter(old.lastIndex);
    return old;
  }

  /**
   * Checks that the log has the last record of the copy, and adds the later ones. The id decides
   * only if that record was removed, because a restored log has a new id.
   *
   * @returns `undefined` if the log must be copied again
   */
  async #extend(old: CopySummary, log: Commitlog, options: Options): Promise<Reading<Uint8Array> | undefined> {
    const { head, last, isDamaged } = old;
    const isSameLog = head?.logId === options.logId;
    const withoutLast = (): undefined => {
      if (!isSameLog) throw this.#brokenOff('gap', 'has no record to compare with the log');
    };
    if (last === undefined) return withoutLast();
    const reading = read(log, { offset: last.nextOffset - 1 }, options);
    const writer = new KeptWriter({ run: this.#log.start.index + 1 });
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
          await this.#add(writer.add(storedBatch(batch, 0)));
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
      await this.#add(writer.finish());
      await this.#sync();
    }
    options.signal.throwIfAborted();
    if (isContinued) return reading;
    throw this.#brokenOff('other-records', `ends at offset ${last.nextOffset}, after the log of the cluster`);
  }

  /** Writes a new copy after the old one, verifies it, and only then removes the old one. */
  async #replace(
    old: CopySummary | undefined,
    log: Commitlog,
    options: Options,
  ): Promise<{ readonly reading: Reading<Uint8Array>; readonly summary: CopySummary; readonly added: number }> {
    // A trim frees only whole segments.
    await this.#log.seal();
    const oldEnd = old === undefined ? 0 : endOf(old);
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const start = this.#log.tail;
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
        if (endOf(summary) < oldEnd) {
          throw this.#brokenOff('other-records', `ends at offset ${oldEnd}, after the log of the cluster`);
        }
        isSound = true;
        await this.#log.trimBefore(start.index + 1, start);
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
    const writer = new KeptWriter({ run: this.#log.tail.index + 1 });
    let before: CompactionView | undefined;
    let [nextOffset, historyEnd] = [0, 0];
    for await (const batch of reading.batches()) {
      const view = reading.compaction ?? neverCompacted;
      if (mayHaveMissedDeletion(before, view, nextOffset)) return false;
      if (before === undefined) {
        const firstOffset = Math.min(view.firstOffset, batch.firstOffset);
        await this.#add(encodeHead({ logId, generation: view.generation, firstOffset }));
      }
      await this.#add(writer.add(storedBatch(batch, 0)));
      onBatch(batch, reading.lag ?? 0);
      // A compaction during the read may have removed values that only later records replace.
      [before, nextOffset, historyEnd] = [view, batch.nextOffset, Math.max(historyEnd, view.historyEnd)];
      if (nextOffset >= Math.max(untilOffset!, historyEnd)) break;
    }
    signal.throwIfAborted();
    await this.#add(writer.finish());
    if (before === undefined)
      await this.#add(encodeHead({ logId, generation: 0, firstOffset: reading.nextOffset ?? 0 }));
    await this.#sync();
    return nextOffset >= historyEnd;
  }

  async #discardAfter({ index }: LogPosition): Promise<void> {
    [this.#group, this.#groupBytes] = [[], 0];
    // Damage or a failed disk may prevent it. Readers ignore the rest, and a later run removes it.
    await this.#log.truncateAfter(index).catch(() => {});
  }

  async #add(entry: Buffer | undefined): Promise<void> {
    if (entry === undefined) return;
    stampBatch(entry, { index: this.#log.tail.index + this.#group.length + 1, term: 1, baseOffset: 0, appendTime: 0 });
    this.#group.push(entry);
    this.#groupBytes += entry.length;
    if (this.#groupBytes >= groupBytesMax) await this.#sync();
  }

  async #sync(): Promise<void> {
    const group = this.#group;
    [this.#group, this.#groupBytes] = [[], 0];
    if (group.length > 0) await this.#log.appendStamped(group);
    if (this.#draft === undefined) return;
    await this.#log.rest();
    await this.#draft.settle();
  }

  async #verified(start: LogPosition): Promise<CopySummary> {
    const summary = await this.#summaryFrom(start);
    if (!summary.isDamaged) return summary;
    throw new CommandError('wrong-file', `${this.#dir} does not return what was written to it: check the disk`);
  }

  #summaryFrom(start: LogPosition): Promise<CopySummary> {
    const log = this.#log;
    const entries = async function* (): AsyncGenerator<Buffer> {
      for await (const found of slicesAndDamage(log, { first: start.index + 1, last: log.tail.index })) {
        if (Buffer.isBuffer(found)) yield* batches(found, { isChecked: true, batchBytesMax: batchBytesMaxLargest });
      }
    };
    return summaryOf({ start, end: log.tail, entries: entries() });
  }

  #brokenOff(reason: BrokenOff['reason'], why: string): BrokenOff {
    return new BrokenOff(reason, `the backup in ${this.#dir} ${why}: start another in an empty directory`, this.#dir);
  }
}

/** Stubs have the source headers from which a restore takes the cursors of `transform`. */
function read(log: Commitlog, from: 'start' | { readonly offset: number }, options: Options): Reading<Uint8Array> {
  const { logId, consistency, signal } = options;
  return log.read({ from, logId, withStubs: true, signal, ...(consistency && { consistency }) });
}
