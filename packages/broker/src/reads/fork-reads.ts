import { ApiError, offsetOutOfRange } from '@commitlog/api';
import type { CatalogLog, LogFork } from '@commitlog/catalog';
import { startOf } from '@commitlog/catalog';
import {
  baseOffsetOf,
  batchBytesMaxLargest,
  batches,
  encodeBatch,
  isBlank,
  nextOffsetOf,
  readHeader,
  records,
  stampBatch,
} from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';
import { findLastRecords, type ReadFrom } from '@commitlog/replicated-log';
import type { Call } from '../calls/call.js';
import type { ReadOptions, Slice } from '../calls/read-types.js';
import { archiveDamaged } from '../routing/errors.js';

export interface ForkReadsComponents {
  /** Reads the records that a log stores itself. */
  readonly readOwn: (call: Call, options: ReadOptions) => AsyncIterable<Slice>;
  /** A log by its id, also one that is deleted and kept for its forks. */
  readonly logOf: (id: string) => Promise<CatalogLog | undefined>;
}

/** A range of offsets. */
interface Bounds {
  readonly start: number;
  readonly end: number;
}

/** The records of a fork that one of its sources stores. */
interface Inherited extends Bounds {
  readonly source: CatalogLog;
}

const limits = { batchBytesMax: batchBytesMaxLargest };

/** One read of a fork. Its first records are in its source, which may be a fork, too. */
export class ForkRead {
  readonly #log: CatalogLog;
  readonly #options: ReadOptions;
  readonly #with: ForkReadsComponents;

  constructor(log: CatalogLog, options: ReadOptions, components: ForkReadsComponents) {
    this.#log = log;
    this.#options = options;
    this.#with = components;
  }

  /**
   * Reads the requested records that the sources store.
   *
   * @returns where the read of the fork's own records begins
   */
  async *inherited(fork: LogFork): AsyncGenerator<Slice, ReadFrom, undefined> {
    const { from, linearizable: isConfirmed = false } = this.#options;
    if (from === 'end' || (from !== 'start' && 'offset' in from && from.offset >= fork.offset)) return from;
    const own = await this.#boundsOf(this.#log, isConfirmed);
    const { blockedBy, logEndOffset } = own;
    const stableEnd = blockedBy?.firstOffset ?? own.end;
    const last = from !== 'start' && 'last' in from ? from.last : undefined;
    const missing = last && (await this.#findLast(last, { start: own.start, end: stableEnd })).missing;
    if (missing === 0) return from;
    // A fork whose own first records were trimmed begins after them, as other logs do.
    const parts = own.start > fork.offset ? [] : await this.#inheritedBy(fork, fork.offset);
    const whole = { start: parts[0]?.start ?? own.start, end: own.end };
    const first =
      missing === undefined
        ? firstOffsetOf(from, { ...whole, end: stableEnd })
        : (await this.#findLast(missing, { start: whole.start, end: own.start })).offset;
    if (first >= fork.offset) return from;
    /** A read from a time has no offset until it finds a record. */
    let hasOffset = from === 'start' || !('time' in from);
    const ofFork = { endOffset: whole.end, logId: this.#log.id, ...(logEndOffset && { logEndOffset, blockedBy }) };
    /** That of the source with the record before the read's position. */
    let lineage = from !== 'start' && 'offset' in from ? from.lineage : undefined;
    if (hasOffset) yield { bytes: Buffer.alloc(0), nextOffset: first, lineage, ...ofFork };
    for (const { source, start, end } of parts) {
      let next = Math.max(first, start);
      // Only a replica that is behind needs the leader of the source.
      for (const linearizable of [false, true]) {
        if (next >= end) break;
        try {
          const rest = hasOffset ? { offset: next, lineage } : from;
          for await (const slice of this.#read(source, { from: rest, linearizable })) {
            ({ lineage } = slice);
            next = Math.min(slice.nextOffset, end);
            const bytes = next < slice.nextOffset ? before(end, slice.bytes) : slice.bytes;
            if (bytes.length > 0) yield { bytes, nextOffset: next, lineage, ...ofFork };
            hasOffset ||= bytes.length > 0;
            if (next >= end) break;
          }
        } catch (error) {
          // The source's object may end after the point at which the fork leaves it.
          if (error instanceof ApiError && Number(error.metadata.continue_at) > end) {
            throw archiveDamaged(error.message, end, error);
          }
          if (!isOutOfRange(error) || error.metadata.problem === 'went-back') throw error;
          // The source was trimmed meanwhile. Its later offsets are not those of the fork.
          throw offsetOutOfRange(next, { start: Math.min(Number(error.metadata.start), end), end: whole.end });
        }
      }
    }
    return hasOffset ? { offset: fork.offset } : from;
  }

  /** Counts among the fork's own records, or those of its sources. */
  #findLast(count: number, { start, end }: Bounds): ReturnType<typeof findLastRecords> {
    const read = (offset: number): AsyncIterable<Slice> =>
      this.#read(this.#log, { from: { offset }, scope: 'whole', linearizable: false });
    return findLastRecords(count, { firstOffset: start, endOffset: () => end, read });
  }

  /** The records before `end` that the sources still have, in order and without a gap. */
  async #inheritedBy({ source: id }: LogFork, end: number): Promise<readonly Inherited[]> {
    const source = await this.#with.logOf(id);
    if (source === undefined || source.state === 'purged') return [];
    const known = await this.#boundsOf(source, false);
    // A replica that is behind may not know that the source was trimmed.
    const { start } = known.end >= end ? known : await this.#boundsOf(source, true);
    const fork = source.stream?.fork;
    const hasEarlier = fork !== undefined && start === fork.offset;
    const earlier = hasEarlier ? await this.#inheritedBy(fork, Math.min(start, end)) : [];
    return start < end ? [...earlier, { source, start, end }] : earlier;
  }

  /** The records that a log stores itself. The first slice of a read names them. */
  async #boundsOf(log: CatalogLog, linearizable: boolean): Promise<Bounds & Pick<Slice, 'logEndOffset' | 'blockedBy'>> {
    // The first batch may be in a bucket. All nodes that know archives also send `trimmedOffset`.
    const from = log.settings.archive === undefined ? 'start' : 'end';
    try {
      for await (const slice of this.#read(log, { from, linearizable, maxBytes: 1 })) {
        const { bytes, nextOffset, endOffset, trimmedOffset = 0, logEndOffset, blockedBy } = slice;
        const first = bytes.length > 0 ? baseOffsetOf(bytes) : nextOffset;
        const start = from === 'end' ? trimmedOffset : first;
        // A replica that has just been created does not know where a fork begins.
        return {
          start: Math.max(start, startOf(log)),
          end: Math.max(endOffset, startOf(log)),
          logEndOffset,
          blockedBy,
        };
      }
    } catch (error) {
      // A trim has interrupted the read. A client would take the offsets of a source for its own.
      if (!isOutOfRange(error)) throw error;
    }
    throw new ApiError('UNAVAILABLE', `the read of log "${log.name}" has ended early: try again`);
  }

  async *#read({ id: logId, name: log }: CatalogLog, options: ReadOptions): AsyncIterable<Slice> {
    // Only its sources may be deleted.
    const hasForksOnly = logId !== this.#log.id;
    try {
      yield* this.#with.readOwn({ log, logId }, { ...this.#options, ...options, hasForksOnly, follow: false });
    } catch (error) {
      if (!(hasForksOnly && error instanceof ApiError && error.code === 'LOG_NOT_FOUND')) throw error;
      // A client would take the fork for deleted.
      const message = `the source of the fork "${this.#log.name}" was purged or renamed during the read: try again`;
      throw new ApiError('UNAVAILABLE', message, { cause: error });
    }
  }
}

/** @throws ApiError `OFFSET_OUT_OF_RANGE` */
function firstOffsetOf(from: Exclude<ReadFrom, 'end'>, bounds: Bounds): number {
  if (from === 'start' || !('offset' in from)) return bounds.start;
  if (from.offset < bounds.start) throw offsetOutOfRange(from.offset, bounds);
  return from.offset;
}

function isOutOfRange(error: unknown): error is ApiError {
  return error instanceof ApiError && error.code === 'OFFSET_OUT_OF_RANGE';
}

/** The batches without their records from `end` on. A fork may begin within a batch. */
function before(end: number, bytes: Buffer): Buffer {
  const kept: Buffer[] = [];
  for (const batch of batches(bytes, limits)) {
    const header = readHeader(batch);
    if (header.baseOffset >= end) break;
    if (nextOffsetOf(batch) <= end || isBlank(batch)) {
      kept.push(batchWithin(batch, header.baseOffset, end));
      continue;
    }
    const part = encodeBatch([...records(batch)].slice(0, end - header.baseOffset), limits);
    stampBatch(part, header);
    kept.push(part);
  }
  return Buffer.concat(kept);
}
