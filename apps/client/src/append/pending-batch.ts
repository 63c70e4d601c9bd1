import type { Buffer } from 'node:buffer';
import type { ApiError } from '@commitlog/api/client';
import {
  BatchBuilder,
  baseTimeOf,
  batchBytesMaxDefault,
  batchBytesMaxLargest,
  countOf,
  type RecordInput,
  records,
} from '@commitlog/record';
import { BufferPool } from '@commitlog/runtime';
import type { Context } from '@opentelemetry/api';
import type { CommitlogError } from '../errors.js';
import type { InPartition } from '../public/reading.js';
import type { Appended, AppendedBatch } from '../public/record.js';

/** Position of a batch in the log. */
export interface BatchPosition {
  readonly baseOffset: number;
  readonly term: number;
  readonly timeMs: number;
}

/** Callbacks for tracing and diagnostics. */
export interface SenderObserver {
  /** Called within the caller's `append`. Returns its context, if that has a span. */
  activeTrace?(): Context | undefined;
  /** Returns the record of such a caller, to which it may add headers. */
  traced?(record: RecordInput, trace: Context): RecordInput;
  /** Repeats an append in the context of its caller. */
  inTrace?(trace: Context | undefined, append: () => void): void;
  /** A batch is sent, for the first time or again. */
  sent?(batch: PendingBatch): void;
  /** The outcome of a batch is known. Without an error, the batch is in the log. */
  settled?(batch: PendingBatch, error: CommitlogError | undefined): void;
  /** A temporary error occurred. The next attempt starts after `delayMs` at the latest. */
  retrying?(error: ApiError, delayMs: number): void;
}

/** What ends the wait of an append. A {@link PendingAppend} passes its own to its repetition. */
export interface AppendLimits {
  readonly signal: AbortSignal | undefined;
  /** When the program has called, by the monotonic clock. Its deadline counts from then. */
  readonly sinceMs?: number;
}

/** The method that the program has called. */
export type AppendMethod = 'append' | 'write' | 'appendBatch';

/**
 * Consecutive records of one batch that share their outcome: those of an `appendBatch`, or those of
 * like calls of `append` or `write` in one turn. So a further record costs only its caller's
 * promise, and with `write` not even that.
 */
export class PendingAppend {
  readonly method: AppendMethod;
  /** The number of the partition, if a router has chosen it. The callers also get that. */
  readonly partition: number | undefined;
  /** Number of records, at least 1. */
  count: number;
  /** Start time by the monotonic clock. */
  sinceMs: number;
  /** Cancels the append. */
  signal: AbortSignal | undefined;
  /** Whether its sender is done with it. */
  isOver = false;
  /** The batch of the records, once there is room for them. */
  batch: PendingBatch | undefined;
  /** The callers' context, if it has a span. */
  trace: Context | undefined;
  /** The position of the last record; `undefined` after {@link divide}. */
  readonly #outcome: Promise<Appended | undefined>;
  #resolve!: (last: Appended | Promise<Appended> | undefined) => void;
  #reject!: (error: CommitlogError) => void;
  /** All that depend on the outcome. */
  readonly #promises: Promise<unknown>[] = [];
  #answeredCalls = 0;
  #acknowledged: Promise<Appended> | undefined;
  #parts: readonly PendingAppend[] | undefined;

  constructor(method: AppendMethod, count: number, partition: number | undefined, sinceMs: number) {
    this.method = method;
    this.count = count;
    this.partition = partition;
    this.sinceMs = sinceMs;
    this.#outcome = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  get calls(): number {
    return this.method === 'appendBatch' ? 1 : this.count;
  }

  /** Settles after all records, with the position of the last one or with the first error. */
  get acknowledged(): Promise<Appended> {
    this.#acknowledged ??= this.#handOut(this.#outcome.then((last) => last ?? this.#lastOfParts()));
    return this.#acknowledged;
  }

  /** The promise for the newest call. Take one for each call, or for none. */
  nextPromise(): Promise<Appended> {
    return this.#handOut(this.#outcome.then(this.#answerNext));
  }

  resolve(firstOffset: number, position: BatchPosition): void {
    const last = this.#at(firstOffset + this.count - 1, position);
    const hasFirst = this.method === 'appendBatch' && this.partition === undefined;
    this.#resolve(hasFirst ? ({ firstOffset, ...last } as AppendedBatch) : last);
  }

  reject(error: CommitlogError): void {
    this.#allowRejection();
    this.#reject(error);
  }

  /** Gives a single call the outcome of the append that repeats it in another sender. */
  follow(repeated: Promise<unknown>): void {
    this.#allowRejection();
    this.#resolve(repeated as Promise<Appended>);
  }

  /** Replaces this append with one for each call, so that their outcomes can differ. */
  divide(): readonly PendingAppend[] {
    if (this.isOver || this.calls === 1) return [this];
    const { method, count, partition, sinceMs, batch, trace } = this;
    this.#parts = Array.from({ length: count }, () =>
      Object.assign(new PendingAppend(method, 1, partition, sinceMs), { batch, trace }),
    );
    this.isOver = true;
    this.#allowRejection();
    this.#resolve(undefined);
    return this.#parts;
  }

  /** One function serves all calls, because a promise runs its handlers in their order. */
  readonly #answerNext = (last: Appended | undefined): Appended | Promise<Appended> => {
    const call = this.#answeredCalls++;
    if (last === undefined) return this.#parts![call]!.#outcome as Promise<Appended>;
    const later = this.calls - call - 1;
    return later === 0 ? last : this.#at(last.offset - later, last);
  };

  #at(offset: number, { term, timeMs }: Omit<Appended, 'offset'>): Appended | (Appended & InPartition) {
    const { partition } = this;
    return partition === undefined ? { offset, term, timeMs } : { offset, term, timeMs, partition };
  }

  async #lastOfParts(): Promise<Appended> {
    const outcomes = this.#parts!.map((part) => part.#outcome);
    await Promise.allSettled(outcomes);
    return (await Promise.all(outcomes)).at(-1)!;
  }

  #handOut(promise: Promise<Appended>): Promise<Appended> {
    this.#promises.push(promise);
    // It has failed during the call.
    if (this.isOver) this.#allowRejection();
    return promise;
  }

  /**
   * Avoids an unhandled rejection when a caller does not await its promise. Not done in advance,
   * because a handler costs as much as the promise.
   */
  #allowRejection(): void {
    for (const promise of [this.#outcome, ...this.#promises.splice(0)]) promise.catch(() => {});
  }
}

interface Unpacked {
  readonly entry: PendingAppend;
  readonly records: readonly RecordInput[];
}

function unpacked(entries: readonly PendingAppend[], bytes: Buffer): readonly Unpacked[] {
  const all = [...records(bytes)];
  let end = 0;
  return entries.flatMap((entry) => {
    end += entry.count;
    return entry.isOver ? [] : { entry, records: all.slice(end - entry.count, end) };
  });
}

/** Builders for reuse. A busy partitioned log needs one for each partition. */
const builders: BatchBuilder[] = [];
const buildersMax = 1024;
const builderBytesMax = 16 * batchBytesMaxDefault;
/** Size of the buffers of `builders`. */
let builderBytes = 0;
/** Memory for finished batches: as much as one producer has in flight. */
const finishedBuffers = new BufferPool(8 * batchBytesMaxDefault);

/**
 * Records are collected up to 1 MiB: larger batches are no faster, and all batches in flight are in
 * memory. A larger append gets a batch of its own.
 */
const limits = { gatherBytesMax: batchBytesMaxDefault, batchBytesMax: batchBytesMaxLargest };

function takeBuilder(): BatchBuilder {
  const builder = builders.pop();
  builderBytes -= builder?.capacityBytes ?? 0;
  return builder ?? new BatchBuilder(limits);
}

function keepBuilder(builder: BatchBuilder): void {
  if (builders.length === buildersMax || builderBytes + builder.capacityBytes > builderBytesMax) return;
  builders.push(builder);
  builderBytes += builder.capacityBytes;
}

/**
 * Appends that are sent in one batch. Records are encoded when they are added. Once finished, the
 * batch has the same bytes each time it is sent.
 */
export class PendingBatch {
  readonly entries: PendingAppend[] = [];
  /** Required offset of the first record, for a conditional append. */
  readonly expectedOffset: number | undefined;
  /** Sequence of the first record, once finished. */
  baseSequence = 0;
  /** A copy was sent without a response, so the batch may be in the log or arrive there later. */
  mayBeStored = false;
  /** How often it was passed to the transport. */
  sendCount = 0;
  /** When that first happened, by the monotonic clock. */
  sentMs: number | undefined;
  /** Why the batch will not be sent again. */
  refusal: ApiError | undefined;
  #builder: BatchBuilder | undefined;
  #bytes: Buffer | undefined;
  /** Number of entries at the start that are known to be settled. */
  #settledCount = 0;

  constructor(expectedOffset?: number) {
    this.expectedOffset = expectedOffset;
    this.#builder = takeBuilder();
  }

  get isConditional(): boolean {
    return this.expectedOffset !== undefined;
  }

  /** Whether the batch has a sequence. Copies of it may be on the way. */
  get isFinished(): boolean {
    return this.#bytes !== undefined;
  }

  get byteLength(): number {
    return this.#bytes?.length ?? this.#builder!.byteLength;
  }

  /** Number of records in the batch, including those whose caller has given up. */
  get count(): number {
    return this.#bytes === undefined ? this.entries.reduce((sum, { count }) => sum + count, 0) : countOf(this.#bytes);
  }

  get hasWaiting(): boolean {
    while (this.entries[this.#settledCount]?.isOver) this.#settledCount += 1;
    return this.#settledCount < this.entries.length;
  }

  /**
   * @returns false if there is no room for all the records
   * @throws BatchError if a record is invalid, or they are too large for any batch
   */
  add(input: readonly RecordInput[], entry: PendingAppend): boolean {
    if (!this.#builder!.addAll(input)) return false;
    this.entries.push(entry);
    entry.batch = this;
    return true;
  }

  /** Adds a record to the last append. Returns and throws as {@link add} does. */
  extend(record: RecordInput): boolean {
    if (!this.#builder!.add(record)) return false;
    this.entries[this.entries.length - 1]!.count += 1;
    return true;
  }

  /** Gives each waiting call an entry of its own. */
  divide(): void {
    for (const entry of this.entries.splice(0)) for (const part of entry.divide()) this.entries.push(part);
  }

  /**
   * Encodes the batch, without records whose caller has given up. At least one caller must be left.
   */
  finish(producer: {
    readonly producerId: number;
    readonly producerEpoch: number;
    readonly baseSequence: number;
  }): void {
    if (this.entries.some(({ isOver }) => isOver)) this.#withoutThoseOver(this.#builder!.build());
    this.baseSequence = producer.baseSequence;
    this.#bytes = this.#builder!.build(producer, finishedBuffers.allocate(this.byteLength));
    this.#release();
  }

  /** The bytes of a finished batch. They do not change before {@link recycle}. */
  get bytes(): Buffer {
    return this.#bytes!;
  }

  /**
   * Makes a finished batch editable again, to finish it later under another sequence. No copy of it
   * may be in the log or arrive there later.
   */
  reopen(): void {
    const bytes = this.#bytes!;
    this.#bytes = undefined;
    this.mayBeStored = false;
    this.refusal = undefined;
    this.#builder = takeBuilder();
    this.#withoutThoseOver(bytes);
  }

  /** The records of each caller that still waits. An unfinished batch is empty afterwards. */
  unpack(): readonly Unpacked[] {
    this.divide();
    return this.hasWaiting ? unpacked(this.entries, this.#bytes ?? this.#builder!.build()) : [];
  }

  /** Releases the builder for other batches. */
  drop(): void {
    this.#builder?.clear();
    this.#release();
  }

  /** Lets others overwrite the bytes of an acknowledged batch. Do not use it afterwards. */
  recycle(): void {
    // An earlier copy could still wait in the queue of another stream.
    if (this.sendCount === 1) finishedBuffers.release(this.bytes);
    this.#bytes = undefined;
  }

  #withoutThoseOver(bytes: Buffer): void {
    const entries = this.entries.splice(0);
    this.#settledCount = 0;
    // With another base time, the remaining records might not all fit.
    this.#builder!.clear(baseTimeOf(bytes));
    for (const each of unpacked(entries, bytes)) this.add(each.records, each.entry);
  }

  #release(): void {
    if (this.#builder !== undefined) keepBuilder(this.#builder);
    this.#builder = undefined;
  }
}
