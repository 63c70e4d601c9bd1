import type { RecordView } from '@commitlog/record';
import type { HandlerContext } from '../public/handler.js';
import { wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import { Changes } from '../waiting/changes.js';
import type { Attempts } from './attempts.js';
import type { LogWorker } from './log-worker.js';
import type { Processor } from './processor.js';

export interface RecordProcessorInit<R> {
  /** Maximum number of handlers that run at the same time. */
  readonly concurrency: number;
  /** Records with the same key are processed in order. */
  readonly isByKey: boolean;
  readonly decode: (view: RecordView, batch: StoredBatch) => R;
  readonly handler: (record: R, context: HandlerContext) => unknown;
}

/**
 * Maximum distance between the cursor and the newest record in process. It limits how many records
 * are processed again after a crash, while one handler takes very long.
 */
const aheadMax = 10_000;

/** Gives records to a handler one by one. */
export class RecordProcessor<R> implements Processor {
  readonly #init: RecordProcessorInit<R>;
  readonly #worker: LogWorker;
  readonly #attempts: Attempts;
  readonly #changes = new Changes();
  /** Offsets of the records that are not processed yet, in order. */
  readonly #open = new Set<number>();
  /** The last record in process for each key. */
  readonly #lastOfKey = new Map<string | undefined, Promise<boolean>>();
  /** Offset after the last record whose processing has begun. */
  #begunOffset = 0;
  #running = 0;

  constructor(init: RecordProcessorInit<R>, worker: LogWorker, attempts: Attempts) {
    this.#init = init;
    this.#worker = worker;
    this.#attempts = attempts;
  }

  async process(batch: StoredBatch): Promise<void> {
    if (this.#init.concurrency > 1) {
      await this.#processTogether(batch);
      return;
    }
    for (const view of wantedOf(batch)) {
      const handled = this.#handle(view, batch);
      if (handled !== true && !(await handled)) return;
      this.#worker.processed(view.offset + 1);
    }
  }

  async idle(): Promise<void> {
    while (this.#running > 0) await this.#changes.next();
  }

  async settled(): Promise<void> {
    await this.idle();
    this.#open.clear();
  }

  async #processTogether(batch: StoredBatch): Promise<void> {
    for (const view of wantedOf(batch)) {
      while (this.#running > 0 && !this.#hasRoomFor(view.offset)) await this.#changes.next();
      if (!this.#worker.isOpen && !(await this.#worker.opened())) return;
      this.#running += 1;
      this.#open.add(view.offset);
      this.#begunOffset = view.offset + 1;
      void this.#process(view, batch);
    }
  }

  #hasRoomFor(offset: number): boolean {
    if (this.#running >= this.#init.concurrency) return false;
    const [oldest = offset] = this.#open;
    return offset - oldest < aheadMax;
  }

  /** Never rejects. */
  async #process(view: RecordView, batch: StoredBatch): Promise<void> {
    const isProcessed = await (this.#init.isByKey ? this.#handleInOrder(view, batch) : this.#handle(view, batch));
    if (isProcessed) {
      this.#open.delete(view.offset);
      const [oldest = this.#begunOffset] = this.#open;
      this.#worker.processed(oldest);
    }
    this.#running -= 1;
    this.#changes.notify();
  }

  /** Waits for the record before with the same key. */
  async #handleInOrder(view: RecordView, batch: StoredBatch): Promise<boolean> {
    const key = view.key?.toString('latin1');
    const before = this.#lastOfKey.get(key);
    const handled = (async () => (before === undefined || (await before)) && (await this.#handle(view, batch)))();
    this.#lastOfKey.set(key, handled);
    const isProcessed = await handled;
    if (this.#lastOfKey.get(key) === handled) this.#lastOfKey.delete(key);
    return isProcessed;
  }

  /**
   * Processes a record. Without a promise if the handler returns none, which is faster.
   *
   * @returns false if the record is still to be processed, because no handler may start any more
   */
  #handle(view: RecordView, batch: StoredBatch): true | Promise<boolean> {
    const { decode, handler } = this.#init;
    const worker = this.#worker;
    if (!worker.isOpen) return this.#handleOnceOpen(view, batch);
    if (worker.letters.has(view)) return true;
    const { signal } = worker;
    let record: R | undefined;
    try {
      record = decode(view, batch);
      const result = worker.call(view.offset, 1, (context) => handler(record!, context));
      if (!(result instanceof Promise)) return true;
      return result.then(
        () => !worker.hasInterrupted(signal) || this.#failed(view, batch, signal.reason, signal),
        (error) => this.#failed(view, batch, error, signal),
      );
    } catch (error) {
      return record === undefined ? this.#undecodable(view, error) : this.#failed(view, batch, error, signal);
    }
  }

  async #handleOnceOpen(view: RecordView, batch: StoredBatch): Promise<boolean> {
    return (await this.#worker.opened()) && (await this.#handle(view, batch));
  }

  async #failed(view: RecordView, batch: StoredBatch, error: unknown, signal: AbortSignal): Promise<boolean> {
    const { decode, handler } = this.#init;
    const failure = { offset: view.offset, error, signal };
    const outcome = await this.#attempts.again(this.#worker, failure, (context) =>
      handler(decode(view, batch), context),
    );
    if (outcome === 'stopped') return false;
    return 'value' in outcome || this.#attempts.giveUp(this.#worker, view, outcome);
  }

  /** A value that the codec refuses now, it refuses each time. */
  #undecodable(view: RecordView, error: unknown): Promise<boolean> {
    const { log } = this.#worker.assigned;
    return this.#attempts.giveUp(this.#worker, view, { log, offset: view.offset, error, attempts: 1 });
  }
}
