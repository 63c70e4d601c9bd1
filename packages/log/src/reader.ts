import { inspect } from 'node:util';
import type { CachePolicy } from './cache-policy.js';
import { LogError } from './errors.js';
import { segmentHeaderBytes } from './format/segment-header.js';
import { Generation } from './generation.js';
import type { ScanPoint } from './scan.js';
import { isIntact, type Segment, type SegmentSlice, type Target } from './segment.js';
import type { SegmentSet } from './segment-set.js';

/**
 * Where to begin: at the log's start, at its end, or at a batch; see {@link Target}. A time after
 * the last append means the end: a following reader then gets the next batches, even if that is
 * before the requested time.
 */
export type ReadFrom = 'start' | 'end' | Target | Cursor;

/**
 * Where to continue reading: an index, which the next read finds without a search. It is refused
 * after a truncation or reset removed what was read before it, even if other batches took its
 * place. After the log was closed, or in a copy of the cursor, only the index counts.
 */
export interface Cursor {
  readonly index: number;
  /** Internal. */
  readonly place?: { readonly segmentId: number; readonly point: ScanPoint; readonly generation: Generation };
}

export interface ReadRequest {
  readonly from: ReadFrom;
  /**
   * Maximum number of bytes to return, at least 1. A single longer batch is returned whole.
   * Default: 1 MiB.
   */
  readonly maxBytes?: number;
  /**
   * Maximum number of batches to return, at least 1. It is meant for a reader that needs only a few
   * records, so `slices` does not read ahead then. Default: no limit.
   */
  readonly maxBatches?: number;
  /** Last index to return, such as the commit index. Default: the last durable one. */
  readonly throughIndex?: number;
  /**
   * If true, this read does not count when the log decides whether to bypass the page cache. Use it
   * for a search for damage. Default: false.
   */
  readonly isBackground?: boolean;
}

/** Consecutive batches as they were appended. */
export interface Slice {
  /** Whole, verified batches, owned by the caller. Empty at the end of the log. */
  readonly bytes: Buffer;
  /** Where to continue. */
  readonly next: Cursor;
}

/** A position between batches, and its segment. */
interface Place {
  readonly segment: Segment;
  readonly point: ScanPoint;
}

/** A position, and the generation in which it was read. */
interface Found extends Place {
  readonly generation: Generation;
  readonly slice: SegmentSlice;
}

const maxBytesDefault = 1 << 20;

/** Finds and reads batches in the segments. */
export class Reader {
  readonly #segments: SegmentSet;
  readonly #cachePolicy: CachePolicy;

  constructor(segments: SegmentSet, cachePolicy: CachePolicy) {
    this.#segments = segments;
    this.#cachePolicy = cachePolicy;
  }

  /**
   * Reads whole batches from a point on.
   *
   * @throws LogError `out-of-range` for a point outside the log, `damaged` if the first batch
   * cannot be read
   */
  async read(request: ReadRequest): Promise<Slice> {
    return sliceOf(await this.#read(request, (from, ...limits) => from.segment.read(from.point, ...limits)));
  }

  /**
   * Like `read`, but without checking the bodies, so that the next read can start before that is
   * done.
   *
   * @returns the batches, which may be used only if `isGood` returns true: they are unchanged and
   * still in the log
   */
  async readUnchecked(request: ReadRequest): Promise<{ readonly slice: Slice; readonly isGood: () => boolean }> {
    const found = await this.#read(request, (from, ...limits) => from.segment.readUnchecked(from.point, ...limits));
    const { slice, point, generation } = found;
    const isGood = (): boolean => generation.stands(slice.next.previous.index) && isIntact(slice, point);
    return { slice: sliceOf(found), isGood };
  }

  /** Reads single batches; see `Log.readEach`. */
  async readEach(indexes: readonly number[]): Promise<Buffer[]> {
    const batches: Buffer[] = [];
    while (batches.length < indexes.length) {
      const { segment, some } = this.#ascendingFrom(indexes, batches.length);
      const found = await segment.readEach(some).catch((error: unknown) => {
        // Otherwise the segment was trimmed, truncated or repaired during the read.
        if (this.#segments.all.includes(segment)) throw error;
      });
      this.#segments.searched(segment);
      for (const index of some) {
        const batch = found?.get(index);
        if (batch !== undefined) this.#cachePolicy.countRead(batch.length);
        batches.push(batch ?? (await this.#readOne(index)));
      }
    }
    return batches;
  }

  /** The indexes from a position on, as long as they ascend within one segment. */
  #ascendingFrom(indexes: readonly number[], at: number): { segment: Segment; some: number[] } {
    const some = [indexes[at]!];
    const { all, end } = this.#segments;
    requireRange('index', some[0]!, all[0]!.base.index + 1, end.index);
    const segment = this.#segmentOf({ index: some[0]! });
    for (let next = at + 1; next < indexes.length; next += 1) {
      const index = indexes[next]!;
      if (!Number.isInteger(index) || index <= some.at(-1)! || index > segment.end.index) break;
      some.push(index);
    }
    return { segment, some };
  }

  async #readOne(index: number): Promise<Buffer> {
    const { bytes } = await this.read({ from: { index }, maxBytes: 1, throughIndex: index });
    // The batch was truncated meanwhile.
    if (bytes.length === 0) requireRange('index', index, this.#segments.all[0]!.base.index + 1, index - 1);
    return bytes;
  }

  async #read(
    request: ReadRequest,
    readSlice: (from: Place, maxBytes: number, throughIndex: number) => Promise<SegmentSlice>,
  ): Promise<Found> {
    const { from, maxBytes = maxBytesDefault, isBackground = false } = request;
    const { maxBatches = Number.POSITIVE_INFINITY, throughIndex = Number.POSITIVE_INFINITY } = request;
    requireLimit('maxBytes', maxBytes);
    requireLimit('maxBatches', maxBatches);
    if (typeof throughIndex !== 'number' || Number.isNaN(throughIndex)) {
      throw new LogError('settings', `throughIndex: expected an index, got ${inspect(throughIndex)}`);
    }
    let target = this.#targetOf(from);
    for (;;) {
      const { generation } = this.#segments;
      requireStanding(from);
      const segment = this.#segmentOf(target);
      try {
        const point =
          placeIn(segment, target) ?? (await segment.locate(target).finally(() => this.#segments.searched(segment)));
        const place = { segment, point, generation };
        if (point.previous.index < this.#segments.start.index && 'time' in target) {
          // Trimmed batches are not found by time, even if they are still on disk.
          target = { index: this.#segments.start.index + 1 };
        } else if (point.position < segment.bytes) {
          const slice = await readSlice(place, maxBytes, Math.min(throughIndex, point.previous.index + maxBatches));
          if (!isBackground) this.#cachePolicy.countRead(slice.bytes.length);
          return { slice, ...place };
        } else if (segment === this.#segments.active) {
          return { slice: { bytes: Buffer.alloc(0), next: point }, ...place };
        } else {
          target = { index: segment.end.index + 1 };
        }
      } catch (error) {
        // The segment was trimmed, truncated or repaired during the read: try again.
        if (this.#segments.all.includes(segment)) throw error;
      }
    }
  }

  /**
   * Returns the point after a batch, with its position in the file.
   *
   * @param index from the one before the first batch on disk to the last durable one
   */
  async pointAfter(index: number): Promise<Place> {
    for (;;) {
      requireRange('index', index, this.#segments.all[0]!.base.index, this.#segments.end.index);
      const segment = this.#segments.firstWhere((end) => end.index >= index);
      try {
        return { segment, point: await segment.positionAt(index).finally(() => this.#segments.searched(segment)) };
      } catch (error) {
        if (this.#segments.all.includes(segment)) throw error;
      }
    }
  }

  /** Returns the size of the batches between two points; see {@link pointAfter} for the range. */
  async sizeOf(after: number, through: number): Promise<number> {
    for (;;) {
      const [from, to] = [await this.pointAfter(after), await this.pointAfter(through)];
      const { all } = this.#segments;
      const [first, last] = [all.indexOf(from.segment), all.indexOf(to.segment)];
      // A segment was replaced meanwhile.
      if (first < 0 || last < 0) continue;
      const between = all.slice(first, last).reduce((sum, { bytes }) => sum + bytes - segmentHeaderBytes, 0);
      return after < through ? between + to.point.position - from.point.position : 0;
    }
  }

  /**
   * Returns the term of a batch; see {@link pointAfter} for the range. Reads the disk only if the
   * segment holds several terms.
   */
  async termAt(index: number): Promise<number> {
    requireRange('index', index, this.#segments.all[0]!.base.index, this.#segments.end.index);
    const { base, end } = this.#segments.firstWhere((last) => last.index >= index);
    if (index === base.index) return base.term;
    return base.term === end.term || index === end.index
      ? end.term
      : (await this.pointAfter(index)).point.previous.term;
  }

  #targetOf(from: ReadFrom): Target | Cursor {
    const { start, end } = this.#segments;
    if (from === 'start') return { index: start.index + 1 };
    if (from === 'end') return { index: end.index + 1 };
    // All remaining batches are at least that late, so the trimmed ones need not be readable.
    if (typeof from === 'object' && from !== null && 'time' in from && isUpTo(from.time, start.appendTime))
      return { index: start.index + 1 };
    if (typeof from === 'object' && from !== null && ('index' in from || 'offset' in from || 'time' in from))
      return from;
    const expected = `'start', 'end', a cursor, { index }, { offset } or { time }`;
    throw new LogError('settings', `from: expected ${expected}, got ${inspect(from)}`);
  }

  /** The segment to search: the first that ends after the target, or the active one. */
  #segmentOf(target: Target): Segment {
    const { start, end, all } = this.#segments;
    if ('index' in target) {
      requireRange('index', target.index, all[0]!.base.index + 1, end.index + 1);
      return this.#segments.firstWhere((last) => last.index >= target.index);
    }
    if ('offset' in target) {
      requireRange('offset', target.offset, start.nextOffset, end.nextOffset);
      return this.#segments.firstWhere((last) => last.nextOffset > target.offset);
    }
    if (!Number.isFinite(target.time))
      throw new LogError('out-of-range', `time: expected milliseconds since 1970, got ${target.time}`);
    return this.#segments.firstWhere((last) => last.appendTime >= target.time);
  }
}

function requireLimit(name: string, limit: number): void {
  if (typeof limit === 'number' && limit >= 1) return;
  throw new LogError('settings', `${name}: expected a number from 1 up, got ${inspect(limit)}`);
}

function isUpTo(time: number, last: number): boolean {
  return Number.isFinite(time) && time <= last;
}

function placeIn(segment: Segment, target: Target | Cursor): ScanPoint | undefined {
  const place = 'place' in target ? target.place : undefined;
  // Segment ids are never reused, and a truncated segment ends before the removed part. So a
  // position inside the segment is still valid if everything before it is unchanged.
  return place?.segmentId === segment.id && place.point.position <= segment.bytes ? place.point : undefined;
}

/** @throws LogError `out-of-range` for a cursor whose reader has read batches that were removed */
function requireStanding(from: ReadFrom): void {
  const generation = typeof from === 'object' && 'place' in from ? from.place?.generation : undefined;
  // A copied cursor has no generation.
  if (!(generation instanceof Generation)) return;
  const { index } = from as Cursor;
  if (generation.stands(index - 1)) return;
  const message = `the log was truncated or reset, and the batches that were read before index ${index} have changed: start again from a position that you know`;
  throw new LogError('out-of-range', message, { requested: index });
}

function sliceOf({ segment, slice: { bytes, next }, generation }: Found): Slice {
  return { bytes, next: { index: next.previous.index + 1, place: { segmentId: segment.id, point: next, generation } } };
}

function requireRange(what: string, requested: number, first: number, last: number): void {
  if (Number.isSafeInteger(requested) && requested >= first && requested <= last) return;
  throw new LogError('out-of-range', `${what}: the log has ${first} to ${last}, asked for ${requested}`, {
    requested,
    first,
    last,
  });
}
