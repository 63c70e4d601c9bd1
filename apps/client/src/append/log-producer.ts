import type { RecordInput } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { closed, rejected } from '../failures.js';
import type { Codec } from '../public/codec.js';
import { requireOptions } from '../public/known-options.js';
import {
  type Appended,
  type AppendedBatch,
  type NewRecord,
  type RecordOptions,
  recordOf,
  type Tombstone,
} from '../public/record.js';
import { WatchedPromise } from '../waiting/watched-promise.js';
import { recordsOf, requireRecordOptions } from './batch-records.js';
import type { Sender } from './sender.js';
import type { AppendAgain } from './unsent.js';

type SenderState = 'pendingBytes' | 'hasRoom' | 'end' | 'failure';

/** The sender of one log, or those of all partitions. */
export interface ProducerSender<One, Many>
  extends Pick<Sender, SenderState | 'open' | 'seal' | 'idle' | 'onProgress' | 'failed' | 'close' | 'abandon'> {
  append(record: RecordInput): Promise<One>;
  /** See {@link Sender.write}. Call it only while there is no `end`. */
  write(record: RecordInput, onFailed: (error: CommitlogError) => void): Promise<One>;
  appendBatch(records: readonly RecordInput[]): Promise<Many>;
  /** Resolves when the appends so far are settled. Absent if the last one settles last. */
  flushed?(): Promise<void>;
}

/** The senders of the partitions that a producer finds behind the name of its log. */
interface Successor<One, Many> extends Omit<ProducerSender<One, Many>, 'appendBatch'> {
  appendAtomically(records: readonly RecordInput[]): Promise<Many>;
}

export interface LogProducerComponents<T, One, Many> {
  readonly sender: ProducerSender<One, Many>;
  readonly codec: Codec<T>;
  readonly clock: Pick<Clock, 'wallMs'>;
  /** Called at the first failure. @returns a function to call once the program has seen it */
  readonly reportUnlessSeen: (error: CommitlogError) => () => void;
  /** Called when the producer is over and its connection can be closed. */
  readonly onOver: () => void;
}

const resolved = Promise.resolve();

/** A producer with a sender of its own. */
export class LogProducer<T, One extends Appended = Appended, Many extends One | readonly One[] = One & AppendedBatch> {
  readonly name: string | undefined;
  readonly #with: LogProducerComponents<T, One, Many>;
  /** The first sender, or its successor. A getter would make each `write` measurably slower. */
  #sender: Omit<ProducerSender<One, Many>, 'appendBatch'>;
  #successor: Successor<One, Many> | undefined;
  /** Resolves when the appends that the first sender has passed on have settled. */
  #passedOn: Promise<void> | undefined;
  #last: Promise<One | readonly One[] | undefined> = Promise.resolve(undefined);
  #ready: Promise<void> | undefined;
  #writable: WritableStream<T> | undefined;
  #closing: Promise<void> | undefined;
  /** Whether the program has got an error from any call since its last append. */
  #isFailureSeen = false;
  #onFailureSeen: (() => void) | undefined;

  constructor(name: string | undefined, components: LogProducerComponents<T, One, Many>) {
    this.name = name;
    this.#with = components;
    this.#sender = components.sender;
  }

  get pendingBytes(): number {
    return this.#sender.pendingBytes;
  }

  get ready(): Promise<void> {
    const { end, hasRoom } = this.#sender;
    if (this.#ready === undefined && end === undefined && hasRoom) return resolved;
    this.#ready ??= this.#whenReady().finally(() => {
      this.#ready = undefined;
    });
    this.#ready.catch(ignore);
    return this.#ready;
  }

  async open(): Promise<void> {
    if (this.#successor === undefined) await this.#sender.open();
    await this.#successor?.open();
  }

  append(value: T, options?: RecordOptions): Promise<One> {
    return this.#handOut(this.#append(value, options));
  }

  #append(value: T, options: RecordOptions | undefined): Promise<One> {
    const sender = this.#sender;
    if (sender.end?.code === 'CLOSED') return this.#refuseClosed(sender.end);
    try {
      return this.#asLast(sender.append(this.#recordOf('producer.append', value, options)));
    } catch (error) {
      return this.#fail(error);
    }
  }

  write(value: T, options?: RecordOptions): boolean {
    const sender = this.#sender;
    try {
      if (sender.end === undefined)
        this.#last = sender.write(this.#recordOf('producer.write', value, options), this.#reportFailure);
    } catch (error) {
      void this.#fail(error);
      throw this.#seen(error);
    }
    if (sender.end === undefined) return sender.hasRoom;
    if (sender.end.code === 'CLOSED') void this.#refuseClosed(sender.end);
    else sender.failed(sender.end);
    throw this.#seen(this.#failure ?? sender.end);
  }

  appendBatch(records: readonly (NewRecord<T> | Tombstone)[], options?: unknown): Promise<Many> {
    return this.#handOut(this.#appendBatch(records, options));
  }

  #appendBatch(records: readonly (NewRecord<T> | Tombstone)[], options: unknown): Promise<Many> {
    const { end } = this.#sender;
    if (end?.code === 'CLOSED') return this.#refuseClosed(end);
    try {
      requireOptions('producer.appendBatch', options);
      const { sender, codec, clock } = this.#with;
      const encoded = recordsOf(records, codec, clock.wallMs());
      return this.#asLast(this.#successor?.appendAtomically(encoded) ?? sender.appendBatch(encoded));
    } catch (error) {
      // An empty list leaves no gap.
      return Array.isArray(records) && records.length === 0 ? rejected(error) : this.#fail(error);
    }
  }

  async flush(): Promise<One | undefined> {
    const last = this.#last;
    this.#sender.seal();
    try {
      await this.#sender.flushed?.();
      const appended = await last;
      await this.#passedOn;
      if (this.#failure === undefined) return [appended].flat().at(-1) as One | undefined;
    } catch (error) {
      throw this.#seen(this.#failure ?? error);
    }
    throw this.#seen(this.#failure);
  }

  get writable(): WritableStream<T> {
    this.#writable ??= new WritableStream<T>({
      write: async (value) => {
        try {
          this.write(value);
          await this.ready;
        } catch (error) {
          // A web stream that has failed calls neither `close` nor `abort`.
          this.close().catch(ignore);
          throw error;
        }
      },
      close: () => this.close(),
      abort: async (reason) => {
        this.abort(reason);
      },
    });
    return this.#writable;
  }

  async close(): Promise<void> {
    this.#closing ??= this.#close();
    await this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The name has partitions, and the first sender has sent nothing. */
  continueWith(successor: Successor<One, Many>, passOn: (appendAgain: AppendAgain) => void): void {
    const { end } = this.#sender;
    this.#sender = successor;
    this.#successor = successor;
    passOn(({ entry, records }) =>
      entry.method === 'appendBatch' ? successor.appendAtomically(records) : successor.append(records[0]!),
    );
    this.#passedOn = successor.flushed?.();
    if (end !== undefined) successor.close(this.#closing === undefined ? 'the log' : 'the producer');
  }

  /** Accepts no more appends, because the log is closed. */
  stop(): void {
    this.#sender.close('the log');
  }

  /** Waits for the open appends, and closes the connections. */
  async drain(): Promise<void> {
    // The first sender may pass its appends on meanwhile.
    await this.#with.sender.idle();
    await this.#sender.idle();
    // A pending `open` would continue, and could fence the next producer with this name.
    this.#sender.abandon(closed('the producer'));
    this.#with.onOver();
  }

  #recordOf(call: 'producer.append' | 'producer.write', value: T, options: RecordOptions | undefined): RecordInput {
    const { codec, clock } = this.#with;
    requireRecordOptions(call, value, options);
    return recordOf(codec, value, options, clock.wallMs());
  }

  /**
   * A program need not await an append, because later calls report the producer's failure. Other
   * failures stay unhandled, and so do those of a program that appends on without these calls.
   */
  #handOut<R>(appended: Promise<R>): Promise<R> {
    const wasClosed = this.#closing !== undefined;
    const hasIgnoredFailure = this.#onFailureSeen !== undefined;
    // A program that appends after an error may not know that the producer has stopped.
    this.#isFailureSeen = false;
    const promise: WatchedPromise<R> = WatchedPromise.watch(
      appended.catch((error: CommitlogError) => {
        if (promise.isAwaited) this.#seen(error);
        else if (!wasClosed && this.#sender.end !== undefined) {
          this.#reportFailure(error);
          promise.onAwaited = () => this.#seen(error);
          if (!hasIgnoredFailure || this.#isFailureSeen) promise.allowRejection();
        }
        throw error;
      }),
    );
    return promise;
  }

  readonly #reportFailure = (error: CommitlogError): void => {
    if (!this.#isFailureSeen) this.#onFailureSeen ??= this.#with.reportUnlessSeen(this.#failure ?? error);
  };

  /** Notes that the program gets this error. */
  #seen<E>(error: E): E {
    if (this.#sender.end === undefined) return error;
    this.#isFailureSeen = true;
    this.#onFailureSeen?.();
    this.#onFailureSeen = undefined;
    return error;
  }

  /** Remembers the append for which `flush` waits. */
  #asLast<Result extends One | Many>(appended: Promise<Result>): Promise<Result> {
    this.#last = appended;
    return appended;
  }

  /** Unless the producer itself was closed, `flush` reports this after the earlier records. */
  #refuseClosed(error: CommitlogError): Promise<never> {
    if (this.#closing === undefined) this.#asLast(this.#last.then(() => rejected(error))).catch(ignore);
    return rejected(error);
  }

  /** Refuses an invalid append, and all later ones. */
  #fail(error: unknown): Promise<never> {
    this.#sender.failed(error as CommitlogError);
    return this.#asLast(rejected(error));
  }

  get #failure(): CommitlogError | undefined {
    return this.#sender.failure;
  }

  async #whenReady(): Promise<void> {
    while (this.#sender.end === undefined && !this.#sender.hasRoom)
      await new Promise<void>((resolve) => this.#sender.onProgress(resolve));
    if (this.#sender.end !== undefined) throw this.#seen(this.#failure ?? this.#sender.end);
  }

  async #close(): Promise<void> {
    this.#sender.close('the producer');
    try {
      await this.flush();
    } finally {
      // The sender reports a failure before the outcome of earlier batches.
      await this.drain();
    }
  }

  abort(reason: unknown): void {
    this.#isFailureSeen = true;
    this.#sender.abandon(new CommitlogError('ABORTED', 'the producer was aborted', { cause: reason }));
    this.#with.onOver();
  }
}

function ignore(): void {}
