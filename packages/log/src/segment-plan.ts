import type { Clock } from '@commitlog/runtime';
import { segmentHeaderBytes } from './format/segment-header.js';
import type { LogPosition } from './position.js';

/** When a segment is sealed. */
export interface SegmentLimits {
  /** A segment is sealed before it would exceed this size. */
  readonly segmentBytes: number;
  /** Maximum age of its first batch in ms; `undefined` for no limit. */
  readonly segmentMs: number | undefined;
  /** A segment with this number of batches is sealed, if that is cheap enough. */
  readonly segmentBatches?: number | undefined;
}

/**
 * A segment with this number of records is sealed, because its index has 32 bits for each offset.
 * Only compressed batches have more records than bytes.
 */
const recordsMax = 2 ** 31;

/** A segment that is sealed early is at least this many times as large as the cost of sealing. */
const sealCostFactor = 32;

interface PlannedSegment {
  readonly bytes: number;
  readonly firstTime: number | undefined;
  readonly base: Pick<LogPosition, 'index' | 'nextOffset'>;
  readonly end: Pick<LogPosition, 'index' | 'nextOffset'>;
}

/** The active segment as it will be after all waiting batches are written. */
export class SegmentPlan {
  #bytes: number;
  /** Append time of its first batch. */
  #firstTime: number | undefined;
  #baseOffset: number;
  #nextOffset: number;
  #batches: number;

  constructor({ bytes, firstTime, base, end }: PlannedSegment) {
    this.#baseOffset = base.nextOffset;
    this.#nextOffset = end.nextOffset;
    this.#batches = end.index - base.index;
    this.#bytes = bytes;
    this.#firstTime = firstTime;
  }

  /**
   * Whether the segment must be sealed before a batch of this size. An empty segment takes any
   * batch.
   *
   * @param appendTime of the batch. The age of the segment counts only up to that time. Otherwise a
   * copy of an old log would get one segment for each batch
   */
  isDue(bytes: number, appendTime: number, { segmentBytes, segmentMs }: SegmentLimits, clock: Clock): boolean {
    if (this.#firstTime === undefined) return false;
    const isFull = this.#bytes + bytes > segmentBytes || this.#nextOffset - this.#baseOffset >= recordsMax;
    return isFull || (segmentMs !== undefined && Math.min(clock.wallMs(), appendTime) - this.#firstTime >= segmentMs);
  }

  /**
   * Whether the segment should be sealed, because a start would have to read too many batches.
   *
   * @param sealBytes the cost of sealing: the size of the manifest and the checkpoint. If these are
   * large, segments grow with them
   */
  hasManyBatches(sealBytes: number, { segmentBatches }: SegmentLimits): boolean {
    return segmentBatches !== undefined && this.#batches >= segmentBatches && this.#bytes >= sealCostFactor * sealBytes;
  }

  /** @param end the point after the batch */
  take(bytes: number, { nextOffset, appendTime }: Pick<LogPosition, 'nextOffset' | 'appendTime'>): void {
    this.#nextOffset = nextOffset;
    this.#batches += 1;
    this.#bytes += bytes;
    this.#firstTime ??= appendTime;
  }

  roll(): void {
    this.#batches = 0;
    this.#bytes = segmentHeaderBytes;
    this.#firstTime = undefined;
    this.#baseOffset = this.#nextOffset;
  }

  copy(): SegmentPlan {
    const base = { index: 0, nextOffset: this.#baseOffset };
    const end = { index: this.#batches, nextOffset: this.#nextOffset };
    return new SegmentPlan({ bytes: this.#bytes, firstTime: this.#firstTime, base, end });
  }
}
