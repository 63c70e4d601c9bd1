import { LogError, type Slice, type Watermark } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { indexOf } from '@commitlog/record';
import type { ReadableLog } from '../carried/carried-batches.js';
import { ReplicatedLogError } from '../errors.js';
import type { LogState } from '../state/log-state.js';
import type { NewestBatches } from '../state/newest-batches.js';
import { Blanking } from './blanking.js';
import { type DataSlice, dataSlices, endOffsetOf, type Unwanted } from './data-slices.js';
import { viewOf } from './history-reader.js';
import { type Cursor, endFor, placeOf, type Read, type Source, type SourceSlices } from './read.js';
import type { ReadChecks } from './read-checks.js';

export interface LocalSourceComponents {
  readonly log: ReadableLog;
  readonly newest: NewestBatches;
  readonly state: LogState;
  readonly committed: Watermark;
  readonly isCompacted?: () => boolean;
}

/**
 * After this number of consecutive slices without records, a reader looks up the next record.
 * Thousands of producers may register in a row, and a slice may have only one batch.
 */
const emptySlicesMax = 8;

/** The records in Raft's log, from the disk or from the cache of the newest batches. */
export class LocalSource implements Source {
  readonly #with: LocalSourceComponents;
  readonly #checks: ReadChecks;
  readonly #blanking: Blanking;

  constructor(components: LocalSourceComponents, checks: ReadChecks) {
    this.#with = components;
    this.#checks = checks;
    this.#blanking = new Blanking(components);
  }

  /** Reads up to the end that the log has for this read at the call. */
  async *slices(read: Read): SourceSlices {
    const { state, log, newest, isCompacted } = this.#with;
    const { maxBytes, isUncut, uncommitted, signal } = read.options;
    const { applied } = state;
    const { index: throughIndex, nextOffset: endOffset } = endFor(read.options, state);
    const isDelayed = endOffset < applied.nextOffset;
    const closedAt = state.isClosed && !isDelayed ? endOffset : undefined;
    const isWaiting = isDelayed && read.wanted >= endOffset;
    // A comparison of members must see their disks.
    const cache = isUncut ? undefined : newest;
    // The entries of a compaction are large, and have no new record.
    if (isCompacted?.() && read.wanted === endOffset) read.cursor = { index: throughIndex + 1 };
    try {
      while (!isWaiting && (!('index' in read.cursor) || read.cursor.index <= throughIndex)) {
        let emptySlices = 0;
        signal?.throwIfAborted();
        const inMemory: Slice | undefined = cache?.read(read.cursor, throughIndex, maxBytes);
        let hasReachedCache = inMemory !== undefined;
        const slices: Iterable<Slice> | AsyncIterable<Slice> = inMemory
          ? [inMemory]
          : log.slices({ from: read.cursor, throughIndex, ...read.limits });
        for await (const { bytes: found, next } of slices) {
          const unwanted = this.#unwantedFrom(indexOf(found), read);
          // A snapshot may name a page that has not arrived.
          if (endFor(read.options, state).index < throughIndex) return undefined;
          const blanked = this.#blanking.blank(found, signal, uncommitted);
          const bytes = blanked instanceof Promise ? await blanked : blanked;
          const wantedBefore = read.wanted;
          const compaction = isCompacted?.() ? viewOf(state) : undefined;
          for (const stored of dataSlices(bytes, unwanted)) {
            // The caller may have paused after the previous slice.
            if (read.wanted > wantedBefore) this.#checks.requireUntrimmed(read);
            const slice = this.#checks.served(stored, read);
            if (slice !== undefined) yield read.pass(compaction ? { ...slice, compaction } : slice, closedAt);
          }
          // All batches were skipped, so a trim of them must not fail the read.
          if (read.wanted === wantedBefore) read.wanted = Math.max(read.wanted, endOffsetOf(bytes));
          read.cursor = next;
          emptySlices = read.wanted === wantedBefore ? emptySlices + 1 : 0;
          hasReachedCache ||= cache?.at(next.index) !== undefined;
          if (hasReachedCache || emptySlices === emptySlicesMax) break;
        }
        if (hasReachedCache) continue;
        if (emptySlices < emptySlicesMax) break;
        read.cursor = read.wanted < endOffset ? await this.#locate(read) : { index: throughIndex + 1 };
      }
    } catch (error) {
      read.cursor = await this.#behindStart(error, read);
      return undefined;
    }
    read.noteStart(state.firstOffset);
    if (read.owesSlice(closedAt)) yield read.tell(this.emptyAt(isWaiting ? read.wanted : endOffset), closedAt);
    // Any later entry may move the stable end.
    if (throughIndex < applied.index) return applied.index + 1;
    return 'index' in read.cursor ? read.cursor.index : throughIndex + 1;
  }

  /** A slice that has only an offset. */
  emptyAt(offset: number): DataSlice {
    const { state, isCompacted } = this.#with;
    const slice = { bytes: Buffer.alloc(0), firstOffset: offset, nextOffset: offset };
    return isCompacted?.() ? { ...slice, compaction: viewOf(state) } : slice;
  }

  /** Finds the batch with the wanted record. The cursor stays if the log has left its group. */
  async #locate({ wanted, cursor, limits }: Read): Promise<Cursor> {
    const { bytes } = await this.#with.log.read({ ...limits, from: { offset: wanted }, maxBytes: 1 });
    return bytes.length > 0 ? { index: indexOf(bytes) } : cursor;
  }

  /**
   * The batches to skip in a slice that begins at an index. Those before Raft's start may still be
   * on disk, but the state no longer knows which of them are aborted.
   *
   * @throws ReplicatedLogError `out-of-range` if the read wants one of them
   */
  #unwantedFrom(index: Index, read: Read): Unwanted {
    const { start } = this.#with.state;
    if (index > start.index) return read.unwanted;
    if (this.#checks.mayHaveMissed(read)) throw this.#checks.outOfRange(read.wanted);
    return { ...read.unwanted, beforeOffset: read.wanted };
  }

  /**
   * A reader that Raft's start has overtaken continues at that start, if the entries between had no
   * records for it. If another source has them now, it continues there. Otherwise it gets an error.
   */
  async #behindStart(error: unknown, read: Read): Promise<Cursor> {
    const { log, state, committed } = this.#with;
    const { cursor, wanted } = read;
    if (error instanceof LogError && error.code === 'out-of-range') {
      this.#checks.requireOpen();
      // A snapshot replaces the log a moment before its content is known here.
      await committed.reached(log.start.index, read.options.signal);
      const { start } = state;
      if ('index' in cursor && cursor.index <= start.index && !this.#checks.mayHaveMissed(read))
        return { index: start.index + 1 };
    }
    const isBehind =
      (error instanceof LogError || error instanceof ReplicatedLogError) && error.code === 'out-of-range';
    if (isBehind && placeOf(wanted, state) !== 'local') return cursor;
    throw this.#checks.translated(error, wanted);
  }
}
