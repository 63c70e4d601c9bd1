import type { BlockingTransaction } from '@commitlog/api/client';
import { type CompactionView, isCompressed, producerIdOf } from '@commitlog/record';
import { plainOf, RecordView, RecordWalk } from '@commitlog/record/format';
import { CommitlogError } from '../errors.js';
import { aborted, closed, invalid } from '../failures.js';
import type { Codec } from '../public/codec.js';
import type { Reading } from '../public/reading.js';
import { type BatchPlace, LogRecord, type RecordBatch } from '../public/record.js';
import { describeThrown } from '../thrown.js';
import { BatchStream, type BatchStreamInit, type ReadComponents, type StoredBatch } from './stream.js';

export interface LogReadingInit<T> extends Omit<BatchStreamInit, 'signal'> {
  readonly codec: Codec<T>;
  /** Whether `batches` also returns blanks. Default: false. */
  readonly withBlanks?: boolean;
  /** The caller's signal. */
  readonly signal: AbortSignal | undefined;
}

export interface LogReadingComponents extends ReadComponents {
  /** Called when the read is over. */
  readonly onOver: () => void;
  /** The read is at this offset without a further record. The loop is done with earlier ones. */
  readonly onPassed?: ((nextOffset: number) => void) | undefined;
}

/** Why a read was ended from outside. */
type Ending = 'left' | 'aborted' | 'disconnected';

/** Shared, because a new reason for each read would capture a stack. */
const readEnded = new Error('the read has ended');

/** Reads a log and decodes its records. */
export class LogReading<T> implements Reading<T> {
  readonly #init: LogReadingInit<T>;
  readonly #with: Pick<LogReadingComponents, 'onOver' | 'onPassed'>;
  readonly #abort = new AbortController();
  readonly #stream: BatchStream;
  #nextOffset: number | undefined;
  #isTaken = false;
  #ending: Ending | undefined;

  constructor(init: LogReadingInit<T>, components: LogReadingComponents) {
    this.#init = init;
    this.#with = components;
    this.#stream = new BatchStream({ ...init, signal: this.#abort.signal }, components);
    if (init.signal?.aborted) this.#abortedByUser();
    else init.signal?.addEventListener('abort', this.#abortedByUser, { once: true });
  }

  get nextOffset(): number | undefined {
    return this.#nextOffset ?? this.#stream.nextOffset;
  }

  get passedOffset(): number | undefined {
    return this.nextOffset ?? this.#stream.skippedOffset;
  }

  get trimmedOffset(): number {
    return this.#stream.trimmedOffset;
  }

  get lag(): number | undefined {
    const nextOffset = this.passedOffset;
    const { endOffset } = this.#stream;
    return nextOffset === undefined || endOffset === undefined ? undefined : Math.max(0, endOffset - nextOffset);
  }

  get caughtUp(): boolean {
    return this.lag === 0;
  }

  get logId(): string | undefined {
    return this.#stream.logId;
  }

  get lineage(): string | undefined {
    return this.#stream.lineage;
  }

  get compaction(): CompactionView | undefined {
    return this.#stream.compaction;
  }

  get hasTransactions(): boolean {
    return this.#stream.hasTransactions;
  }

  get blockedBy(): BlockingTransaction | undefined {
    return this.#stream.blockedBy;
  }

  get logClosed(): boolean {
    return this.#stream.isLogClosed;
  }

  [Symbol.asyncIterator](): AsyncIterator<LogRecord<T>, undefined> {
    const onRead = (nextOffset: number): void => {
      this.#nextOffset = nextOffset;
    };
    return new RecordIterator(this.#take(), {
      codec: this.#init.codec,
      onRead,
      isEnded: () => this.#ending !== undefined,
      leave: () => this.end('left'),
    });
  }

  batches(): AsyncIterableIterator<RecordBatch<T>> {
    const batches = this.#decoded();
    const iterator: AsyncIterableIterator<RecordBatch<T>> = {
      next: () => handled(batches.next()),
      return: () => {
        // Abort the stream first: a generator that waits for a server does not react to `return()`.
        this.end('left');
        return batches.return();
      },
      [Symbol.asyncIterator]: () => iterator,
    };
    return iterator;
  }

  async *#decoded(): AsyncGenerator<RecordBatch<T>, void, undefined> {
    const { codec } = this.#init;
    for await (const batch of this.#take()) {
      if (batch.bytes.length === 0) {
        const { bytes: _, ...blank } = batch;
        yield { records: [], ...blank };
        continue;
      }
      if (this.#init.isUndecoded) {
        this.#nextOffset = batch.nextOffset;
        yield { records: [], producerId: producerIdOf(batch.bytes), ...batch };
        continue;
      }
      const decoded: LogRecord<T>[] = [];
      let failure: CommitlogError | undefined;
      for (const view of wantedOf(batch)) {
        try {
          decoded.push(decode(view, batch, codec));
        } catch (error) {
          failure = error as CommitlogError;
          break;
        }
      }
      const { firstOffset, term, timeMs } = batch;
      const nextOffset = firstOffset + decoded.length;
      this.#nextOffset = nextOffset;
      const form = isCompressed(batch.bytes) && { isCompressed: true };
      if (decoded.length > 0) yield { records: decoded, firstOffset, nextOffset, term, timeMs, ...form };
      // Return the records before the failure first.
      if (failure !== undefined) throw failure;
    }
  }

  async close(): Promise<void> {
    this.end('left');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Ends the read, including a pending `next()`. */
  end(ending: Ending): void {
    this.#ending ??= ending;
    this.#abort.abort(readEnded);
    this.#over();
  }

  readonly #abortedByUser = (): void => this.end('aborted');

  /** The batches. Can be taken once. */
  #take(): AsyncGenerator<StoredBatch, void, undefined> {
    if (this.#isTaken) {
      throw invalid('a read can be iterated only once: to continue, start another from its `nextOffset`');
    }
    this.#isTaken = true;
    return this.#batches();
  }

  async *#batches(): AsyncGenerator<StoredBatch, void, undefined> {
    try {
      for await (const batch of this.#ending === undefined ? this.#stream : []) {
        // The offset of the stream is after this batch already.
        if (batch.bytes.length > 0) this.#nextOffset ??= batch.firstOffset;
        if (this.#ending !== undefined) break;
        if (batch.bytes.length === 0) this.#passed(batch.nextOffset);
        if (batch.bytes.length > 0 || (this.#init.withBlanks && batch.nextOffset > batch.firstOffset)) yield batch;
      }
    } finally {
      this.#over();
      // The read was closed while a stream was being opened.
      this.#abort.abort(readEnded);
    }
    if (this.#ending === 'aborted') throw aborted(this.#init.signal, this.#where());
    if (this.#ending === 'disconnected') throw closed('the log', this.#where());
  }

  #passed(nextOffset: number): void {
    // Before the first record, the offset of the stream counts.
    if (this.#nextOffset !== undefined) this.#nextOffset = nextOffset;
    this.#with.onPassed?.(nextOffset);
  }

  #where(): { readonly offset?: number } {
    return this.nextOffset === undefined ? {} : { offset: this.nextOffset };
  }

  #over(): void {
    this.#init.signal?.removeEventListener('abort', this.#abortedByUser);
    this.#with.onOver();
  }
}

const done = { done: true, value: undefined } as const;

interface RecordIteratorComponents<T> {
  readonly codec: Codec<T>;
  /** Called with the offset after each record. */
  readonly onRead: (nextOffset: number) => void;
  /** Whether the read was ended from outside. The rest of the batch is dropped then. */
  readonly isEnded: () => boolean;
  /**
   * Ends the read, also while it waits for a batch: a waiting generator does not react to
   * `return()`.
   */
  readonly leave: () => void;
}

/** Iterates by record, with one promise for each. */
class RecordIterator<T> implements AsyncIterator<LogRecord<T>, undefined> {
  readonly #batches: AsyncGenerator<StoredBatch, void, undefined>;
  readonly #with: RecordIteratorComponents<T>;
  #batch: StoredBatch | undefined;
  #views: Iterator<RecordView> | undefined;
  /** Resolves after the last pending call of `next`. */
  #waiting: Promise<void> | undefined;

  constructor(batches: AsyncGenerator<StoredBatch, void, undefined>, components: RecordIteratorComponents<T>) {
    this.#batches = batches;
    this.#with = components;
  }

  next(): Promise<IteratorResult<LogRecord<T>, undefined>> {
    if (this.#waiting !== undefined) return this.#queue(this.#waiting.then(() => this.#nextRecord()));
    try {
      const record = this.#record();
      return record === undefined ? this.#queue(this.#nextRecord()) : Promise.resolve({ done: false, value: record });
    } catch (error) {
      return this.#queue(this.#failed(error));
    }
  }

  async return(): Promise<IteratorResult<LogRecord<T>, undefined>> {
    this.#views = undefined;
    this.#with.leave();
    await this.#batches.return();
    return done;
  }

  /** Makes later calls wait for this one. Otherwise, each would fetch a batch of its own. */
  #queue<R>(call: Promise<R>): Promise<R> {
    const settled = (): void => {
      if (this.#waiting === waiting) this.#waiting = undefined;
    };
    const waiting = call.then(settled, settled);
    this.#waiting = waiting;
    return call;
  }

  async #nextRecord(): Promise<IteratorResult<LogRecord<T>, undefined>> {
    for (;;) {
      try {
        const record = this.#record();
        if (record !== undefined) return { done: false, value: record };
      } catch (error) {
        return await this.#failed(error);
      }
      const next = await this.#batches.next();
      if (next.done) return done;
      this.#batch = next.value;
      this.#views = wantedOf(next.value);
    }
  }

  #record(): LogRecord<T> | undefined {
    if (this.#with.isEnded()) return undefined;
    const next = this.#views?.next();
    if (next === undefined || next.done) return undefined;
    const record = decode(next.value, this.#batch!, this.#with.codec);
    this.#with.onRead(record.offset + 1);
    return record;
  }

  async #failed(error: unknown): Promise<never> {
    await this.return();
    throw error;
  }
}

/** Avoid an unhandled rejection when the caller does not await this promise yet. */
function handled<P>(promise: Promise<P>): Promise<P> {
  promise.catch(() => {});
  return promise;
}

/** The records that a read needs from a batch. */
export function wantedOf(batch: StoredBatch): IterableIterator<RecordView, undefined> {
  return new WantedRecords(batch);
}

/** Not a generator, which V8 cannot inline into the loop that takes the records. */
class WantedRecords implements IterableIterator<RecordView, undefined> {
  readonly #batch: StoredBatch;
  #plain: Buffer | undefined;
  #walk: RecordWalk | undefined;

  constructor(batch: StoredBatch) {
    this.#batch = batch;
  }

  [Symbol.iterator](): this {
    return this;
  }

  next(): IteratorResult<RecordView, undefined> {
    const value = this.#nextView();
    // With a single literal, V8 need not allocate the result.
    return { done: value === undefined, value } as IteratorResult<RecordView, undefined>;
  }

  #nextView(): RecordView | undefined {
    const { bytes, firstOffset, nextOffset } = this.#batch;
    if (firstOffset === nextOffset || bytes.length === 0) return undefined;
    this.#plain ??= plainOf(bytes);
    this.#walk ??= new RecordWalk(this.#plain);
    const walk = this.#walk;
    while (walk.next() && walk.offset < nextOffset) {
      if (walk.offset >= firstOffset) return new RecordView(this.#plain, walk);
    }
    return undefined;
  }
}

/** @throws CommitlogError `DAMAGED` if the codec cannot decode the value */
export function decode<T>(view: RecordView, batch: BatchPlace, codec: Codec<T>): LogRecord<T> {
  try {
    return new LogRecord(view, batch, codec);
  } catch (cause) {
    const message = `cannot decode the value at offset ${view.offset}: ${describeThrown(cause)}. Continue after it, or read it with another codec`;
    throw new CommitlogError('DAMAGED', message, { offset: view.offset, cause });
  }
}
