import type { BlockingTransaction } from '@commitlog/api/client';
import type { CompactionView } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import type { LogScope } from '../connection/scopes.js';
import type { CommitlogError } from '../errors.js';
import { aborted, closed, invalidCall, namesPartitions } from '../failures.js';
import { findLetters, mayNameLetters, type PartitionLetters } from '../logs/partition-letters.js';
import type { LogHandle } from '../public/commitlog.js';
import type { PartitionedReadOptions, Reading, ReadOptions } from '../public/reading.js';
import type { LogRecord, RecordBatch } from '../public/record.js';
import { findPartitions } from './partitions.js';
import { PartitionsReading, partOptions } from './partitions-reading.js';

export interface RoutedReadingComponents<T> {
  readonly scope: LogScope;
  /** Has not started. */
  readonly plain: Reading<T>;
  /** Returns a handle with the codec of the read. */
  readonly handleOf: (scope: LogScope) => LogHandle<T>;
}

type ItemsOf<T, I> = (reading: Reading<T> | PartitionsReading<T>) => AsyncIterable<I>;

/**
 * The read of a handle: that of a plain log, unless the first answer shows that its name stands for
 * partitions, or for their dead letters.
 */
export class RoutedReading<T> implements Reading<T> {
  readonly #options: ReadOptions;
  readonly #with: RoutedReadingComponents<T>;
  #partitions: PartitionsReading<T> | undefined;
  /** Why the read was ended from outside. */
  #ending: 'left' | 'disconnected' | undefined;
  #stopLookup: (() => void) | undefined;

  constructor(options: ReadOptions, components: RoutedReadingComponents<T>) {
    this.#options = { ...options };
    this.#with = components;
  }

  get nextOffset(): number | undefined {
    return this.#only?.nextOffset;
  }

  get passedOffset(): number | undefined {
    return this.#only?.passedOffset;
  }

  get trimmedOffset(): number | undefined {
    return this.#only?.trimmedOffset;
  }

  get isPartitioned(): boolean {
    return this.#partitions !== undefined;
  }

  get lineage(): string | undefined {
    return this.#only?.lineage;
  }

  get compaction(): CompactionView | undefined {
    return this.#only?.compaction;
  }

  get hasTransactions(): boolean | undefined {
    return this.#only?.hasTransactions;
  }

  get blockedBy(): BlockingTransaction | undefined {
    return this.#only?.blockedBy;
  }

  get lag(): number | undefined {
    return this.#current.lag;
  }

  get caughtUp(): boolean {
    return this.lag === 0;
  }

  get logId(): string | undefined {
    return this.#current.logId;
  }

  get logClosed(): boolean {
    return this.#current.logClosed;
  }

  get saveError(): CommitlogError | undefined {
    return this.#current.saveError;
  }

  [Symbol.asyncIterator](): AsyncIterator<LogRecord<T>> {
    return this.#iterate<LogRecord<T>>((reading) => reading);
  }

  batches(): AsyncIterable<RecordBatch<T>> {
    return this.#iterate<RecordBatch<T>>((reading) => reading.batches());
  }

  close(): Promise<void> {
    this.end('left');
    return this.#current.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Ends all but the plain read, which has its own place in the scope. */
  end(ending: 'left' | 'disconnected'): void {
    this.#ending ??= ending;
    this.#stopLookup?.();
    this.#with.scope.removeReading(this);
    void this.#partitions?.close();
  }

  get #current(): Reading<T> | PartitionsReading<T> {
    return this.#partitions ?? this.#with.plain;
  }

  /** The read whose offsets are those of the whole log. */
  get #only(): Reading<T> | undefined {
    return this.#partitions === undefined ? this.#with.plain : this.#partitions.only;
  }

  /** After its first item, a plain log costs one more function call, and no further promise. */
  #iterate<I>(itemsOf: ItemsOf<T, I>): AsyncIterableIterator<I> {
    let source = itemsOf(this.#with.plain)[Symbol.asyncIterator]();
    let first: Promise<IteratorResult<I>> | undefined;
    let chosen: Promise<void> | undefined;
    let isPlain = false;
    const choose = async (): Promise<void> => {
      let refusal = await this.#refusalOfCursor();
      if (refusal === undefined) {
        first = source.next();
        refusal = await this.#refusalOf(first);
      }
      if (refusal === undefined) return;
      source = this.#ofPartitions(itemsOf, refusal);
      first = undefined;
    };
    // The calls that have waited for the choice run in their order, before any caller continues.
    const take = (): Promise<IteratorResult<I>> => {
      const next = first ?? source.next();
      isPlain ||= first !== undefined;
      first = undefined;
      return next;
    };
    const iterator: AsyncIterableIterator<I> = {
      next: () => {
        if (isPlain) return source.next();
        chosen ??= choose();
        const next = chosen.then(take);
        // Avoid an unhandled rejection when the caller does not await this promise yet.
        next.catch(() => {});
        return next;
      },
      return: async () => {
        this.end('left');
        return await source.return!();
      },
      [Symbol.asyncIterator]: () => iterator,
    };
    return iterator;
  }

  /** A cursor must know of partitions in advance, because it joins its group before it reads. */
  async #refusalOfCursor(): Promise<Error | undefined> {
    const { scope, plain } = this.#with;
    if (this.#options.cursor === undefined || !scope.mayHavePartitions || scope.isClosed) return undefined;
    const { directory } = scope;
    // The read itself reports an aborted signal.
    await this.#lookUp(directory.refresh()).catch(() => {});
    const { refusal } = directory;
    // The cursor of a plain log waits until that log exists, or reports why it cannot.
    const letters =
      this.#mayNameLetters(refusal) &&
      (await this.#lookUp(findLetters(scope.client, scope.init.log)).catch(() => false));
    if (!namesPartitions(refusal) && !letters) return undefined;
    await plain.close();
    return refusal;
  }

  /** The error of the first item, if it shows that the name may stand for several logs. */
  #refusalOf(first: Promise<unknown>): Promise<Error | undefined> {
    return first.then(
      () => undefined,
      (error: Error) => {
        // A read that has already seen a plain log must not continue in another one with its name.
        if (this.#with.plain.lag !== undefined) return undefined;
        return namesPartitions(error) || this.#mayNameLetters(error) ? error : undefined;
      },
    );
  }

  #mayNameLetters(refusal: unknown): boolean {
    return this.#options.logId === undefined && mayNameLetters(this.#with.scope, refusal);
  }

  async *#ofPartitions<I>(itemsOf: ItemsOf<T, I>, refusal: Error): AsyncGenerator<I, undefined, undefined> {
    const { scope } = this.#with;
    try {
      if (scope.isClosed) this.end('disconnected');
      else scope.addReading(this);
      const read = this.#ending === undefined ? await this.#lookUp(this.#find(refusal)) : undefined;
      if (read !== undefined && this.#ending === undefined) {
        this.#partitions = read();
        yield* itemsOf(this.#partitions);
      }
      if (this.#ending === 'disconnected') throw closed('the log');
    } finally {
      await this.close();
    }
    return undefined;
  }

  /** @returns a function that opens the read of the logs behind the name */
  async #find(refusal: Error): Promise<() => PartitionsReading<T>> {
    const { scope, handleOf } = this.#with;
    if (namesPartitions(refusal)) {
      const partitions = await findPartitions(scope);
      return () => partitions.read(this.#options, (partition) => handleOf(partitions.scopeOf(partition)));
    }
    const letters = await findLetters(scope.client, scope.init.log);
    if (letters === undefined) throw refusal;
    return () => this.#readLetters(letters);
  }

  #readLetters(watch: PartitionLetters): PartitionsReading<T> {
    const { scope, handleOf } = this.#with;
    const name = scope.init.log;
    if ('offset' in Object(this.#options.from)) {
      throw invalidCall(
        `from.offset: expected one log, but "${name}" stands for the dead letters of all partitions, each with its own offsets. Start at a time, or read those of one partition`,
      );
    }
    const options = this.#options as PartitionedReadOptions;
    const { logs } = watch.current;
    return new PartitionsReading(name, options, {
      watch,
      placeOf: (at) => ({ partition: logs[at]!.partition, log: logs[at]!.log }),
      read: (at, isNew) =>
        handleOf(scope.client.of(logs[at]!.log)).read({ ...partOptions(options, isNew), logId: logs[at]!.id }),
      clock: scope.client.components.backgroundClock,
    });
  }

  /** @returns `undefined` if the read is ended first */
  #lookUp<R>(lookup: Promise<R>): Promise<R | undefined> {
    const { signal } = this.#options;
    return new Promise((resolve, reject) => {
      this.#stopLookup = () => resolve(undefined);
      untilAborted(lookup, signal).then(resolve, (error: Error) => reject(signal?.aborted ? aborted(signal) : error));
    });
  }
}
