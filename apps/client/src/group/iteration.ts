import type { groupsV1 } from '@commitlog/api/client';
import type { RecordView } from '@commitlog/record';
import { type Clock, sleep } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import type { Codec } from '../public/codec.js';
import { ConsumedRecord, type FailedRecord, type RecordOwner } from '../public/consumer.js';
import type { LogRecord } from '../public/record.js';
import { wantedOf } from '../read/log-reading.js';
import type { StoredBatch } from '../read/stream.js';
import { Changes } from '../waiting/changes.js';
import type { Attempts, AttemptsWorker } from './dead-letters/attempts.js';
import type { HandlerCall } from './handlers/handler-calls.js';
import type { HandlerContexts } from './handlers/handler-contexts.js';
import { sliceMs } from './log-worker.js';
import type { Processor } from './processor.js';
import type { JobNotes } from './progress/job-notes.js';

interface IterationComponents {
  readonly clock: Clock;
  /** Closes the consumer. */
  readonly close: () => Promise<void>;
  /** An `ack()` has come after the consumer gave up its log. */
  readonly onLateAck: (error: CommitlogError) => void;
}

/** What a loop needs of each `LogWorker`. */
interface IterationWorker extends AttemptsWorker {
  readonly contexts: HandlerContexts;
  readonly isOver: boolean;
  readonly isReady: boolean;
  readonly notes: JobNotes;
  readonly slowHandler: groupsV1.SlowHandler | undefined;
  beforeRetry(offset: number): Promise<void>;
  beginCall(offset: number): HandlerCall;
  changed(): Promise<void>;
  endCall(call: HandlerCall): void;
  processed(offset: number): void;
}

/** Gives the records of all logs of a consumer to one loop. */
export class RecordIteration<T> implements AsyncIterator<ConsumedRecord<T>, undefined> {
  readonly #codec: Codec<T>;
  readonly #clock: Clock;
  readonly #close: () => Promise<void>;
  readonly #onLateAck: IterationComponents['onLateAck'];
  readonly #changes = new Changes();
  /** Processors with a batch. The first one is next. */
  readonly #ready = new Set<IterationProcessor<T>>();
  readonly #lastLetters = new Map<string, ConsumedRecord<T>>();
  #current: IterationProcessor<T> | undefined;
  #sliceEndMs = 0;
  #end: { readonly error: CommitlogError | undefined } | undefined;

  constructor(codec: Codec<T>, { clock, close, onLateAck }: IterationComponents) {
    this.#codec = codec;
    this.#clock = clock;
    this.#close = close;
    this.#onLateAck = onLateAck;
  }

  processorOf(worker: IterationWorker, attempts: Attempts): Processor {
    return new IterationProcessor(this.#codec, worker, attempts, {
      ready: (processor) => {
        this.#ready.add(processor);
        this.#changes.notify();
      },
      done: (processor) => this.#ready.delete(processor),
      lateAck: this.#onLateAck,
      current: () => this.#current,
      lastLetters: this.#lastLetters,
    });
  }

  /** The lease or the state of a log has changed. */
  touch(): void {
    this.#changes.notify();
  }

  /** The consumer has ended. */
  ended(error: CommitlogError | undefined): void {
    this.#end = { error };
    this.#changes.notify();
  }

  next(): Promise<IteratorResult<ConsumedRecord<T>, undefined>> {
    this.#finish();
    const value = this.#clock.monotonicMs() < this.#sliceEndMs ? this.#take() : undefined;
    return value === undefined ? this.#later() : Promise.resolve({ done: false, value });
  }

  async return(): Promise<IteratorResult<ConsumedRecord<T>, undefined>> {
    this.#finish();
    await this.#close();
    return { done: true, value: undefined };
  }

  /** The loop is done with the last record. */
  #finish(): void {
    this.#current?.finish();
    this.#current = undefined;
  }

  async #later(): Promise<IteratorResult<ConsumedRecord<T>, undefined>> {
    for (;;) {
      if (this.#end?.error !== undefined) throw this.#end.error;
      if (this.#end !== undefined) return { done: true, value: undefined };
      const isRested = this.#clock.monotonicMs() < this.#sliceEndMs;
      const value = isRested ? this.#take() : undefined;
      if (value !== undefined) return { done: false, value };
      // Without a record this waits for one. Otherwise, let timers and other events run.
      if (isRested || this.#ready.size === 0) await this.#changes.next();
      else await sleep(0, this.#clock);
      this.#sliceEndMs = this.#clock.monotonicMs() + sliceMs;
    }
  }

  #take(): ConsumedRecord<T> | undefined {
    for (const processor of this.#ready) {
      const record = processor.take();
      if (record !== undefined) {
        // Calls of `next` may overlap.
        if (this.#current !== processor) this.#finish();
        this.#current = processor;
        return record;
      }
    }
    return undefined;
  }
}

interface SharedLoop<T> {
  /** There may be a record to take. */
  readonly ready: (processor: IterationProcessor<T>) => void;
  /** The batch is over. */
  readonly done: (processor: IterationProcessor<T>) => void;
  readonly lateAck: IterationComponents['onLateAck'];
  /** The processor with whose record the loop is busy. */
  readonly current: () => IterationProcessor<T> | undefined;
  /** The newest dead letter that the loop has got from each running replay, by the log's name. */
  readonly lastLetters: Map<string, ConsumedRecord<T>>;
}

/** Holds the batch of one log while a loop takes its records. */
class IterationProcessor<T> implements Processor {
  readonly #codec: Codec<T>;
  readonly #worker: IterationWorker;
  readonly #owner: RecordOwner;
  readonly #attempts: Attempts;
  readonly #loop: SharedLoop<T>;
  /**
   * For a record that dead letters follow, the offset after them: its `ack()` moves the cursor
   * there. The map is weak, because a loop need not acknowledge its records.
   */
  readonly #offsetsAfterDead = new WeakMap<LogRecord<unknown>, number>();
  /** The replayed letter that came before a record. It has a cursor of its own. */
  readonly #lettersBefore = new WeakMap<LogRecord<unknown>, ConsumedRecord<T>>();
  /** The newest record that the loop has got since the start or the last seek. */
  #last: LogRecord<unknown> | undefined;
  /** The offset after it. A replayed letter shows another one. */
  #givenOffset = 0;
  #batch: StoredBatch | undefined;
  #views: Iterator<RecordView> | undefined;
  /** Offset of the record of this log with which the loop is busy. */
  #taken: number | undefined;
  #call: HandlerCall | undefined;
  #wasAckedLate = false;
  /** A record that the loop does not get: it cannot be decoded, is skipped, or is a dead letter. */
  #withheld: { readonly view: RecordView; readonly error: unknown } | undefined;
  /** A record that the codec gets again, before the next one. */
  #again: RecordView | undefined;

  constructor(codec: Codec<T>, worker: IterationWorker, attempts: Attempts, loop: SharedLoop<T>) {
    this.#codec = codec;
    this.#worker = worker;
    this.#owner = {
      log: worker.assigned.log,
      get signal() {
        return worker.contexts.signal;
      },
      acknowledged: (record, nextOffset, earlierEnd) => {
        if (!worker.isOver && worker.cursor < earlierEnd) throw ackOutOfOrder(worker.assigned.log, record);
        this.#acknowledged(record, nextOffset);
      },
      acknowledgedAll: (record, nextOffset) => {
        this.#lettersBefore.get(record)?.ackCumulative();
        this.#acknowledged(record, nextOffset);
      },
    };
    this.#attempts = attempts;
    this.#loop = loop;
  }

  async process(batch: StoredBatch): Promise<void> {
    const worker = this.#worker;
    this.#batch = batch;
    this.#views = wantedOf(batch)[Symbol.iterator]();
    while (this.#views !== undefined && !worker.isStopping) {
      this.#loop.ready(this);
      if (this.#withheld === undefined) await worker.changed();
      else await this.#failed(this.#withheld);
    }
    this.#again = undefined;
    this.#views = undefined;
    this.#loop.done(this);
  }

  async settled(): Promise<void> {
    // After `ack()`, the loop may wait until the consumer is closed.
    while (this.#taken !== undefined && this.#worker.cursor <= this.#taken) await this.#worker.changed();
    const { lastLetters } = this.#loop;
    if (lastLetters.get(this.#owner.log) === this.#last) lastLetters.delete(this.#owner.log);
    this.#last = undefined;
    this.#withheld = undefined;
  }

  /** A reset replaces the worker, but cannot leave the body of the loop behind. */
  heldUpBy(): groupsV1.SlowHandler | undefined {
    const current = this.#loop.current();
    return current !== undefined && current.#owner.log === this.#owner.log ? current.#worker.slowHandler : undefined;
  }

  /** The next record, if the loop may have one. */
  take(): ConsumedRecord<T> | undefined {
    if (this.#views === undefined || this.#withheld !== undefined || !this.#worker.isReady) return undefined;
    const next = this.#again === undefined ? this.#views.next() : { done: false as const, value: this.#again };
    this.#again = undefined;
    if (next.done) {
      this.#views = undefined;
      this.#worker.touch();
      return undefined;
    }
    if (this.#worker.letters.has(next.value) || this.#skipOf(next.value)) return this.#withhold(next.value);
    try {
      const earlierEnd = this.#last === undefined ? this.#worker.cursor : this.#givenOffset;
      const record = new ConsumedRecord(next.value, this.#batch!, this.#codec, this.#owner, earlierEnd);
      this.#taken = next.value.offset;
      // The cursor may stay before it for long.
      this.#worker.retries.delete(next.value.offset);
      // Calls of `next` may overlap.
      this.#call ??= this.#worker.beginCall(record.offset);
      this.#last = record;
      this.#givenOffset = next.value.offset + 1;
      this.#noteLetter(record);
      return record;
    } catch (error) {
      return this.#withhold(next.value, error);
    }
  }

  /** Present if an operator has skipped the record. */
  #skipOf({ offset }: RecordView): FailedRecord | undefined {
    const { error, attempts = 0 } = this.#worker.notes.decisionOn(offset) ?? {};
    return error && { log: this.#owner.log, offset, error, attempts };
  }

  #withhold(view: RecordView, error?: unknown): undefined {
    this.#withheld = { view, error };
    this.#worker.touch();
  }

  finish(): void {
    if (this.#call !== undefined) this.#worker.endCall(this.#call);
    this.#call = undefined;
    this.#taken = undefined;
    if (this.#worker.isStopping) this.#worker.touch();
  }

  #noteLetter(record: ConsumedRecord<T>): void {
    const { lastLetters } = this.#loop;
    if (this.#worker.assigned.replay !== undefined) lastLetters.set(record.log, record);
    else if (lastLetters.has(record.log)) this.#lettersBefore.set(record, lastLetters.get(record.log)!);
  }

  #acknowledged(record: LogRecord<unknown>, nextOffset: number): void {
    const worker = this.#worker;
    if (!worker.isOver) {
      worker.processed(this.#offsetsAfterDead.get(record) ?? nextOffset);
      if (worker.isStopping) worker.touch();
    } else if (nextOffset > worker.cursor && !this.#wasAckedLate) {
      this.#wasAckedLate = true;
      const message = `ack() came after the consumer gave up the log "${worker.assigned.log}", so its record comes again`;
      this.#loop.lateAck(new CommitlogError('UNAVAILABLE', message, { retryable: true, offset: record.offset }));
    }
  }

  async #failed({ view, error }: { readonly view: RecordView; readonly error: unknown }): Promise<void> {
    const worker = this.#worker;
    const last = worker.letters.has(view)
      ? { log: worker.assigned.log, offset: view.offset, error, attempts: 1 }
      : (this.#skipOf(view) ??
        this.#attempts.failed(worker, { view, place: this.#batch!, error, signal: worker.contexts.signal }));
    if (last !== undefined) return await this.#giveUp(view, last);
    await worker.beforeRetry(view.offset);
    [this.#again, this.#withheld] = [view, undefined];
  }

  async #giveUp(view: RecordView, last: FailedRecord): Promise<void> {
    const isGivenUp = await this.#attempts.giveUp(this.#worker, view, last);
    this.#withheld = undefined;
    if (isGivenUp) this.#worker.retries.delete(view.offset);
    if (!isGivenUp) this.#views = undefined;
    else if (this.#last === undefined || this.#worker.cursor >= this.#givenOffset)
      this.#worker.processed(view.offset + 1);
    // The record before it is not acknowledged yet.
    else this.#offsetsAfterDead.set(this.#last, view.offset + 1);
    this.#loop.ready(this);
  }
}

function ackOutOfOrder(log: string, { offset }: LogRecord<unknown>): CommitlogError {
  const message = `ack() of offset ${offset} of "${log}" would skip an earlier record that is not acknowledged. Acknowledge each record in order, or call ackCumulative() to include the earlier ones. To continue past failed records, use run(), which retries them`;
  return new CommitlogError('INVALID_ARGUMENT', message, { offset });
}
