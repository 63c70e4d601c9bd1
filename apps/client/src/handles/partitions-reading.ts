import type { PartitionLayout } from '@commitlog/api/client';
import { type Clock, sleep, untilAborted } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { aborted, invalid, missingRuleText } from '../failures.js';
import type { PartitionWatch } from '../logs/partition-watch.js';
import type { OpenPartitions } from '../logs/partitions-client.js';
import type {
  InPartition,
  PartitionedReading,
  PartitionedReadOptions,
  Reading,
  ReadOptions,
} from '../public/reading.js';
import type { LogRecord, RecordBatch } from '../public/record.js';
import { Changes } from '../waiting/changes.js';
import { PartitionOrder } from './partition-order.js';

interface PartitionsReadingInit {
  /** Name of the partitioned log. */
  readonly name: string;
  /** Whether the read fails if it cannot make sure that it has seen all partitions. */
  readonly confirmsEnd: boolean;
  readonly follow: boolean;
  /** Whether its start depends on the moment at which a partition begins. */
  readonly isFromEnd: boolean;
  readonly limit: number | undefined;
  readonly signal: AbortSignal | undefined;
}

type Place = InPartition & Pick<RecordBatch<unknown>, 'log'>;

export interface PartitionsReadingComponents<T> {
  readonly watch: Pick<PartitionWatch, 'tryRefresh' | 'refresh' | 'follow'> & {
    readonly current: PartitionLayout & Pick<OpenPartitions, 'partitioned'> & { readonly logs: readonly unknown[] };
  };
  /** Only for dead letters, which not every partition has: where the read with a number belongs. */
  readonly placeOf?: (index: number) => Place;
  /**
   * Returns a read that has not started.
   *
   * @param isNew all its records are newer than this read
   * @param ended an earlier read of the partition, which the new one continues
   */
  readonly read: (partition: number, isNew: boolean, ended?: Reading<T>) => Reading<T>;
  readonly clock: Clock;
}

/** How often partitions that wait for others look at those. An empty response gives no item. */
const checkEveryMs = 20;
/** Number of partitions that a read without `follow` reads at a time. Limits its memory. */
const openMax = 32;

/** Merges the reads of all partitions. Those with records take turns. */
export class PartitionsReading<T> implements PartitionedReading<T> {
  readonly #init: PartitionsReadingInit;
  readonly #with: PartitionsReadingComponents<T>;
  /** One for each partition. */
  readonly #readings: Reading<T>[] = [];
  readonly #order = new PartitionOrder();
  /** By partition, as of the last check. */
  readonly #passedOffsets: number[] = [];
  readonly #changes = new Changes();
  readonly #stop = new AbortController();
  #failure: CommitlogError | undefined;
  /** Number of records that have left their reads, and wait for their turn. */
  #heldRecords = 0;
  #isTaken = false;
  #isChecking = false;
  #closing: Promise<unknown> | undefined;

  constructor(name: string, options: PartitionedReadOptions, components: PartitionsReadingComponents<T>) {
    const { from, cursor, follow = false, limit, signal, consistency } = options;
    const isFromEnd = cursor === undefined && (from === 'end' || 'last' in Object(from));
    this.#init = { name, follow, isFromEnd, limit, signal, confirmsEnd: consistency !== 'committed' };
    this.#with = components;
    this.#addPartitions(false);
  }

  get lineages(): readonly (string | undefined)[] {
    return this.#readings.map(({ lineage }) => lineage);
  }

  /** The read of the only partition, if there is just one. */
  get only(): Reading<T> | undefined {
    return this.#readings.length === 1 && this.#with.placeOf === undefined ? this.#readings[0] : undefined;
  }

  /** Of all partitions together, once each has reported its own. */
  get lag(): number | undefined {
    if (this.#readings.some(({ lag }) => lag === undefined)) return undefined;
    return this.#readings.reduce((sum, { lag }) => sum + lag!, this.#heldRecords);
  }

  get logId(): string | undefined {
    return this.#with.watch.current.partitioned?.id;
  }

  get logClosed(): boolean {
    return this.#readings.length > 0 && this.#readings.every(({ logClosed }) => logClosed);
  }

  get saveError(): CommitlogError | undefined {
    return this.#readings.find(({ saveError }) => saveError !== undefined)?.saveError;
  }

  [Symbol.asyncIterator](): AsyncIterator<LogRecord<T> & InPartition, undefined> {
    return this.#iterate((reading) => reading);
  }

  batches(): AsyncIterable<RecordBatch<T> & InPartition> {
    if (this.#init.limit !== undefined && this.only === undefined) {
      throw invalid('limit: expected none for the batches of a partitioned log. Leave the loop instead');
    }
    return { [Symbol.asyncIterator]: () => this.#iterate((reading) => reading.batches()) };
  }

  async close(): Promise<void> {
    this.#stop.abort();
    this.#closing ??= Promise.all(this.#readings.map((reading) => reading.close()));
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
    const items = this.#merged(itemsOf);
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
    itemsOf: (reading: Reading<T>) => AsyncIterable<I>,
  ): AsyncGenerator<I & InPartition, undefined, undefined> {
    const { name, follow, isFromEnd, limit = Number.POSITIVE_INFINITY, signal } = this.#init;
    const { placeOf } = this.#with;
    // Letters are few, and one log after the other is easier to follow.
    const atOnce = placeOf === undefined ? openMax : 1;
    /** At most one answer for each partition, in the order of their arrival. */
    const answers: { readonly partition: number; readonly next: Promise<IteratorResult<I>> }[] = [];
    const sources: AsyncIterator<I>[] = [];
    const nextOf = (partition: number): Promise<IteratorResult<I>> => {
      sources[partition] ??= itemsOf(this.#readings[partition]!)[Symbol.asyncIterator]();
      return sources[partition].next();
    };
    /** The first answers of partitions that have begun before their turn, to fix their start. */
    const early = new Map<number, Promise<IteratorResult<I>>>();
    const ask = (partition: number): void => {
      const next = early.get(partition) ?? nextOf(partition);
      early.delete(partition);
      const arrived = (): void => {
        answers.push({ partition, next });
        this.#changes.notify();
      };
      next.then(({ done, value }) => {
        if (!done) this.#heldRecords += recordsIn(value);
        arrived();
      }, arrived);
    };
    try {
      let isConfirmed = await this.#unlessAborted(this.#begin());
      if (follow && isFromEnd) for (const partition of this.#readings.keys()) early.set(partition, nextOf(partition));
      for (let open = 0, count = 0; count < limit && this.#closing === undefined;) {
        const { ready } = this.#order;
        for (; ready.length > 0 && (follow || open < atOnce); open += 1) ask(ready.shift()!);
        if (this.#failure !== undefined) throw this.#failure;
        const awaitsFirstLog = follow && this.#readings.length === 0;
        if (open === 0 && !awaitsFirstLog) {
          if (isConfirmed && this.#order.isWaiting) throw endedEarly(name);
          if (isConfirmed) break;
          await this.#unlessAborted(this.#confirm());
          sources.length = 0;
          isConfirmed = true;
          continue;
        }
        if (answers.length === 0) {
          await (awaitsFirstLog ? this.#unlessAborted(this.#changes.next()) : this.#changes.next());
          continue;
        }
        if (signal?.aborted) throw aborted(signal);
        const { partition, next } = answers.shift()!;
        const place = placeOf?.(partition) ?? { partition };
        const { done, value } = await next.catch((cause: CommitlogError) => this.#failed(place.partition, cause));
        if (done) {
          open -= 1;
          this.#passedOffsets[partition] = this.#readings[partition]!.passedOffset ?? 0;
          this.#addPartitions(true);
          continue;
        }
        this.#heldRecords -= recordsIn(value);
        count += recordsIn(value);
        yield inPartition(value, place);
        // Only now, because a cursor moves past an item when the next one is asked for.
        ask(partition);
      }
    } finally {
      await this.close();
    }
    return undefined;
  }

  /** Finds the partitions that the handle does not know yet. @returns whether that is enough */
  async #begin(): Promise<boolean> {
    const { watch } = this.#with;
    const { signal } = this.#stop;
    const { follow, isFromEnd, confirmsEnd } = this.#init;
    // Without its fence, a partition could end before the last records of a key that moves.
    const isAnswered = await watch.tryRefresh({ signal, awaitsFences: !follow });
    // A partition that is found later counts as new, and would be read from its start.
    if (!isAnswered && follow && isFromEnd && confirmsEnd) await watch.refresh();
    this.#addPartitions(false);
    const following = { signal, isWaiting: () => this.#order.isWaiting, onChange: () => this.#addPartitions(true) };
    if (follow) watch.follow(following).catch(this.#fail);
    return isAnswered || follow || !confirmsEnd;
  }

  /** Adds the partitions and fences that the start could not ask for. No read is open. */
  async #confirm(): Promise<void> {
    const { watch, read } = this.#with;
    const ended = [...this.#readings.entries()].filter(([partition]) => !this.#order.waits(partition));
    await watch.refresh({ signal: this.#stop.signal, awaitsFences: true });
    this.#addPartitions(false);
    if (!this.#order.isWaiting || this.#stop.signal.aborted) return;
    // The log has grown after these had ended, so the new partitions wait for their last records.
    for (const [partition, reading] of ended) {
      this.#readings[partition] = read(partition, false, reading);
      this.#order.ready.push(partition);
    }
  }

  #unlessAborted<R>(work: Promise<R>): Promise<R | undefined> {
    const { signal } = this.#init;
    return untilAborted(work, signal).catch((error: unknown) => {
      if (this.#closing !== undefined) return undefined;
      throw signal?.aborted ? aborted(signal) : error;
    });
  }

  #addPartitions(areNew: boolean): void {
    if (this.#stop.signal.aborted) return;
    const { watch, read } = this.#with;
    while (this.#readings.length < watch.current.logs.length) this.#readings.push(read(this.#readings.length, areNew));
    this.#order.update(watch.current, this.#passedOffsets);
    this.#changes.notify();
    if (this.#isTaken && !this.#isChecking) this.#checkWhileWaiting().catch(this.#fail);
  }

  /** In a timer, each item that a read has passed is among the answers, or was returned. */
  async #checkWhileWaiting(): Promise<void> {
    const { signal } = this.#stop;
    this.#isChecking = true;
    while (this.#order.isWaiting && !signal.aborted) {
      await sleep(checkEveryMs, this.#with.clock, signal);
      for (const [partition, { passedOffset = 0 }] of this.#readings.entries()) {
        this.#passedOffsets[partition] = Math.max(this.#passedOffsets[partition] ?? 0, passedOffset);
      }
      this.#addPartitions(true);
    }
    this.#isChecking = false;
  }

  readonly #fail = (error: CommitlogError): void => {
    this.#failure ??= error;
    this.#changes.notify();
  };

  #failed(partition: number, cause: CommitlogError): never {
    const { code, message, retryable, offset, start, end, logWentBack, archive } = cause;
    const values = { retryable, offset, start, end, logWentBack, archive, partition, cause };
    const { name } = this.#init;
    const isDenied = code === 'PERMISSION_DENIED' && message.includes(`"${name}/${partition}"`);
    const advice = isDenied ? missingRuleText(name) : '';
    throw new CommitlogError(code, `partition ${partition} of "${name}": ${message}${advice}`, values);
  }
}

/** The options for one partition. @param isNew all its records are newer than the read */
export function partOptions(all: PartitionedReadOptions, isNew: boolean): ReadOptions {
  const { offsets: _, lineages: __, ...options } = all;
  const { from, signal } = options;
  return {
    ...options,
    ...(isNew && !('time' in Object(from)) && { from: 'start' }),
    // Node.js warns of a signal with many listeners.
    ...(signal instanceof AbortSignal && { signal: AbortSignal.any([signal]) }),
  };
}

/** @param item a record or a batch */
function recordsIn(item: Partial<RecordBatch<unknown>>): number {
  return item.records?.length ?? 1;
}

function inPartition<I extends Partial<RecordBatch<unknown>>>(item: I, place: Place): I & InPartition {
  const { partition } = place;
  if (item.records === undefined) return Object.assign(item, { partition });
  for (const record of item.records) (record as { partition?: number }).partition = partition;
  return Object.assign(item, place);
}

function endedEarly(name: string): CommitlogError {
  const message = `"${name}" has grown, and the read of a partition has ended before the last records of keys that have moved: read again`;
  return new CommitlogError('UNAVAILABLE', message, { retryable: true });
}
