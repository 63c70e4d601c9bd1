import type { RecordView } from '@commitlog/record';
import type { Codec } from '../public/codec.js';
import type { HandlerContext } from '../public/handler.js';
import type { LogRecord, RecordBatch } from '../public/record.js';
import { decode, wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import type { Attempts } from './attempts.js';
import type { LogWorker } from './log-worker.js';
import type { Processor } from './processor.js';

export interface BatchProcessorInit<T> {
  readonly codec: Codec<T>;
  readonly handler: (batch: RecordBatch<T>, context: HandlerContext) => unknown;
}

/** Gives records to a handler in batches, as they are stored. */
export class BatchProcessor<T> implements Processor {
  readonly #init: BatchProcessorInit<T>;
  readonly #worker: LogWorker;
  readonly #attempts: Attempts;

  constructor(init: BatchProcessorInit<T>, worker: LogWorker, attempts: Attempts) {
    this.#init = init;
    this.#worker = worker;
    this.#attempts = attempts;
  }

  async process(batch: StoredBatch): Promise<void> {
    let records: LogRecord<T>[] = [];
    for (const view of wantedOf(batch)) {
      let error: unknown;
      try {
        if (!this.#worker.letters.has(view)) {
          records.push(decode(view, batch, this.#init.codec));
          continue;
        }
      } catch (undecodable) {
        error = undecodable;
      }
      const failed = { log: this.#worker.assigned.log, offset: view.offset, error, attempts: 1 };
      if (!(await this.#handle(records, batch))) return;
      if (!(await this.#attempts.giveUp(this.#worker, view, failed))) return;
      this.#worker.processed(view.offset + 1);
      records = [];
    }
    await this.#handle(records, batch);
  }

  /** Handlers run one at a time, within `process`. */
  async settled(): Promise<void> {}

  /** @returns false if records are still to be processed, because no handler may start any more */
  async #handle(records: readonly LogRecord<T>[], batch: StoredBatch): Promise<boolean> {
    const [first] = records;
    if (first === undefined) return true;
    while (!this.#worker.isOpen) if (!(await this.#worker.opened())) return false;
    const nextOffset = records.at(-1)!.offset + 1;
    const given = { records, firstOffset: first.offset, nextOffset, term: batch.term, timeMs: batch.timeMs };
    // A replayed dead letter shows another offset than the cursor has.
    const [offset, end] =
      batch.originOffset === undefined ? [first.offset, nextOffset] : [batch.firstOffset, batch.nextOffset];
    const { handler } = this.#init;
    const { signal } = this.#worker;
    try {
      await this.#worker.call(offset, (context) => handler(given, context));
      if (this.#worker.hasInterrupted(signal)) signal.throwIfAborted();
    } catch (error) {
      const failure = { offset, error, signal };
      const outcome = await this.#attempts.again(this.#worker, failure, (context) => handler(given, context));
      if (outcome === 'stopped') return false;
      if (!('value' in outcome)) {
        // Only the records that fail by themselves become dead letters.
        if (records.length > 1) return this.#handleEach(records, batch);
        if (!(await this.#attempts.giveUp(this.#worker, viewAt(batch, offset), outcome))) return false;
      }
    }
    this.#worker.processed(end);
    return true;
  }

  async #handleEach(records: readonly LogRecord<T>[], batch: StoredBatch): Promise<boolean> {
    this.#worker.retries.clear();
    for (const record of records) if (!(await this.#handle([record], batch))) return false;
    return true;
  }
}

function viewAt(batch: StoredBatch, offset: number): RecordView {
  for (const view of wantedOf(batch)) if (view.offset === offset) return view;
  throw new RangeError(`the batch has no record at offset ${offset}`);
}
