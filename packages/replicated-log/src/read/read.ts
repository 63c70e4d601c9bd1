import type { FollowRequest, LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import type { LogState } from '../state/log-state.js';
import type { Uncommitted } from '../transactions/visibility.js';
import type { DataSlice, Unwanted } from './data-slices.js';

/**
 * Where to begin: `start`: at the log's start. `end`: after its end. `offset`: at the record with
 * this offset, 0 to 2^53−1. `time`: at the first batch appended then or later, in ms since 1970 by
 * the leaders' clocks. `last`: at this many readable records before the end. In a compacted log, a
 * read from a removed record begins at the next one. Without `uncommitted`, the end is the stable
 * end.
 */
export type ReadFrom =
  'start' | 'end' | { readonly offset: number } | { readonly time: number } | { readonly last: number };

export interface ReadOptions {
  readonly from: ReadFrom;
  /** Wait at the end for more until the signal is aborted. Default: end there. */
  readonly follow?: boolean;
  /**
   * Read everything that was committed when the read was requested. The leader is asked first. The
   * read waits for the open transactions that have records before that end.
   */
  readonly linearizable?: boolean;
  /**
   * Also return the records of open transactions, those after them, and aborted ones that are still
   * stored. With `'kafka'`, the SDK's transactions stay hidden. Default: false.
   */
  readonly uncommitted?: Uncommitted | undefined;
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
   * Maximum number of batches to read at a time from Raft's log on the disk, for a caller that
   * needs only a few records. Nothing is read ahead then. Default: 1 if `maxBytes` is 1, and
   * otherwise no limit.
   */
  readonly maxBatches?: number | undefined;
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

/** A position in Raft's log. */
export type Cursor = { readonly index: Index } | { readonly offset: number };

/** The start of a read in the log, and the batches to skip. */
export interface Beginning extends Unwanted {
  readonly from: Cursor;
  /** The first offset that the read may return, if it is after `beforeOffset`. */
  readonly offset?: number;
}

/**
 * At the end of the log, the result is the index of the entry to wait for. Otherwise it is
 * `undefined`, and the reader chooses a source again.
 */
export type SourceSlices = AsyncGenerator<DataSlice, Index | undefined, undefined>;

/** A place with consecutive records of a log. */
export interface Source {
  /** Advances a read for as long as this source has its records. */
  slices(read: Read): SourceSlices;
}

/** The source that serves an offset, or says that it was trimmed. */
export function placeOf(offset: number, { start, history, archive }: LogState): 'local' | 'history' | 'archive' {
  if (offset >= start.nextOffset) return 'local';
  if (history !== undefined) return 'history';
  return archive === undefined ? 'local' : 'archive';
}

/** The position at which a read stops at present. */
export function endFor({ uncommitted = false }: Pick<ReadOptions, 'uncommitted'>, state: LogState): LogPosition {
  return state.endFor(uncommitted);
}

/** The progress of one read, which passes from source to source. */
export class Read {
  readonly options: ReadOptions;
  readonly unwanted: Unwanted;
  /** For reads from the disk. */
  readonly limits: Pick<FollowRequest, 'maxBytes' | 'maxBatches' | 'signal'>;
  /** The offset of the next record. */
  wanted: number;
  cursor: Cursor;
  /** Whether the caller needs an empty slice, unless a record tells it where the read is. */
  owesOffset: boolean;
  /** While the stable end is before an offset that the read must reach, this is that offset. */
  confirmedEnd: number | undefined;
  #owesClosing: boolean;
  #toldStart: number;

  /** @param firstOffset that of the log, at present */
  constructor(options: ReadOptions, beginning: Beginning, firstOffset: number) {
    const { from, maxBytes, maxBatches = maxBytes === 1 ? 1 : undefined, signal } = options;
    this.options = options;
    this.unwanted = beginning;
    this.limits = {
      ...(maxBytes !== undefined && { maxBytes }),
      ...(maxBatches !== undefined && { maxBatches }),
      ...(signal !== undefined && { signal }),
    };
    // A trim since the check of a requested offset must fail the read, not move it.
    const isExact = typeof from === 'object' && 'offset' in from;
    this.wanted = isExact ? from.offset : Math.max(firstOffset, beginning.offset ?? beginning.beforeOffset);
    this.cursor = beginning.from;
    this.owesOffset = options.tellsBeginning ?? false;
    this.#owesClosing = options.tellsClosing ?? false;
    this.#toldStart = firstOffset;
  }

  /** Moves past the records of a slice, and returns it as {@link tell} does. */
  pass(slice: DataSlice, closedAt?: number): DataSlice {
    this.wanted = slice.nextOffset;
    return this.tell(slice, closedAt);
  }

  /**
   * Returns a slice as the caller gets it.
   *
   * @param closedAt the end of the log, if it is closed
   */
  tell(found: DataSlice, closedAt?: number): DataSlice {
    const { confirmedEnd } = this;
    const slice = confirmedEnd === undefined ? found : { ...found, confirmedEnd };
    this.owesOffset = false;
    if (!this.#owesClosing || slice.nextOffset !== closedAt) return slice;
    this.#owesClosing = false;
    return { ...slice, isClosed: true };
  }

  /** The read has all records before Raft's start. */
  continueAfter(start: LogPosition): void {
    this.wanted = start.nextOffset;
    this.cursor = { index: start.index + 1 };
  }

  /** With `tellsRemovals`, the caller must hear of each later start of the log. */
  noteStart(firstOffset: number): void {
    if (this.options.tellsRemovals && firstOffset > this.#toldStart) this.owesOffset = true;
    this.#toldStart = firstOffset;
  }

  /** Whether the caller needs an empty slice at the end of the log. */
  owesSlice(closedAt: number | undefined): boolean {
    return this.owesOffset || (this.#owesClosing && closedAt !== undefined);
  }
}
