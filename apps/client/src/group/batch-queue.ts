import { Buffer } from 'node:buffer';
import type { RecordView } from '@commitlog/record';
import { Queue } from '@commitlog/runtime';
import type { LogRecord } from '../public/record.js';
import type { StoredBatch } from '../read/stream.js';

/** The size of a call of `runBatches`. */
export interface BatchSize {
  readonly maxRecords: number;
  readonly maxBytes: number;
  /** If not, a stored batch that exceeds the size is given to the handler whole. */
  readonly splitsStored: boolean;
}

export interface QueuedRecord<T> {
  readonly record: LogRecord<T>;
  /** Has the offset that the cursor counts. A replayed dead letter shows another one. */
  readonly view: RecordView;
  readonly stored: StoredBatch;
  readonly queuedMs: number;
  readonly bytes: number;
}

/** The records of one log that wait for a call of `runBatches`. Decides where each call ends. */
export class BatchQueue<T> {
  /** Stored batches are merged up to this number of records, if the size allows it. */
  window: number;
  readonly #size: BatchSize;
  readonly #records = new Queue<QueuedRecord<T>>();
  #bytes = 0;

  constructor(size: BatchSize, window: number) {
    this.#size = size;
    this.window = window;
  }

  get first(): QueuedRecord<T> | undefined {
    return this.#records.peek();
  }

  /** Whether further records would not make the next call larger. */
  get isFull(): boolean {
    const { maxRecords, maxBytes } = this.#size;
    return this.#records.length >= Math.min(this.window, maxRecords) || this.#bytes >= maxBytes;
  }

  add(record: LogRecord<T>, view: RecordView, stored: StoredBatch, queuedMs: number): void {
    let bytes = (view.key?.length ?? 0) + view.value.length;
    for (const { key, value } of view.headers) bytes += Buffer.byteLength(key) + (value?.length ?? 0);
    this.#records.push({ record, view, stored, queuedMs, bytes });
    this.#bytes += bytes;
  }

  /** The records of the next call. There is at least one, unless the queue is empty. */
  nextCall(): QueuedRecord<T>[] {
    const { maxRecords, maxBytes, splitsStored } = this.#size;
    const records = this.#records;
    let [length, bytes] = [0, 0];
    for (let count = 1; count <= records.length; count += 1) {
      const { stored, bytes: added } = records.peek(count - 1)!;
      bytes += added;
      const isBeyondWindow = count > this.window && stored !== records.peek()!.stored;
      if (length > 0 && (count > maxRecords || bytes > maxBytes || isBeyondWindow)) break;
      if (splitsStored || records.peek(count)?.stored !== stored) length = count;
    }
    return Array.from({ length }, (_, at) => records.peek(at)!);
  }

  remove(count: number): void {
    for (const { bytes } of this.#records.take(count)) this.#bytes -= bytes;
  }

  clear(): void {
    this.#records.clear();
    this.#bytes = 0;
  }
}
