import type { RecordView } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import type { Codec } from '../public/codec.js';
import type { FailedRecord } from '../public/consumer.js';
import type { HandlerContext } from '../public/handler.js';
import type { LogRecord, RecordBatch } from '../public/record.js';
import { decode, wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import { BatchQueue, type BatchSize, type QueuedRecord } from './batch-queue.js';
import type { Attempts, Failure } from './dead-letters/attempts.js';
import type { Processor } from './processor.js';
import type { BatchFeed } from './reading/batch-feed.js';
import type { LogCursor } from './reading/log-cursor.js';
import { type CallingWorker, type RecordHandler, recordAttemptOf, untilFinished } from './record-attempt.js';

/** What a `BatchProcessor` needs of its `LogWorker`. */
interface BatchWorker extends CallingWorker {
  readonly feed: Pick<BatchFeed, 'hasNextBatchBy'>;
  readonly position: LogCursor;
  processed(offset: number): void;
}

/** The options of `runBatches`, checked and complete. */
export interface BatchSettings extends BatchSize {
  readonly maxWaitMs: number;
  /**
   * Calls begin with one stored batch, and grow only while they take less than this, so that
   * merging does not make a handler time out. `undefined` if the program has chosen its calls.
   */
  readonly quickMs: number | undefined;
}

export interface BatchProcessorInit<T> {
  readonly settings: BatchSettings;
  readonly codec: Codec<T>;
  readonly handler: (batch: RecordBatch<T>, context: HandlerContext) => unknown;
}

export interface BatchProcessorComponents {
  readonly attempts: Attempts;
  readonly clock: Clock;
}

type Call<T> = readonly QueuedRecord<T>[];

/** A size at which merged calls have failed twice is tried again after this many successes. */
const cappedCalls = 1000;

/**
 * Merges stored batches into calls of a handler. Failures narrow the calls down: to one stored
 * batch, and after its last attempt to single records. Only those become dead letters.
 */
export class BatchProcessor<T> implements Processor {
  readonly #init: BatchProcessorInit<T>;
  readonly #worker: BatchWorker;
  readonly #with: BatchProcessorComponents;
  readonly #queue: BatchQueue<T>;
  /** The records before this offset get a call each. */
  #singleUntilOffset = 0;
  /** The size of the last merged call that failed, unless a smaller failure has explained that. */
  #failedRecords: number | undefined;
  /** The handler seems to refuse larger calls. */
  #cap = { records: 0, callsLeft: 0 };

  constructor(init: BatchProcessorInit<T>, worker: BatchWorker, components: BatchProcessorComponents) {
    this.#init = init;
    this.#worker = worker;
    this.#with = components;
    const { settings } = init;
    const { retry } = worker.saves.restored?.lanes[0] ?? {};
    const hasFailed = retry !== undefined && (retry.attempts > 0 || !retry.isPostponed);
    this.#queue = new BatchQueue(settings, hasFailed || settings.quickMs !== undefined ? 1 : settings.maxRecords);
  }

  /** Makes the calls that are full. The other records stay in the queue. */
  async process(batch: StoredBatch): Promise<void> {
    const worker = this.#worker;
    // The program hears of skipped records before it gets later ones.
    if (worker.position.skipsBefore(batch.firstOffset) && !(await this.#flush())) return;
    const nowMs = this.#with.clock.monotonicMs();
    for (const view of wantedOf(batch)) {
      const record = worker.letters.has(view) ? undefined : this.#decoded(view, batch);
      if (record !== undefined) this.#queue.add(record, view, batch, nowMs);
      else if (!(await this.#flush()) || !(await this.#addAlone(view, batch))) return;
    }
    while (this.#queue.isFull) if (!(await this.#attempt())) return;
  }

  #decoded(view: RecordView, batch: StoredBatch): LogRecord<T> | undefined {
    try {
      return decode(view, batch, this.#init.codec);
    } catch {
      // `#addAlone` tries again, and reports the error.
      return undefined;
    }
  }

  /**
   * For a record that is a dead letter, or that the codec has refused. The codec gets the attempts
   * of a handler. The result is that of `#attempt`.
   */
  async #addAlone(view: RecordView, batch: StoredBatch): Promise<boolean> {
    const worker = this.#worker;
    const { attempts, clock } = this.#with;
    const decoding: RecordHandler<LogRecord<T>> = {
      decode: () => decode(view, batch, this.#init.codec),
      handler: (record) => this.#queue.add(record, view, batch, clock.monotonicMs()),
    };
    while (!worker.isOpen) if (!(await worker.opened())) return false;
    if ((await untilFinished(recordAttemptOf(decoding, worker, attempts), worker)(view, batch)) === 'unfinished')
      return false;
    if (this.#queue.first === undefined) worker.processed(view.offset + 1);
    return true;
  }

  async beforeNextBatch(): Promise<void> {
    const { first } = this.#queue;
    if (first === undefined) return;
    // Replayed letters are not merged, because their offsets are in no order.
    const mayMerge = this.#worker.assigned.replay === undefined;
    if (mayMerge && (await this.#worker.feed.hasNextBatchBy(first.queuedMs + this.#init.settings.maxWaitMs))) return;
    await this.#flush();
  }

  async idle(): Promise<void> {
    await this.#flush();
  }

  /** Handlers run one at a time, within the methods above. */
  async settled(): Promise<void> {}

  sought(): void {
    this.#queue.clear();
    this.#singleUntilOffset = 0;
  }

  /** @returns false if records are left, because no handler may start any more */
  async #flush(): Promise<boolean> {
    while (this.#queue.first !== undefined) if (!(await this.#attempt())) return false;
    return true;
  }

  /**
   * Calls the handler once, with the first records of the queue.
   *
   * @returns false if no handler may start any more
   */
  async #attempt(): Promise<boolean> {
    const worker = this.#worker;
    const { clock } = this.#with;
    const first = this.#queue.first!;
    const { offset } = first.view;
    // A former owner has split this call.
    if (offset >= this.#singleUntilOffset && worker.retries.get(offset)?.isSingle) this.#split(this.#queue.nextCall());
    const call = offset < this.#singleUntilOffset ? [first] : this.#queue.nextCall();
    const batch = batchOf(call);
    while (!worker.isOpen) if (!(await worker.opened())) return false;
    const decision = worker.notes.decisionOn(offset);
    if (decision?.error !== undefined) {
      // Another record of the call may be the one that fails.
      if (call.length > 1) this.#split(call);
      const { error, attempts } = decision;
      return await this.#giveUp(first, { log: worker.assigned.log, offset, error, attempts });
    }
    const { handler } = this.#init;
    const { signal } = worker.contexts;
    const startMs = clock.monotonicMs();
    try {
      await worker.call(offset, handler, batch);
      if (worker.contexts.hasInterrupted(signal)) signal.throwIfAborted();
    } catch (error) {
      return await this.#failed(call, {
        view: first.view,
        place: first.record,
        error,
        signal,
        isShared: call.length > 1,
      });
    }
    this.#resize(call.length, clock.monotonicMs() - startMs);
    this.#finish(call);
    return true;
  }

  /** Prepares the next attempt, or writes a dead letter. The result is that of `#attempt`. */
  async #failed(call: Call<T>, failure: Failure): Promise<boolean> {
    const worker = this.#worker;
    const { attempts } = this.#with;
    const [first, last] = [call[0]!, call.at(-1)!];
    const { offset } = first.view;
    const final = attempts.failed(worker, failure);
    const isMerged = first.stored !== last.stored;
    const count = final?.attempts ?? worker.retries.get(offset)!.attempts;
    // `retryLater` and an interruption use no attempt, and say nothing about the size of a call.
    if (count > 0) this.#shrink(isMerged ? call.length : undefined);
    if (final === undefined) {
      const isSingle = offset < this.#singleUntilOffset;
      // The cause may be in any stored batch, so the first one keeps all its attempts.
      worker.retries.amend(offset, { attempts: isMerged ? 0 : count, isSingle });
      await worker.beforeRetry(offset);
      return !worker.isStopping;
    }
    if (call.length > 1) {
      attempts.reportRetry(worker, final, 0);
      worker.retries.clear();
      if (!isMerged) this.#split(call);
      return true;
    }
    return await this.#giveUp(first, final);
  }

  async #giveUp(first: QueuedRecord<T>, failed: FailedRecord): Promise<boolean> {
    if (!(await this.#with.attempts.giveUp(this.#worker, first.view, failed))) return false;
    this.#finish([first]);
    return true;
  }

  /** After a failure. @param mergedRecords the size of the call, if it was a merged one */
  #shrink(mergedRecords: number | undefined): void {
    const isTooLarge = mergedRecords !== undefined && mergedRecords === this.#failedRecords;
    this.#cap = { records: Math.floor((mergedRecords ?? 0) / 2), callsLeft: isTooLarge ? cappedCalls : 0 };
    this.#failedRecords = mergedRecords;
    this.#queue.window = 1;
  }

  /** After a success: doubles the next call if this one was quick, and halves it if very slow. */
  #resize(records: number, tookMs: number): void {
    const queue = this.#queue;
    const { quickMs = Number.POSITIVE_INFINITY } = this.#init.settings;
    if (tookMs < quickMs) queue.window = Math.max(queue.window, 2 * records);
    else queue.window = tookMs < 2 * quickMs ? records : Math.ceil(records / 2);
    if (records >= (this.#failedRecords ?? 0)) this.#failedRecords = undefined;
    if (this.#cap.callsLeft === 0) return;
    this.#cap.callsLeft -= 1;
    queue.window = Math.min(queue.window, this.#cap.records);
  }

  #split(call: Call<T>): void {
    this.#singleUntilOffset = call.at(-1)!.view.offset + 1;
    this.#noteSplit();
  }

  /** Lets the next owner continue with single records, instead of repeating all attempts. */
  #noteSplit(): void {
    const { retries } = this.#worker;
    const offset = this.#queue.first?.view.offset;
    if (offset === undefined || offset >= this.#singleUntilOffset || retries.get(offset) !== undefined) return;
    retries.clear();
    retries.set(offset, { attempts: 0, isPostponed: false, isSingle: true }, 0);
  }

  #finish(call: Call<T>): void {
    this.#queue.remove(call.length);
    this.#noteSplit();
    this.#worker.processed(call.at(-1)!.view.offset + 1);
  }
}

function batchOf<T>(call: Call<T>): RecordBatch<T> {
  const records = call.map(({ record }) => record);
  const { offset, term, timeMs } = records.at(-1)!;
  return { records, firstOffset: records[0]!.offset, nextOffset: offset + 1, term, timeMs };
}
