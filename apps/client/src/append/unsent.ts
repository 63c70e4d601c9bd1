import type { RecordInput } from '@commitlog/record';
import { Queue } from '@commitlog/runtime';
import { copyOfRecord } from '../public/record.js';
import { type PendingAppend, PendingBatch } from './pending-batch.js';

/** An append that is not in a batch yet. */
export interface NewAppend {
  readonly entry: PendingAppend;
  readonly records: readonly RecordInput[];
  readonly expectedOffset: number | undefined;
}

/** Repeats an append in another sender, before it returns. May throw. */
export type AppendAgain = (append: NewAppend) => Promise<unknown>;

/** Takes the waiting appends of a sender by calling `passOn`, and directs later ones elsewhere. */
export type Recall = (passOn: (appendAgain: AppendAgain) => void) => void;

/**
 * Appends that were not sent, or will be sent again under another sequence. Records are collected
 * in batches, up to a limit on memory. Further appends wait for space.
 *
 * The limit includes batches that were sent, so {@link release} them when their outcome is known.
 */
export class Unsent {
  readonly #bytesMax: number;
  readonly #onInvalid: (append: NewAppend, error: unknown) => void;
  readonly #outside = new Queue<NewAppend>();
  readonly #batches = new Queue<PendingBatch>();
  #bytes = 0;

  /** @param onInvalid called for an append that cannot be encoded */
  constructor(bytesMax: number, onInvalid: (append: NewAppend, error: unknown) => void) {
    this.#bytesMax = bytesMax;
    this.#onInvalid = onInvalid;
  }

  /** Size of all open batches, including those that were sent, in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  get hasSpace(): boolean {
    return this.#bytes < this.#bytesMax && this.#outside.length === 0;
  }

  /** Batches to send, in order. */
  get batches(): Iterable<PendingBatch> & { readonly length: number } {
    return this.#batches;
  }

  /** The next batch to send. Drops those before it that no caller waits for. */
  first(): PendingBatch | undefined {
    while (this.#batches.peek()?.hasWaiting === false) this.release(this.#batches.shift()!);
    return this.#batches.peek();
  }

  /** Number of appends that wait for space, and of the cancelled ones behind them. */
  get outsideCount(): number {
    return this.#outside.length;
  }

  /** The callers of appends that wait for space, oldest first. */
  *outside(): Generator<PendingAppend> {
    for (const { entry } of this.#outside) yield entry;
  }

  /** Adds an append after all earlier ones. */
  add(append: NewAppend): void {
    if (this.hasSpace) this.#admit(append);
    // The program may change the bytes while they wait.
    else this.#outside.push({ ...append, records: append.records.map(copyOfRecord) });
  }

  /**
   * Adds a record to the newest append, which must be in an unsent batch.
   *
   * @returns false if the record needs an append of its own
   */
  extend({ batch }: PendingAppend, record: RecordInput): boolean {
    if (!this.hasSpace) return false;
    const before = batch!.byteLength;
    try {
      if (!batch!.extend(record)) return false;
    } catch {
      // `add` finds the same error, and fails only this record.
      return false;
    }
    this.#bytes += batch!.byteLength - before;
    return true;
  }

  /**
   * Moves waiting appends into batches while there is space. Those whose callers have given up are
   * dropped only when they come first, because a search for each would take quadratic time.
   */
  fill(): void {
    for (let next = this.#outside.peek(); next !== undefined; next = this.#outside.peek()) {
      if (!next.entry.isOver && this.#bytes >= this.#bytesMax) return;
      this.#outside.shift();
      if (!next.entry.isOver) this.#admit(next);
    }
  }

  /** Removes the first batch, to send it. It still counts towards the limit. */
  shift(): PendingBatch {
    return this.#batches.shift()!;
  }

  /** Encodes a batch for sending. */
  finish(batch: PendingBatch, producer: Parameters<PendingBatch['finish']>[0]): void {
    this.#bytes -= batch.byteLength;
    batch.finish(producer);
    this.#bytes += batch.byteLength;
  }

  /** Puts finished batches back before all others, to send them under another sequence. */
  putBack(finished: readonly PendingBatch[]): void {
    for (const batch of finished) {
      this.#bytes -= batch.byteLength;
      batch.reopen();
      this.#bytes += batch.byteLength;
    }
    this.#keepAwaited([...finished, ...this.#batches.truncate(0)]);
  }

  /** Frees the memory of a batch that is in no list any more. */
  release(batch: PendingBatch): void {
    this.#bytes -= batch.byteLength;
    batch.drop();
  }

  /** Removes batches whose callers have all given up. */
  removeEmpty(): void {
    this.#keepAwaited(this.#batches.truncate(0));
  }

  /** Removes and returns everything. Release the batches. */
  takeAll(): { readonly batches: readonly PendingBatch[]; readonly outside: readonly PendingAppend[] } {
    const outside = [...this.outside()];
    this.#outside.clear();
    return { batches: this.#batches.truncate(0), outside };
  }

  /** Removes everything, and returns the appends whose callers still wait, oldest first. */
  takeAppends(): readonly NewAppend[] {
    const inside = this.#batches.truncate(0).flatMap((batch) => {
      this.#bytes -= batch.byteLength;
      const appends = batch.unpack().map((each) => ({ ...each, expectedOffset: batch.expectedOffset }));
      batch.drop();
      return appends;
    });
    const outside = [...this.#outside].filter(({ entry }) => !entry.isOver);
    this.#outside.clear();
    return [...inside, ...outside];
  }

  #keepAwaited(batches: readonly PendingBatch[]): void {
    for (const batch of batches) {
      if (batch.hasWaiting) this.#batches.push(batch);
      else this.release(batch);
    }
  }

  #admit(append: NewAppend): void {
    const { records, expectedOffset, entry } = append;
    try {
      let batch = this.#batches.peek(this.#batches.length - 1);
      if (batch === undefined || batch.isConditional || expectedOffset !== undefined) {
        batch = this.#begin(expectedOffset);
      }
      let before = batch.byteLength;
      if (!batch.add(records, entry)) {
        batch = this.#begin(undefined);
        before = batch.byteLength;
        batch.add(records, entry);
      }
      this.#bytes += batch.byteLength - before;
    } catch (error) {
      this.#onInvalid(append, error);
    }
  }

  #begin(expectedOffset: number | undefined): PendingBatch {
    const batch = new PendingBatch(expectedOffset);
    this.#batches.push(batch);
    this.#bytes += batch.byteLength;
    return batch;
  }
}
