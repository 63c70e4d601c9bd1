import { CommitlogError } from '../errors.js';
import { aborted, invalid } from '../failures.js';
import type { InPartition, PartitionedReading, Reading } from '../public/reading.js';
import type { LogRecord, RecordBatch } from '../public/record.js';
import { Changes } from '../waiting/changes.js';

export interface PartitionsReadingInit<T> {
  /** Name of the partitioned log. */
  readonly name: string;
  /** One for each partition. None has started. */
  readonly readings: readonly Reading<T>[];
  readonly follow: boolean;
  readonly limit: number | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Number of partitions that a read without `follow` reads at a time. Limits its memory. */
const openMax = 32;

/** Merges the reads of all partitions. Those with records take turns. */
export class PartitionsReading<T> implements PartitionedReading<T> {
  readonly #init: PartitionsReadingInit<T>;
  readonly #changes = new Changes();
  #isTaken = false;
  #closing: Promise<unknown> | undefined;

  constructor(init: PartitionsReadingInit<T>) {
    this.#init = init;
  }

  get lineages(): readonly (string | undefined)[] {
    return this.#init.readings.map(({ lineage }) => lineage);
  }

  get saveError(): CommitlogError | undefined {
    return this.#init.readings.find(({ saveError }) => saveError !== undefined)?.saveError;
  }

  [Symbol.asyncIterator](): AsyncIterator<LogRecord<T> & InPartition, undefined> {
    return this.#iterate((reading) => reading);
  }

  batches(): AsyncIterable<RecordBatch<T> & InPartition> {
    if (this.#init.limit !== undefined) {
      throw invalid('limit: expected none for the batches of a partitioned log. Leave the loop instead');
    }
    return { [Symbol.asyncIterator]: () => this.#iterate((reading) => reading.batches()) };
  }

  async close(): Promise<void> {
    this.#closing ??= Promise.all(this.#init.readings.map((reading) => reading.close()));
    this.#changes.notify();
    await this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #iterate<I extends object>(
    itemsOf: (reading: Reading<T>) => AsyncIterable<I>,
  ): AsyncIterator<I & InPartition, undefined> {
    if (this.#isTaken) throw invalid('a read can be iterated only once: start another one');
    this.#isTaken = true;
    const items = this.#merged(this.#init.readings.map((reading) => itemsOf(reading)[Symbol.asyncIterator]()));
    return {
      next: () => {
        const next = items.next();
        // Avoid an unhandled rejection when the caller does not await this promise yet.
        next.catch(() => {});
        return next;
      },
      return: async () => {
        // A generator that waits does not react to `return()`.
        await this.close();
        return await items.return(undefined);
      },
    };
  }

  async *#merged<I extends object>(
    sources: readonly AsyncIterator<I>[],
  ): AsyncGenerator<I & InPartition, undefined, undefined> {
    const { follow, limit = Number.POSITIVE_INFINITY, signal } = this.#init;
    /** At most one answer for each partition, in the order of their arrival. */
    const answers: { readonly partition: number; readonly next: Promise<IteratorResult<I>> }[] = [];
    const ask = (partition: number): void => {
      const next = sources[partition]!.next();
      const arrived = (): void => {
        answers.push({ partition, next });
        this.#changes.notify();
      };
      next.then(arrived, arrived);
    };
    try {
      for (let started = 0, ended = 0, count = 0; ended < sources.length && count < limit; ) {
        for (; started < sources.length && (follow || started < ended + openMax); started += 1) ask(started);
        while (answers.length === 0 && this.#closing === undefined) await this.#changes.next();
        if (this.#closing !== undefined) break;
        if (signal?.aborted) throw aborted(signal);
        const { partition, next } = answers.shift()!;
        const { done, value } = await next.catch((cause: CommitlogError) => this.#failed(partition, cause));
        if (done) {
          ended += 1;
          continue;
        }
        yield Object.assign(value, { partition });
        count += 1;
        // Only now, because a cursor moves past an item when the next one is asked for.
        ask(partition);
      }
    } finally {
      await this.close();
    }
    return undefined;
  }

  #failed(partition: number, cause: CommitlogError): never {
    const { code, message, retryable, offset, start, end, logWentBack } = cause;
    const values = { retryable, offset, start, end, logWentBack, partition, cause };
    throw new CommitlogError(code, `partition ${partition} of "${this.#init.name}": ${message}`, values);
  }
}
