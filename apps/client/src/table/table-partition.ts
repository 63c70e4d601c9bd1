import {
  type CompactionView,
  isTombstone,
  mayHaveMissedDeletion,
  neverCompacted,
  type RecordView,
} from '@commitlog/record';
import { Backoff, type Clock, type Random, sleep } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import { Changes } from '../waiting/changes.js';
import type { Generations } from './generations.js';
import { bytesOfRow, keyOf, type Row } from './rows.js';
import type { TableBatches, TableLog, TableRead } from './table-logs.js';

export interface TablePartitionComponents {
  readonly log: TableLog;
  readonly clock: Clock;
  readonly random: Random;
  /** Whether the partition may keep this size of rows that later records may replace or delete. */
  readonly hasRoomFor: (bytes: number) => boolean;
  readonly generations: Pick<Generations, 'hasGrown' | 'turnOf' | 'reached'>;
  /** A record is about to be applied. @param key as the rows have it */
  readonly beforeRecord: (key: string, record: RecordView, timeMs: number) => void;
  /** It was applied. */
  readonly afterRecord: (key: string, record: RecordView) => void;
  /** Only after a growth: all partitions must load again, as they replace each other's rows. */
  readonly onOutdated: () => void;
  /** Only after a growth: a trim has removed the records before this offset. */
  readonly onTrimmed: (offset: number) => void;
  /** The row of a key in `rows` has changed. */
  readonly onChange: (key: string) => void;
  /** A batch was read, or the partition has caught up. @param addedBytes may be negative */
  readonly onProgress: (addedBytes: number) => void;
  /** A read has failed. The next one follows after a delay, unless the partition is stopped. */
  readonly onError: (error: CommitlogError) => void;
}

type Position = Pick<TableRead, 'offset' | 'lineage'>;

/** The result of reading a log from its start. */
interface Fold {
  readonly rows: Map<string, Row>;
  bytes: number;
  /** The part of `bytes` that was current when a read last reached the end of the log. */
  currentBytes: number;
  /** Has no offset until the start of the log is known. */
  next: Position;
  /** The end of the last look ahead, until the fold is shown. */
  ahead: Position | undefined;
  /** No row is from before this offset. */
  trimmedOffset: number;
  /** That of the last batch. */
  view: CompactionView | undefined;
  /** The highest one. Before it, a key may be missing because a later record has replaced it. */
  historyEnd: number;
}

/** The rows of one log. Follows it, and loads it again if a deletion may have been missed. */
export class TablePartition {
  /** Known after the first response, except for `default`. */
  logId: string | undefined;
  /** Why the partition does not follow its log at present. */
  problem: CommitlogError | undefined;
  readonly #index: number;
  readonly #with: TablePartitionComponents;
  readonly #stop = new AbortController();
  readonly #progress = new Changes();
  /** Gets the records. It becomes `#shown` once it has caught up, so no key goes back in time. */
  #fold = emptyFold();
  #shown: Fold | undefined;

  constructor(index: number, components: TablePartitionComponents) {
    this.#index = index;
    this.#with = components;
  }

  get isLoaded(): boolean {
    return this.#shown !== undefined;
  }

  get rows(): ReadonlyMap<string, Row> {
    return this.#shown?.rows ?? new Map();
  }

  /** `rows` has the effect of all records before this offset. 0 while the partition loads. */
  get nextOffset(): number {
    return this.#fold === this.#shown ? (this.#fold.next.offset ?? 0) : 0;
  }

  /** What the partition counts towards the limit of its table. */
  get currentBytes(): number {
    return this.#fold.currentBytes;
  }

  /** The row of a key among the records so far, also while the partition loads. */
  rowOf(key: string): Row | undefined {
    return this.#fold.rows.get(key);
  }

  /** A record in another partition has replaced a row. @returns the bytes that this frees */
  drop(key: string): number {
    const fold = this.#fold;
    const bytes = bytesOfRow(key, fold.rows.get(key));
    this.#put(key, undefined);
    fold.currentBytes = Math.min(fold.currentBytes, fold.bytes);
    return bytes;
  }

  /** @param isShown shows each record at once: the partition continues rows that are shown */
  start(isShown = false): void {
    if (isShown) this.#shown = this.#fold;
    void this.#run();
  }

  stop(): void {
    this.#stop.abort();
    this.#progress.notify();
  }

  /** Waits until `rows` has all records from before the call, or until `stop`. Never rejects. */
  async catchUp(): Promise<void> {
    const { clock, random } = this.#with;
    const { signal } = this.#stop;
    const backoff = new Backoff(random);
    while (!signal.aborted) {
      const fold = this.#fold;
      // The partition's own read meets the same error, and reports it.
      const end = await this.#endAfter(fold.next).catch(() => undefined);
      if (end === undefined) await sleep(backoff.nextMs(), clock, signal);
      else {
        while (!signal.aborted && fold === this.#fold && this.nextOffset < end) await this.#progress.next();
        if (fold === this.#fold) return;
      }
    }
  }

  async #endAfter(position: Position): Promise<number | undefined> {
    const batches = this.#batchesFrom(position);
    for await (const _ of batches) break;
    return batches.endOffset;
  }

  /** Never rejects. */
  async #run(): Promise<void> {
    const { clock, random, onError } = this.#with;
    const { signal } = this.#stop;
    const backoff = new Backoff(random);
    while (!signal.aborted) {
      try {
        while ((await this.#read({ follow: false })) === 'full') await this.#dropReplaced();
        await this.#confirmAhead();
        if (this.#hasCaughtUp) {
          this.#show();
          backoff.reset();
          await this.#read({ follow: true });
        }
      } catch (error) {
        if (signal.aborted) return;
        this.problem =
          error instanceof CommitlogError ? error : new CommitlogError('INTERNAL', String(error), { cause: error });
        // The removed records may have included tombstones, or the log went back.
        if (this.problem.code === 'OFFSET_OUT_OF_RANGE') this.#loadAgain();
        else onError(this.problem);
      }
      await sleep(backoff.nextMs(), clock, signal);
    }
  }

  get #hasCaughtUp(): boolean {
    const { next, historyEnd } = this.#fold;
    return !this.#stop.signal.aborted && next.offset !== undefined && next.offset >= historyEnd;
  }

  get #isFull(): boolean {
    return !this.#with.hasRoomFor(this.#fold.bytes - this.#fold.currentBytes);
  }

  #batchesFrom(position: Position, follow = false): TableBatches {
    return this.#with.log.read({ ...position, logId: this.logId, follow, signal: this.#stop.signal });
  }

  /** Returns early if the log must be loaded again, and with `full` if rows must be dropped. */
  async #read({ follow }: { readonly follow: boolean }): Promise<'full' | undefined> {
    const fold = this.#fold;
    const { generations } = this.#with;
    const batches = this.#batchesFrom(fold.next, follow);
    for await (const batch of batches) {
      if (generations.hasGrown) await generations.turnOf(this.#index, batch.firstOffset, this.#stop.signal);
      if (this.#stop.signal.aborted) return undefined;
      this.logId ??= batches.logId;
      const view = batches.compaction;
      if (view !== undefined && mayHaveMissedDeletion(fold.view, view, fold.next.offset ?? 0)) return this.#loadAgain();
      const bytesBefore = fold.bytes;
      // The log may become compacted while the table is disconnected.
      fold.view = view ?? neverCompacted;
      fold.historyEnd = Math.max(fold.historyEnd, view?.historyEnd ?? 0);
      this.#trim(batches.trimmedOffset);
      this.#apply(batch);
      fold.next = { offset: batch.nextOffset, lineage: batches.lineage };
      generations.reached(this.#index, batch.nextOffset);
      const isAtEnd = batch.nextOffset === batches.endOffset;
      fold.currentBytes = isAtEnd ? fold.bytes : Math.min(fold.currentBytes, fold.bytes);
      this.#with.onProgress(fold.bytes - bytesBefore);
      this.#progress.notify();
      // Rows that are shown cannot be dropped ahead of their time.
      if (this.#isFull) return fold === this.#shown ? this.#loadAgain() : 'full';
    }
    return undefined;
  }

  /** Looks ahead to the end of the log, and drops the rows whose keys have later records. */
  async #dropReplaced(): Promise<void> {
    const fold = this.#fold;
    const batches = this.#batchesFrom(fold.next);
    let isFirst = true;
    for await (const batch of batches) {
      if (this.#stop.signal.aborted) return;
      const view = batches.compaction;
      if (view !== undefined && mayHaveMissedDeletion(fold.view, view, fold.next.offset!)) return this.#loadAgain();
      // The lineage of this read replaces that of the last look ahead.
      if (isFirst) await this.#confirmAhead();
      isFirst = false;
      const bytesBefore = fold.bytes;
      for (const { key } of wantedOf(batch)) if (key !== undefined) this.#put(keyOf(key), undefined);
      fold.historyEnd = Math.max(fold.historyEnd, batch.nextOffset);
      fold.ahead = { offset: Math.max(fold.ahead?.offset ?? 0, batch.nextOffset), lineage: batches.lineage };
      this.#with.onProgress(fold.bytes - bytesBefore);
    }
    fold.currentBytes = fold.bytes;
    this.#with.onProgress(0);
  }

  /** @throws CommitlogError if the log has lost the records for which rows were dropped */
  async #confirmAhead(): Promise<void> {
    const { ahead } = this.#fold;
    if (ahead !== undefined) for await (const _ of this.#batchesFrom(ahead)) break;
  }

  #trim(trimmedOffset: number): void {
    const fold = this.#fold;
    if (trimmedOffset <= fold.trimmedOffset) return;
    fold.trimmedOffset = trimmedOffset;
    if (this.#with.generations.hasGrown) this.#with.onTrimmed(trimmedOffset);
    for (const [key, { offset }] of fold.rows) if (offset < trimmedOffset) this.#put(key, undefined);
  }

  #apply(batch: StoredBatch): void {
    const [partition, { timeMs }] = [this.#index, batch];
    for (const record of wantedOf(batch)) {
      const { key, offset } = record;
      if (key === undefined || offset < this.#fold.trimmedOffset) continue;
      const row = isTombstone(record)
        ? undefined
        : { partition, offset, timeMs, value: record.value.toString('latin1') };
      const text = keyOf(key);
      this.#with.beforeRecord(text, record, timeMs);
      this.#put(text, row);
      this.#with.afterRecord(text, record);
    }
  }

  #put(key: string, row: Row | undefined): void {
    const fold = this.#fold;
    fold.bytes += bytesOfRow(key, row) - bytesOfRow(key, fold.rows.get(key));
    if (row === undefined) fold.rows.delete(key);
    else fold.rows.set(key, row);
    if (fold === this.#shown) this.#with.onChange(key);
  }

  #loadAgain(): undefined {
    if (this.#with.generations.hasGrown) this.#with.onOutdated();
    this.#with.generations.reached(this.#index, 0);
    const { bytes } = this.#fold;
    this.#fold = emptyFold();
    this.#with.onProgress(-bytes);
    this.#progress.notify();
  }

  #show(): void {
    const { onChange, onProgress } = this.#with;
    const before = this.#shown;
    this.#shown = this.#fold;
    this.#fold.ahead = undefined;
    this.#fold.currentBytes = this.#fold.bytes;
    this.problem = undefined;
    if (before !== undefined && before !== this.#shown) {
      for (const key of before.rows.keys()) if (!this.#shown.rows.has(key)) onChange(key);
      for (const key of this.#shown.rows.keys()) onChange(key);
    }
    onProgress(0);
    this.#progress.notify();
  }
}

function emptyFold(): Fold {
  return {
    rows: new Map(),
    bytes: 0,
    currentBytes: 0,
    next: { offset: undefined, lineage: undefined },
    ahead: undefined,
    trimmedOffset: 0,
    view: undefined,
    historyEnd: 0,
  };
}
