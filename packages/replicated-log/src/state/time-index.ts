import type { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import { BatchError, countOf, isCompressed } from '@commitlog/record';
import { RecordWalk } from '@commitlog/record/format';
import { type TimeRange, TimeRanges } from './time-ranges.js';

/** The ranges of a {@link TimeIndex} as JSON, which has no infinite numbers. */
export type SavedTimes = readonly (Omit<TimeRange, 'highestTime'> & { readonly highestTime: number | null })[];

/** A log of 100 GB has ranges of 128 MiB. */
const limits = { rangesMax: 1024, rangeBytesMin: 4 * 1024 * 1024 } as const;
/** Maximum size of a saved range. */
const savedBytesMax = 128;
const unknown = Number.POSITIVE_INFINITY;

/**
 * Notes the highest time of the applied records, range by range, so that a search by time need not
 * read the whole log. It lacks the records before a state stored by an earlier release.
 */
export class TimeIndex {
  #ranges: TimeRanges = new TimeRanges(limits);

  constructor(saved: SavedTimes = []) {
    for (const range of saved) this.#ranges.add({ ...range, highestTime: range.highestTime ?? unknown });
  }

  get ranges(): readonly TimeRange[] {
    return this.#ranges.all;
  }

  /** `undefined` if the times of the records around this offset are unknown. */
  rangeAt(offset: number): TimeRange | undefined {
    const range = this.#ranges.all.find(({ nextOffset }) => nextOffset > offset);
    return range !== undefined && range.firstOffset <= offset && range.highestTime !== unknown ? range : undefined;
  }

  /** @param after the position after this data batch */
  add(batch: Buffer, { nextOffset, appendTime }: LogPosition): void {
    const firstOffset = nextOffset - countOf(batch);
    if (firstOffset !== this.#ranges.nextOffset) this.#ranges = new TimeRanges(limits);
    this.#ranges.add({ firstOffset, nextOffset, bytes: batch.length, highestTime: highestTimeOf(batch, appendTime) });
  }

  /** The log begins at this offset. */
  dropBefore(offset: number): void {
    this.#ranges.dropBefore(offset);
  }

  /** A single range is quickly read again, so the state of a small log stays small. */
  get saved(): SavedTimes | undefined {
    const { all } = this.#ranges;
    return all.length > 1 ? all : undefined;
  }

  /** Upper bound for the size of `saved` as JSON. */
  get encodedBytesMax(): number {
    return savedBytesMax * (this.saved?.length ?? 0);
  }
}

/** Infinite for a batch that is compressed or invalid. */
export function highestTimeOf(batch: Buffer, appendTime: number): number {
  // Every member would pay for the decompression, and again at each start.
  if (isCompressed(batch)) return unknown;
  let highest = Number.MIN_SAFE_INTEGER;
  try {
    for (const walk = new RecordWalk(batch); walk.next();) {
      // A record without a time has 0, and may be found by the time of its append.
      highest = Math.max(highest, walk.time === 0 ? Math.max(0, appendTime) : walk.time);
    }
  } catch (error) {
    // The reader of such a batch reports it. It must not stop the log.
    if (error instanceof BatchError || error instanceof RangeError) return unknown;
    throw error;
  }
  return highest;
}
