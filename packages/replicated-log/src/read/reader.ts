import { inspect } from 'node:util';
import type { Watermark } from '@commitlog/log';
import type { Entry, RaftGroup } from '@commitlog/raft';
import { baseOffsetOf, indexOf } from '@commitlog/record';
import { bufferOf, untilAborted } from '@commitlog/runtime';
import type { ArchiveReads } from '../archive/archive-types.js';
import type { ReadableLog } from '../carried/carried-batches.js';
import { ReplicatedLogError, requireInteger } from '../errors.js';
import type { LogState } from '../state/log-state.js';
import type { NewestBatches } from '../state/newest-batches.js';
import { ArchiveSource } from './archive-source.js';
import type { DataSlice, Unwanted } from './data-slices.js';
import { HistoryReader, offsetBeforeTime } from './history-reader.js';
import { HistorySource } from './history-source.js';
import { findLastRecords } from './last-records.js';
import { LocalSource } from './local-source.js';
import { type Beginning, endFor, placeOf, Read, type ReadOptions, type Source } from './read.js';
import { ReadChecks } from './read-checks.js';

export interface ReaderComponents {
  readonly log: ReadableLog;
  readonly newest: NewestBatches;
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'read'>;
  /** The index of the last batch that may be read. */
  readonly committed: Watermark;
  /** Requests known damaged batches from other members. */
  readonly reportDamage: () => void;
  /** Default: false. */
  readonly isCompacted?: () => boolean;
  /** Without them, reads of archived records fail. */
  readonly objects?: ArchiveReads | undefined;
}

const everything: Unwanted = { beforeOffset: 0, beforeTime: Number.NEGATIVE_INFINITY };

/** Reads committed batches on any member: finds where a read begins, and chooses its sources. */
export class Reader {
  readonly #with: ReaderComponents;
  readonly #checks: ReadChecks;
  readonly #local: LocalSource;
  /** Most logs never need it. */
  #archiveSource: ArchiveSource | undefined;

  constructor(components: ReaderComponents) {
    this.#with = components;
    this.#checks = new ReadChecks(components);
    this.#local = new LocalSource(components, this.#checks);
  }

  /** Ends all waiting and future reads with an error. */
  end(error: ReplicatedLogError): void {
    this.#checks.end ??= error;
    this.#with.committed.fail(this.#checks.end);
    this.#archiveSource?.end(this.#checks.end);
  }

  /** Passes entries that were just applied to the reads that follow the log. */
  onApplied(entries: readonly Entry[]): void {
    for (const { data } of entries) this.#with.newest.add(bufferOf(data));
  }

  async *batches(options: ReadOptions): AsyncGenerator<DataSlice, void, undefined> {
    const { follow = false, linearizable = false, signal } = options;
    signal?.throwIfAborted();
    this.#checks.requireOpen();
    if (linearizable) await this.#confirm(signal);
    const { state, newest, committed } = this.#with;
    const beginning = await this.#begin(options);
    const read = new Read(options, beginning, state.firstOffset);
    const owedEnd = owedEndOf(options, state.applied.nextOffset);
    const endOffset = Math.max(endFor(options, state).nextOffset, owedEnd);
    const noteDelay = (): void => {
      read.confirmedEnd = endFor(options, state).nextOffset < owedEnd ? owedEnd : undefined;
    };
    noteDelay();
    if (read.owesOffset && beginning.beforeOffset > 0) yield read.tell(this.#local.emptyAt(beginning.beforeOffset));
    const unfollow = follow ? newest.follow() : undefined;
    try {
      for (;;) {
        noteDelay();
        const awaited = yield* this.#sourceOf(read).slices(read);
        // A reader that is slower than the producers would never leave the archive.
        const isDone = !follow && read.wanted >= endOffset && !read.owesOffset;
        if (isDone && placeOf(read.wanted, state) === 'archive') return;
        if (awaited === undefined) continue;
        if (!follow && read.confirmedEnd === undefined) return;
        signal?.throwIfAborted();
        this.#checks.requireOpen();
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

  #sourceOf(read: Read): Source {
    switch (placeOf(read.wanted, this.#with.state)) {
      case 'local':
        return this.#local;
      case 'history':
        return new HistorySource(this.#with, this.#checks);
      case 'archive':
        return this.#archive;
    }
  }

  get #archive(): ArchiveSource {
    this.#archiveSource ??= new ArchiveSource(this.#with, this.#checks);
    return this.#archiveSource;
  }

  async #begin(options: ReadOptions): Promise<Beginning> {
    const { from, follow = false, signal } = options;
    const { state } = this.#with;
    if (from === 'start') return { ...everything, from: { index: state.start.index + 1 } };
    const { index, nextOffset } = endFor(options, state);
    if (from === 'end') return { ...everything, from: { index: index + 1 }, offset: nextOffset };
    if (typeof from === 'object' && from !== null) {
      if ('offset' in from) return await this.#atOffset(from.offset, follow, signal);
      if ('time' in from) return await this.#atTime(from.time, signal);
      if ('last' in from) return await this.#atLast(from.last, options);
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
    if (isPast() || offset < state.firstOffset) throw this.#checks.outOfRange(offset);
    return this.#at(offset);
  }

  /** Counts records, not the offsets of aborted or compacted ones. */
  async #atLast(count: number, options: ReadOptions): Promise<Beginning> {
    requireInteger('last', count);
    const { state } = this.#with;
    for (;;) {
      const { firstOffset } = state;
      const offset = await this.#offsetOfLast(count, options).catch((error: unknown) => {
        // The search may no longer need the records that a trim has removed meanwhile.
        if (state.firstOffset === firstOffset) throw this.#checks.translated(error, firstOffset);
      });
      if (offset !== undefined) return this.#at(Math.max(state.firstOffset, offset));
    }
  }

  /** @returns `undefined` if a compaction has replaced the history meanwhile */
  async #offsetOfLast(count: number, options: ReadOptions): Promise<number | undefined> {
    const { state } = this.#with;
    const { history, start, firstOffset } = state;
    const { uncommitted, signal } = options;
    const read = (offset: number): AsyncIterable<DataSlice> =>
      this.batches({ from: { offset }, uncommitted, ...(signal && { signal }) });
    // The bucket and the history are asked only if Raft's log has too few records.
    const localOffset = Math.max(firstOffset, start.nextOffset);
    const endOffset = (): number => endFor(options, state).nextOffset;
    const { offset, missing } = await findLastRecords(count, { firstOffset: localOffset, endOffset, read });
    if (missing === 0 || localOffset === firstOffset) return offset;
    if (history !== undefined) return await new HistoryReader(this.#with).offsetOfLast(history, missing);
    return (await findLastRecords(missing, { firstOffset, endOffset: () => localOffset, read })).offset;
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
      if (log.start.index === searched) throw this.#checks.translated(error, state.start.nextOffset);
    });
    // The search may have missed batches that have moved to another source meanwhile.
    if (!found || log.start.index !== searched) return await this.#atTime(time, signal);
    const { bytes } = found;
    const first = bytes.length > 0 ? indexOf(bytes) : throughIndex + 1;
    const { history, archive, start } = state;
    let offset = bytes.length > 0 ? baseOffsetOf(bytes) : nextOffset;
    if (history !== undefined && start.appendTime >= time) offset = offsetBeforeTime(history, time);
    if (archive?.objects.some(({ appendTime }) => appendTime >= time))
      offset = await this.#archive.offsetAt(time, signal);
    // Batches after the commit index may be replaced by others with an earlier time.
    return { ...everything, beforeTime: time, from: { index: Math.max(first, state.start.index + 1) }, offset };
  }

  /** Waits until this member has everything that is committed now. */
  async #confirm(signal: AbortSignal | undefined): Promise<void> {
    try {
      await untilAborted(this.#with.group.read(), signal);
    } catch (cause) {
      this.#checks.requireOpen();
      signal?.throwIfAborted();
      const message = 'no leader has confirmed the end of the log: try again, or read without this confirmation';
      throw new ReplicatedLogError('unconfirmed', message, { cause });
    }
    // The entries that were applied meanwhile may have removed the log.
    this.#checks.requireOpen();
  }
}

/**
 * The offset up to which a read must get, although open transactions delay it. An offset that a
 * client has received can be read, so the read of one after the stable end waits.
 */
function owedEndOf({ from, linearizable }: ReadOptions, endOffset: number): number {
  if (linearizable) return endOffset;
  return typeof from === 'object' && 'offset' in from && from.offset < endOffset ? from.offset + 1 : 0;
}
