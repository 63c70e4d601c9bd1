import { type CompactionView, isTombstone, mayHaveMissedDeletion } from '@commitlog/record';
import type { Clock, Random } from '@commitlog/runtime';
import { Backoff } from '../backoff.js';
import { CommitlogError } from '../errors.js';
import { pause } from '../pause.js';
import { wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import { bytesOfRow, keyOf, type Row } from './rows.js';
import type { TableLog } from './table-logs.js';

export interface TablePartitionComponents {
  readonly log: TableLog;
  readonly clock: Clock;
  readonly random: Random;
  /** The row of a key in `rows` has changed. */
  readonly onChange: (key: string) => void;
  /** A batch was read, or the partition has caught up. @param addedBytes may be negative */
  readonly onProgress: (addedBytes: number) => void;
  /** A read has failed. The next one follows after a delay, unless the partition is stopped. */
  readonly onError: (error: CommitlogError) => void;
}

/** The result of reading a log from its start. */
interface Fold {
  readonly rows: Map<string, Row>;
  bytes: number;
  /** `undefined` until the start of the log is known. */
  nextOffset: number | undefined;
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

  /** `rows` has the effect of all records before this offset. */
  get nextOffset(): number {
    return this.#shown?.nextOffset ?? 0;
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#stop.abort();
  }

  /** Never rejects. */
  async #run(): Promise<void> {
    const { clock, random, onError } = this.#with;
    const { signal } = this.#stop;
    const backoff = new Backoff(random);
    while (!signal.aborted) {
      try {
        await this.#read({ follow: false });
        if (this.#hasCaughtUp) {
          this.#show();
          backoff.reset();
          await this.#read({ follow: true });
        }
      } catch (error) {
        if (signal.aborted) return;
        this.problem =
          error instanceof CommitlogError ? error : new CommitlogError('INTERNAL', String(error), { cause: error });
        // The removed records may have included tombstones.
        if (this.problem.code === 'OFFSET_OUT_OF_RANGE') this.#loadAgain();
        else onError(this.problem);
      }
      await pause(backoff.nextMs(), clock, signal);
    }
  }

  get #hasCaughtUp(): boolean {
    const { nextOffset, historyEnd } = this.#fold;
    return !this.#stop.signal.aborted && nextOffset !== undefined && nextOffset >= historyEnd;
  }

  /** Returns early if the log must be loaded again. */
  async #read({ follow }: { readonly follow: boolean }): Promise<void> {
    const fold = this.#fold;
    const { signal } = this.#stop;
    const batches = this.#with.log.read({ offset: fold.nextOffset, logId: this.logId, follow, signal });
    for await (const batch of batches) {
      if (signal.aborted) return;
      this.logId ??= batches.logId;
      const view = batches.compaction;
      if (view !== undefined && mayHaveMissedDeletion(fold.view, view, fold.nextOffset ?? 0)) return this.#loadAgain();
      const bytesBefore = fold.bytes;
      if (view !== undefined) this.#noteView(view);
      this.#apply(batch);
      this.#with.onProgress(fold.bytes - bytesBefore);
    }
    this.logId ??= batches.logId;
    fold.nextOffset ??= batches.nextOffset;
  }

  #noteView(view: CompactionView): void {
    const fold = this.#fold;
    // A trim or retention has removed records.
    if (view.firstOffset > (fold.view?.firstOffset ?? 0)) {
      for (const [key, { offset }] of fold.rows) if (offset < view.firstOffset) this.#put(key, undefined);
    }
    fold.view = view;
    fold.historyEnd = Math.max(fold.historyEnd, view.historyEnd);
  }

  #apply(batch: StoredBatch): void {
    const [partition, { timeMs }] = [this.#index, batch];
    for (const record of wantedOf(batch)) {
      const { key, offset } = record;
      if (key === undefined) continue;
      const row = isTombstone(record)
        ? undefined
        : { partition, offset, timeMs, value: record.value.toString('latin1') };
      this.#put(keyOf(key), row);
    }
    this.#fold.nextOffset = batch.nextOffset;
  }

  #put(key: string, row: Row | undefined): void {
    const fold = this.#fold;
    fold.bytes += bytesOfRow(key, row) - bytesOfRow(key, fold.rows.get(key));
    if (row === undefined) fold.rows.delete(key);
    else fold.rows.set(key, row);
    if (fold === this.#shown) this.#with.onChange(key);
  }

  #loadAgain(): void {
    const { bytes } = this.#fold;
    this.#fold = emptyFold();
    this.#with.onProgress(-bytes);
  }

  #show(): void {
    const { onChange, onProgress } = this.#with;
    const before = this.#shown;
    this.#shown = this.#fold;
    this.problem = undefined;
    if (before !== undefined && before !== this.#shown) {
      for (const key of before.rows.keys()) if (!this.#shown.rows.has(key)) onChange(key);
      for (const key of this.#shown.rows.keys()) onChange(key);
    }
    onProgress(0);
  }
}

function emptyFold(): Fold {
  return { rows: new Map(), bytes: 0, nextOffset: undefined, view: undefined, historyEnd: 0 };
}
