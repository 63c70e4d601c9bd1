import { Buffer } from 'node:buffer';
import {
  appendTimeOf,
  baseOffsetOf,
  batchTypes,
  type CompactionView,
  isStub,
  lengthOf,
  nextOffsetOf,
  typeOf,
} from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';

/** A slice of a log without control batches. */
export interface DataSlice {
  /** Whole, verified batches, owned by the caller. */
  readonly bytes: Buffer;
  /** Offset of the first requested record. The first batch may contain earlier records. */
  readonly firstOffset: number;
  /** Offset after the last record. */
  readonly nextOffset: number;
  /** The log was closed, and ends here. Only with `tellsClosing`. */
  readonly isClosed?: boolean;
  /** Only in a compacted log, whose offsets may have gaps: before and between its batches. */
  readonly compaction?: CompactionView;
  /** Only while an open transaction delays the read: it will not end before this offset. */
  readonly confirmedEnd?: number;
}

/** Batches to skip: those that end before an offset, or were appended before a time. */
export interface Unwanted {
  readonly beforeOffset: number;
  readonly beforeTime: number;
  /** Also the stubs of a compacted log. Default: false. */
  readonly skipsStubs?: boolean;
}

/** Returns the offset after the last record of a slice, which has at least one batch. */
export function endOffsetOf(bytes: Buffer): number {
  let last = 0;
  for (let at = 0; at < bytes.length; at += lengthOf(bytes, at)) last = at;
  return nextOffsetOf(bytes, last);
}

/** A slice without the records before an offset; `undefined` if it has no others. */
export function sliceFrom(offset: number, { bytes, firstOffset, nextOffset }: DataSlice): DataSlice | undefined {
  if (nextOffset <= offset) return undefined;
  let at = 0;
  while (nextOffsetOf(bytes, at) <= offset) at += lengthOf(bytes, at);
  const end = at + lengthOf(bytes, at);
  const rest = Buffer.concat([batchWithin(bytes.subarray(at, end), offset), bytes.subarray(end)]);
  return { bytes: rest, firstOffset: Math.max(firstOffset, baseOffsetOf(rest)), nextOffset };
}

/**
 * Splits a slice of a log at its control batches, and leaves them out. They are internal: they name
 * members and subjects, and contain no records.
 *
 * @param maxBytes also splits it where a slice of several batches would be longer
 */
export function* dataSlices(
  bytes: Buffer,
  { beforeOffset, beforeTime, skipsStubs = false }: Unwanted,
  maxBytes: number = Number.POSITIVE_INFINITY,
): Generator<DataSlice, void, undefined> {
  let from = 0;
  let at = 0;
  const slice = (end: number, last: number): DataSlice => {
    const firstOffset = Math.max(beforeOffset, baseOffsetOf(bytes, from));
    return { bytes: bytes.subarray(from, end), firstOffset, nextOffset: nextOffsetOf(bytes, last) };
  };
  let last = 0;
  while (at < bytes.length) {
    const next = at + lengthOf(bytes, at);
    const isWanted =
      typeOf(bytes, at) === batchTypes.data &&
      nextOffsetOf(bytes, at) > beforeOffset &&
      appendTimeOf(bytes, at) >= beforeTime &&
      !(skipsStubs && isStub(bytes, at));
    if (!isWanted || next - from > maxBytes) {
      if (from < at) yield slice(at, last);
      from = isWanted ? at : next;
    }
    last = at;
    at = next;
  }
  if (from < at) yield slice(at, last);
}
