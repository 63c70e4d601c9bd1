import { Buffer } from 'node:buffer';
import type { groupsV1 } from '@commitlog/api/client';
import type { CompactionView } from '@commitlog/record';
import { CommitlogError } from '../errors.js';
import { aborted, closed, invalid, skippedRecords } from '../failures.js';
import type { Reading, ReadOptions } from '../public/reading.js';
import type { LogRecord, RecordBatch } from '../public/record.js';
import { describeThrown } from '../thrown.js';
import { Changes } from '../waiting/changes.js';
import type { GroupComponents } from './group-consumer.js';
import { type LogWork, Member } from './membership/member.js';
import type { InputRange } from './results/step-history.js';

export interface CursorReadingInit<T> {
  /** Name of the cursor: a group with one member. */
  readonly cursor: string;
  /** Name of the log. */
  readonly log: string;
  /** Where to begin without a stored cursor. */
  readonly from: groupsV1.GroupMember['from'];
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  /** Maximum number of records. Default: no limit. */
  readonly limit?: number | undefined;
  readonly onSkipped?: ReadOptions['onSkipped'];
  /** Reads up to `limit` records of the log from an offset. `onPassed` gets the end of a gap. */
  readonly read: (offset: number, logId: string, limit: number, onPassed: (offset: number) => void) => Reading<T>;
}

export interface CursorReadingComponents extends Pick<GroupComponents, 'world' | 'syncs' | 'observerOf'> {
  /** Called when the read is over. */
  readonly onOver: () => void;
}

/** How far the read is, in the log that the cluster has assigned. */
interface Place {
  readonly logId: string;
  /** Offset after the last record that the loop is done with. */
  cursor: number;
  skipped: number;
}

/** A read whose position the cluster stores. */
export class CursorReading<T> implements Reading<T> {
  saveError: CommitlogError | undefined;
  readonly #init: CursorReadingInit<T>;
  readonly #with: CursorReadingComponents;
  readonly #changes = new Changes();
  #member: Member | undefined;
  #reading: Reading<T> | undefined;
  /** Set once the stored cursor is known. */
  #place: Place | undefined;
  #isTaken = false;
  /** Whether the item at the cursor was read, but the loop has not got it. */
  #isWithholding = false;
  /** The error of the last call to the cluster, if it has failed. */
  #trouble: CommitlogError | undefined;
  /** Why the read was ended from outside. */
  #end: { readonly error: CommitlogError | undefined } | undefined;

  constructor(init: CursorReadingInit<T>, components: CursorReadingComponents) {
    this.#init = init;
    this.#with = components;
  }

  get nextOffset(): number | undefined {
    if (this.#isWithholding) return this.#place!.cursor;
    return this.#reading?.nextOffset ?? this.#place?.cursor;
  }

  get passedOffset(): number | undefined {
    return this.#place?.cursor;
  }

  get lag(): number | undefined {
    return this.#reading?.lag;
  }

  get caughtUp(): boolean {
    return this.#reading?.caughtUp ?? false;
  }

  get logId(): string | undefined {
    return this.#reading?.logId;
  }

  get lineage(): string | undefined {
    return this.#reading?.lineage;
  }

  get compaction(): CompactionView | undefined {
    return this.#reading?.compaction;
  }

  get logClosed(): boolean {
    return this.#reading?.logClosed ?? false;
  }

  [Symbol.asyncIterator](): AsyncIterator<LogRecord<T>, undefined> {
    return this.#iterate(
      (reading) => reading,
      ({ offset }) => ({ firstOffset: offset, nextOffset: offset + 1 }),
    );
  }

  batches(): AsyncIterable<RecordBatch<T>> {
    const iterator = this.#iterate(
      (reading) => reading.batches(),
      (batch) => batch,
    );
    return { [Symbol.asyncIterator]: () => iterator };
  }

  /** Ends the read, and saves the cursor. */
  async close(): Promise<void> {
    this.#stop(undefined);
    this.saveError = await this.#member?.leave();
    this.#with.onOver();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The client is closed. */
  abandon(): void {
    this.#stop(closed('the log'));
  }

  #stop(error: CommitlogError | undefined): void {
    this.#end ??= { error };
    void this.#reading?.close();
    this.#changes.notify();
  }

  #iterate<I>(
    itemsOf: (reading: Reading<T>) => AsyncIterable<I>,
    rangeOf: (item: I) => InputRange,
  ): AsyncIterator<I, undefined> {
    if (this.#isTaken) {
      throw invalid('a read can be iterated only once: start another one');
    }
    this.#isTaken = true;
    const items = this.#items(itemsOf, rangeOf);
    return {
      next: () => {
        const next = items.next();
        // Avoid an unhandled rejection when the caller does not await this promise yet.
        next.catch(() => {});
        return next;
      },
      return: async () => {
        // A generator that waits does not react to `return()`.
        this.#stop(undefined);
        await items.return(undefined);
        return { done: true, value: undefined };
      },
    };
  }

  async *#items<I>(
    itemsOf: (reading: Reading<T>) => AsyncIterable<I>,
    rangeOf: (item: I) => InputRange,
  ): AsyncGenerator<I, undefined, undefined> {
    try {
      await this.#join();
      // The cluster has moved a cursor that was before the start of the log.
      if (this.#place?.skipped) await this.#tellSkipped(this.#place.skipped);
      let remaining = this.#init.limit ?? Number.POSITIVE_INFINITY;
      let isSkipping = true;
      while (isSkipping && this.#end === undefined) {
        isSkipping = false;
        this.#reading = this.#init.read(this.#place!.cursor, this.#place!.logId, remaining, (offset) => {
          this.#place!.cursor = offset;
        });
        try {
          for await (const item of itemsOf(this.#reading)) {
            this.#isWithholding = true;
            if (!(await this.#isOwned())) break;
            this.#isWithholding = false;
            yield item;
            // The loop asks for the next item, so it is done with this one.
            const { firstOffset, nextOffset } = rangeOf(item);
            remaining -= nextOffset - firstOffset;
            this.#place!.cursor = nextOffset;
          }
        } catch (error) {
          isSkipping = await this.#skips(error as CommitlogError);
          if (!isSkipping) throw error;
        }
      }
      if (this.#end?.error !== undefined) throw this.#end.error;
    } finally {
      await this.close();
    }
    return undefined;
  }

  /** Waits for the stored cursor, or until the read is ended. */
  async #join(): Promise<void> {
    const { cursor: group, log, from } = this.#init;
    const { world, syncs } = this.#with;
    const id = Buffer.from(world.random.bytes(16)).toString('hex');
    this.#member = new Member(
      { id, group, logs: [log], from, matchesDeadLetters: false },
      {
        world,
        syncs,
        begin: (assigned) => this.#begin(assigned),
        onSynced: () => {
          this.#trouble = undefined;
          this.#changes.notify();
        },
        onError: (error, isFinal) => {
          this.#trouble = error;
          if (isFinal) this.#stop(error);
        },
      },
    );
    // The cluster assigns no log in these cases.
    await this.#waitUntil(
      () => this.#place !== undefined,
      `another reader has it, or there is no log "${log}", or it waits for a former partition of its keys`,
    );
  }

  /**
   * Waits for a condition. Ends the read if the deadline passes or the signal is aborted first.
   *
   * @param reason explains a missed deadline if no call has failed
   */
  async #waitUntil(isDone: () => boolean, reason: string): Promise<void> {
    const { cursor, deadlineMs, signal } = this.#init;
    const changed = (): void => this.#changes.notify();
    const timer = this.#with.world.clock.after(deadlineMs, () =>
      this.#stop(unavailable(cursor, reason, this.#trouble)),
    );
    signal?.addEventListener('abort', changed, { once: true });
    while (!isDone() && this.#end === undefined) {
      if (signal?.aborted) this.#stop(aborted(signal));
      else await this.#changes.next();
    }
    timer.cancel();
    signal?.removeEventListener('abort', changed);
  }

  #begin({ logId, cursor, skipped }: groupsV1.AssignedLog): LogWork {
    const place = { logId, cursor: Number(cursor), skipped: Number(skipped) };
    // After a reset, the cluster assigns the log again, but the loop ends at its old place. So it
    // does not move the new cursor.
    this.#place ??= place;
    const end = (): void => this.#stop(lost(this.#init.cursor, place.cursor));
    this.#changes.notify();
    return {
      get cursor() {
        return place.cursor;
      },
      get skipped() {
        return place.skipped;
      },
      end: async () => end(),
      lost: end,
      lapsed() {},
      renewed: () => this.#changes.notify(),
    };
  }

  /** Whether the read may go on. Waits while another reader may have the cursor. */
  async #isOwned(): Promise<boolean> {
    if (!this.#hasLease()) await this.#waitUntil(() => this.#hasLease(), 'the cluster did not renew its lease in time');
    return this.#end === undefined;
  }

  #hasLease(): boolean {
    return this.#with.world.clock.monotonicMs() < this.#member!.leaseEndMs;
  }

  /** Continues at the first record left, if retention has removed the next one. */
  async #skips({ code, start = 0 }: CommitlogError): Promise<boolean> {
    const place = this.#place!;
    if (code !== 'OFFSET_OUT_OF_RANGE' || start <= place.cursor) return false;
    const count = start - place.cursor;
    place.skipped += count;
    place.cursor = start;
    await this.#tellSkipped(count);
    return true;
  }

  /** @throws CommitlogError `HANDLER_FAILED` */
  async #tellSkipped(count: number): Promise<void> {
    const { cursor, log, onSkipped } = this.#init;
    if (onSkipped === undefined) {
      this.#with.observerOf?.(cursor).warn(skippedRecords(log, count, 'onSkipped'));
      return;
    }
    try {
      await onSkipped(log, count);
    } catch (cause) {
      const message = `the callback \`onSkipped\` has thrown: ${describeThrown(cause)}`;
      throw new CommitlogError('HANDLER_FAILED', message, { offset: this.#place!.cursor, cause });
    }
  }
}

function unavailable(cursor: string, reason: string, cause: CommitlogError | undefined): CommitlogError {
  const message = `the cursor "${cursor}" is not available: ${cause?.message ?? reason}`;
  return new CommitlogError('UNAVAILABLE', message, { retryable: true, cause });
}

function lost(cursor: string, offset: number | undefined): CommitlogError {
  const message = `the cursor "${cursor}" was reset, deleted or taken by another reader, or its log was deleted: start the read again`;
  return new CommitlogError('UNAVAILABLE', message, { retryable: true, offset });
}
