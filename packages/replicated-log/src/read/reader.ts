import { inspect } from 'node:util';
import { LogError, type LogPosition, type Slice, type Watermark } from '@commitlog/log';
import type { Entry, Index, RaftGroup } from '@commitlog/raft';
import { baseOffsetOf, indexOf } from '@commitlog/record';
import { bufferOf, untilAborted } from '@commitlog/runtime';
import type { ReadableLog } from '../carried/carried-batches.js';
import { closed, damaged, ReplicatedLogError, requireInteger } from '../errors.js';
import type { LogState } from '../state/log-state.js';
import type { NewestBatches } from '../state/newest-batches.js';
import { type DataSlice, dataSlices, endOffsetOf, sliceFrom, type Unwanted } from './data-slices.js';
import { HistoryReader, offsetBeforeTime, viewOf } from './history-reader.js';

/**
 * Where to begin: `start`: at the log's start. `end`: after its end. `offset`: at the record with
 * this offset, 0 to 2^53−1. `time`: at the first batch appended then or later, in ms since 1970 by
 * the leaders' clocks. `last`: at this many records before the end. In a compacted log, a read from
 * a removed record begins at the next one.
 */
export type ReadFrom =
  | 'start'
  | 'end'
  | { readonly offset: number }
  | { readonly time: number }
  | { readonly last: number };

export interface ReadOptions {
  readonly from: ReadFrom;
  /** Wait at the end for more until the signal is aborted. Default: end there. */
  readonly follow?: boolean;
  /** Read everything that was committed when the read was requested. The leader is asked first. */
  readonly linearizable?: boolean;
  /**
   * Begin with an empty run that contains the first offset, if the first batch does not reveal it:
   * that batch may start earlier, or not exist yet. Default: false.
   */
  readonly tellsBeginning?: boolean;
  /**
   * Say in the last run that the log was closed. It is empty if the log was closed after its last
   * record was read. Default: false.
   */
  readonly tellsClosing?: boolean;
  /**
   * Return an empty run at the end of the log after a trim, and if the log ends with offsets that
   * compaction has removed. Default: false.
   */
  readonly tellsRemovals?: boolean;
  /**
   * Maximum number of bytes to read at a time, at least 1. A single longer batch is read whole. A
   * reader holds at most twice as many. Default: 1 MiB.
   */
  readonly maxBytes?: number;
  /**
   * Also return the stubs of a compacted log: records without key and value, in the place of a
   * replaced record whose source header a consumer group still needs. Default: false.
   */
  readonly withStubs?: boolean;
  /**
   * Return the first batch whole, with the records that an exact trim has removed from it. Only for
   * comparing what members store. Default: false.
   */
  readonly isUncut?: boolean;
  /** Ends the reading by throwing the signal's reason. */
  readonly signal?: AbortSignal;
}

export interface ReaderComponents {
  readonly log: ReadableLog;
  /** @internal */
  readonly newest: NewestBatches;
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'read'>;
  /** The index of the last batch that may be read. */
  readonly committed: Watermark;
  /** Requests known damaged batches from other members. */
  readonly reportDamage: () => void;
  /** Default: false. */
  readonly isCompacted?: () => boolean;
}

/** The start of a read in the log, and the batches to skip. */
interface Beginning extends Unwanted {
  readonly from: { readonly index: Index } | { readonly offset: number };
  /** The first offset that the read may return, if it is after `beforeOffset`. */
  readonly offset?: number;
}

const everything: Unwanted = { beforeOffset: 0, beforeTime: Number.NEGATIVE_INFINITY };

/**
 * After this number of consecutive slices without records, a reader looks up the next record.
 * Thousands of producers may register in a row, and a slice may have only one batch.
 */
const emptySlicesMax = 8;

/** Reads committed batches, on any member. */
export class Reader {
  readonly #with: ReaderComponents;
  readonly #history: HistoryReader;
  #end: ReplicatedLogError | undefined;

  constructor(components: ReaderComponents) {
    this.#with = components;
    this.#history = new HistoryReader(components);
  }

  /** Ends all waiting and future reads with an error. */
  end(error: ReplicatedLogError): void {
    this.#end ??= error;
    this.#with.committed.fail(this.#end);
  }

  /** Passes entries that were just applied to the reads that follow the log. */
  onApplied(entries: readonly Entry[]): void {
    for (const { data } of entries) this.#with.newest.add(bufferOf(data));
  }

  async *batches(options: ReadOptions): AsyncGenerator<DataSlice, void, undefined> {
    const { from, follow = false, linearizable = false, tellsBeginning = false, maxBytes, signal } = options;
    let isClosingToBeTold = options.tellsClosing ?? false;
    signal?.throwIfAborted();
    this.#requireOpen();
    if (linearizable) await this.#confirm(signal);
    const { state, log, newest, committed, isCompacted } = this.#with;
    const beginning = await this.#begin(from, follow, signal);
    // A trim since the check of a requested offset must fail the read, not move it.
    const isExact = typeof from === 'object' && 'offset' in from;
    let wanted = isExact ? from.offset : Math.max(state.firstOffset, beginning.offset ?? beginning.beforeOffset);
    let cursor: Beginning['from'] = beginning.from;
    const limits = { ...(maxBytes !== undefined && { maxBytes }), ...(signal !== undefined && { signal }) };
    let isToBeTold = tellsBeginning;
    const { tellsRemovals = false } = options;
    let toldStart = state.firstOffset;
    if (isToBeTold && beginning.beforeOffset > 0) {
      isToBeTold = false;
      yield this.#emptyAt(beginning.beforeOffset);
    }
    // A comparison of members must see their disks.
    const cache = options.isUncut ? undefined : newest;
    const unfollow = follow ? newest.follow() : undefined;
    try {
      for (;;) {
        if (this.#isInHistory(wanted)) {
          const { start, reached } = yield* this.#ofHistory(wanted, beginning, options);
          isToBeTold = tellsRemovals ? reached < start.nextOffset : isToBeTold && reached === wanted;
          [wanted, cursor] = [start.nextOffset, { index: start.index + 1 }];
          continue;
        }
        const { index: throughIndex, nextOffset: endOffset } = state.applied;
        const { isClosed } = state;
        // The entries of a compaction are large, and have no new record.
        if (isCompacted?.() && wanted === endOffset) cursor = { index: throughIndex + 1 };
        try {
          while (!('index' in cursor) || cursor.index <= throughIndex) {
            let emptySlices = 0;
            signal?.throwIfAborted();
            const inMemory: Slice | undefined = cache?.read(cursor, throughIndex, maxBytes);
            let hasReachedCache = inMemory !== undefined;
            const slices: Iterable<Slice> | AsyncIterable<Slice> = inMemory
              ? [inMemory]
              : log.slices({ from: cursor, throughIndex, ...limits });
            for await (const { bytes, next } of slices) {
              this.#requireServed(indexOf(bytes), wanted, beginning);
              const wantedBefore = wanted;
              const view = isCompacted?.() ? { compaction: viewOf(state) } : undefined;
              for (const stored of dataSlices(bytes, beginning)) {
                const slice = this.#served(stored, wanted, options);
                if (slice === undefined) continue;
                wanted = slice.nextOffset;
                isToBeTold = false;
                const isLast = isClosed && isClosingToBeTold && wanted === endOffset;
                if (isLast) isClosingToBeTold = false;
                yield isLast || view ? { ...slice, ...view, ...(isLast && { isClosed }) } : slice;
              }
              // All batches were skipped, so a trim of them must not fail the read.
              if (wanted === wantedBefore) wanted = Math.max(wanted, endOffsetOf(bytes));
              cursor = next;
              emptySlices = wanted === wantedBefore ? emptySlices + 1 : 0;
              hasReachedCache ||= cache?.at(next.index) !== undefined;
              if (hasReachedCache || emptySlices === emptySlicesMax) break;
            }
            if (hasReachedCache) continue;
            if (emptySlices < emptySlicesMax) break;
            cursor =
              wanted < endOffset ? ((await this.#locate(wanted, limits)) ?? cursor) : { index: throughIndex + 1 };
          }
        } catch (error) {
          cursor = await this.#behindTrimmed(error, cursor, wanted, beginning, signal);
          continue;
        }
        const isClosing = isClosed && isClosingToBeTold;
        isToBeTold ||= tellsRemovals && state.firstOffset > toldStart;
        toldStart = state.firstOffset;
        if (isToBeTold || isClosing) yield { ...this.#emptyAt(endOffset), ...(isClosing && { isClosed }) };
        isToBeTold = false;
        if (isClosing) isClosingToBeTold = false;
        if (!follow) return;
        signal?.throwIfAborted();
        this.#requireOpen();
        const awaited = 'index' in cursor ? cursor.index : throughIndex + 1;
        const endWait = awaited > state.applied.index ? newest.beginWait() : undefined;
        try {
          await committed.reached(awaited, signal);
        } finally {
          endWait?.();
        }
      }
    } finally {
      unfollow?.();
    }
  }

  #isInHistory(offset: number): boolean {
    const { history, start } = this.#with.state;
    return history !== undefined && offset < start.nextOffset;
  }

  /**
   * Reads the history of a compacted log from an offset on. After a compaction or trim, it finds
   * its place again in the new history.
   *
   * @returns the start of Raft's log, which follows these records, and the offset after the last
   */
  async *#ofHistory(
    offset: number,
    { beforeTime }: Unwanted,
    options: ReadOptions,
  ): AsyncGenerator<DataSlice, { readonly start: LogPosition; readonly reached: number }, undefined> {
    const { state } = this.#with;
    const { maxBytes, withStubs = false, signal } = options;
    let [wanted, reached] = [offset, offset];
    while (wanted < state.start.nextOffset) {
      signal?.throwIfAborted();
      this.#requireOpen();
      const unwanted = { beforeOffset: wanted, beforeTime, skipsStubs: !withStubs };
      if (wanted < state.firstOffset && this.#mayHaveMissed(wanted, unwanted)) throw this.#outOfRange(wanted);
      const [history, compaction] = [state.history!, viewOf(state)];
      const step = await this.#history.step(history, unwanted, maxBytes).catch((error: unknown) => {
        throw this.#translated(error, wanted);
      });
      for (const stored of step?.slices ?? []) {
        if (state.history !== history) break;
        const slice = this.#served(stored, wanted, options);
        if (slice === undefined) continue;
        [wanted, reached] = [slice.nextOffset, slice.nextOffset];
        yield { ...slice, compaction };
      }
      if (step !== undefined && state.history === history) wanted = step.nextOffset;
    }
    return { start: state.start, reached };
  }

  #emptyAt(offset: number): DataSlice {
    const { state, isCompacted } = this.#with;
    const slice = { bytes: Buffer.alloc(0), firstOffset: offset, nextOffset: offset };
    return isCompacted?.() ? { ...slice, compaction: viewOf(state) } : slice;
  }

  /** Finds the batch with a committed record; `undefined` if the log has left its group. */
  async #locate(offset: number, limits: Pick<ReadOptions, 'signal'>): Promise<{ readonly index: Index } | undefined> {
    const { bytes } = await this.#with.log.read({ ...limits, from: { offset }, maxBytes: 1 });
    return bytes.length > 0 ? { index: indexOf(bytes) } : undefined;
  }

  async #begin(from: ReadFrom, follow: boolean, signal: AbortSignal | undefined): Promise<Beginning> {
    const { state } = this.#with;
    if (from === 'start') return { ...everything, from: { index: state.start.index + 1 } };
    const { index, nextOffset } = state.applied;
    if (from === 'end') return { ...everything, from: { index: index + 1 }, offset: nextOffset };
    if (typeof from === 'object' && from !== null) {
      if ('offset' in from) return await this.#atOffset(from.offset, follow, signal);
      if ('time' in from) return await this.#atTime(from.time, signal);
      if ('last' in from) return await this.#atLast(from.last);
    }
    const expected = `'start', 'end', { offset }, { time } or { last }`;
    throw new ReplicatedLogError('invalid', `from: expected ${expected}, got ${inspect(from)}`);
  }

  /**
   * An offset that a client has received can be read on any member. If this member does not have it
   * yet, it is out of range only after a leader has confirmed the end of the log and this member
   * has reached it.
   */
  async #atOffset(offset: number, follow: boolean, signal: AbortSignal | undefined): Promise<Beginning> {
    requireInteger('offset', offset);
    const { state } = this.#with;
    const isPast = (): boolean => offset > state.applied.nextOffset;
    if (isPast() || (offset === state.applied.nextOffset && !follow)) await this.#confirm(signal);
    if (isPast() || offset < state.firstOffset) throw this.#outOfRange(offset);
    return this.#at(offset);
  }

  /** Counts records, not the offsets of a compacted log. */
  async #atLast(count: number): Promise<Beginning> {
    requireInteger('last', count);
    const { state } = this.#with;
    for (;;) {
      const { history, start, applied, firstOffset } = state;
      const offset = Math.max(firstOffset, applied.nextOffset - count);
      if (history === undefined || offset >= start.nextOffset) return this.#at(offset);
      const missing = count - (applied.nextOffset - start.nextOffset);
      const found = await this.#history.offsetOfLast(history, missing).catch((error: unknown) => {
        throw this.#translated(error, offset);
      });
      if (found !== undefined) return this.#at(found);
    }
  }

  /** @param offset from the log's start to its end */
  #at(offset: number): Beginning {
    const { applied } = this.#with.state;
    const from = offset === applied.nextOffset ? { index: applied.index + 1 } : { offset };
    return { ...everything, beforeOffset: offset, from };
  }

  /** Append times never decrease along a log, so no batch after the first match is older. */
  async #atTime(time: number, signal: AbortSignal | undefined): Promise<Beginning> {
    if (!Number.isFinite(time)) throw new ReplicatedLogError('invalid', `time: expected ms since 1970, got ${time}`);
    const { log, state, committed } = this.#with;
    const searched = log.start.index;
    // A snapshot replaces the log a moment before its content is known here.
    if (searched > state.applied.index) await committed.reached(searched, signal);
    const { index: throughIndex, nextOffset } = state.applied;
    const found = await log.read({ from: { time }, maxBytes: 1, throughIndex }).catch((error: unknown) => {
      if (log.start.index === searched) throw this.#translated(error, state.start.nextOffset);
    });
    // The search may have missed batches that were removed meanwhile, and are in the history now.
    if (!found || log.start.index !== searched) return await this.#atTime(time, signal);
    const { bytes } = found;
    const first = bytes.length > 0 ? indexOf(bytes) : throughIndex + 1;
    const { history, start } = state;
    const ofTail = bytes.length > 0 ? baseOffsetOf(bytes) : nextOffset;
    const offset = history !== undefined && start.appendTime >= time ? offsetBeforeTime(history, time) : ofTail;
    // Batches after the commit index may be replaced by others with an earlier time.
    return { ...everything, beforeTime: time, from: { index: Math.max(first, start.index + 1) }, offset };
  }

  /** Waits until this member has everything that is committed now. */
  async #confirm(signal: AbortSignal | undefined): Promise<void> {
    try {
      await untilAborted(this.#with.group.read(), signal);
    } catch (cause) {
      this.#requireOpen();
      signal?.throwIfAborted();
      const message = 'no leader has confirmed the end of the log: try again, or read without this confirmation';
      throw new ReplicatedLogError('unconfirmed', message, { cause });
    }
    // The entries that were applied meanwhile may have removed the log.
    this.#requireOpen();
  }

  #requireOpen(): void {
    if (this.#end !== undefined) throw this.#end;
  }

  /**
   * Removes the records before the log's start, which may be inside a batch. Readers take the first
   * record that they get for the start, so they cannot do that themselves.
   */
  #served(slice: DataSlice, wanted: number, { isUncut }: ReadOptions): DataSlice | undefined {
    const { firstOffset, cutOffset = 0 } = this.#with.state;
    if (baseOffsetOf(slice.bytes) >= cutOffset) return slice;
    if (wanted < firstOffset) throw this.#outOfRange(wanted);
    return isUncut ? slice : sliceFrom(firstOffset, slice);
  }

  /** Trimmed batches are not served, even if they are still on disk. */
  #requireServed(index: Index, wanted: number, unwanted: Unwanted): void {
    const { start } = this.#with.state;
    if (index <= start.index && this.#mayHaveMissed(wanted, unwanted)) throw this.#outOfRange(wanted);
  }

  /**
   * Whether a trim may have removed records that the read would return. Append times never
   * decrease, so no trimmed batch is newer than the log's start.
   */
  #mayHaveMissed(wanted: number, { beforeTime }: Unwanted): boolean {
    const { start } = this.#with.state;
    return wanted < start.nextOffset && start.appendTime >= beforeTime;
  }

  /**
   * A reader that has read every record before the trimmed part continues at the new start, if the
   * trimmed part contained no records for it. One that a compaction has overtaken continues in the
   * history. Otherwise it gets an error.
   */
  async #behindTrimmed(
    error: unknown,
    cursor: Beginning['from'],
    wanted: number,
    unwanted: Unwanted,
    signal: AbortSignal | undefined,
  ): Promise<Beginning['from']> {
    const { log, state, committed } = this.#with;
    if (error instanceof LogError && error.code === 'out-of-range') {
      this.#requireOpen();
      // A snapshot replaces the log a moment before its content is known here.
      await committed.reached(log.start.index, signal);
      const { start } = state;
      if ('index' in cursor && cursor.index <= start.index && !this.#mayHaveMissed(wanted, unwanted))
        return { index: start.index + 1 };
    }
    const isBehind =
      (error instanceof LogError || error instanceof ReplicatedLogError) && error.code === 'out-of-range';
    if (isBehind && this.#isInHistory(wanted)) return cursor;
    throw this.#translated(error, wanted);
  }

  /** Converts an error of the log. */
  #translated(error: unknown, wanted: number): unknown {
    if (!(error instanceof LogError)) return error;
    const { state, reportDamage } = this.#with;
    if (error.code === 'closed') return this.#end ?? closed();
    if (error.damage !== undefined) {
      // Report all damage, not only this batch: the segment is repaired as a whole, and the attempt
      // may have found more.
      reportDamage();
      return damaged(error.damage, error);
    }
    return error.code === 'out-of-range' && wanted < state.firstOffset ? this.#outOfRange(wanted) : error;
  }

  #outOfRange(requested: number): ReplicatedLogError {
    const { firstOffset, applied } = this.#with.state;
    const bounds = { first: firstOffset, end: applied.nextOffset };
    const message = `offset ${requested} is not in the log, which has ${bounds.first} to before ${bounds.end}`;
    return new ReplicatedLogError('out-of-range', message, { requested, ...bounds });
  }
}
