import { Buffer } from 'node:buffer';
import { encodeBlank } from './blank.js';
import { encodeBatch } from './build.js';
import { compressBatch, plainOf } from './compression.js';
import { finishBatch } from './finish.js';
import { sourceHeader } from './group-headers.js';
import {
  baseOffsetOf,
  batchTypes,
  countOf,
  headerBytes,
  isBlank,
  isCompressed,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  typeOf,
} from './header.js';
import { RecordView } from './read.js';
import { nullHeader } from './record.js';
import { hasRequest } from './request.js';
import { stampedLike } from './stamp.js';
import { baseTimeBytes, RecordWalk } from './walk.js';

/* The records of a log that is compacted by key. */

/** The state of a compacted log on the member that has answered a read. */
export interface CompactionView {
  /** Grows with each compaction; 0 before the first one. */
  readonly generation: number;
  /** Records before this offset were trimmed. */
  readonly firstOffset: number;
  /**
   * Offsets before this one may have gaps. A reader knows every key only when it has read to here,
   * because a record may have been removed for a later one.
   */
  readonly historyEnd: number;
  /** One above the highest offset of a tombstone that was removed for its age. */
  readonly purgedOffset: number;
}

/** The state of a log before its first compaction or trim. */
export const neverCompacted: CompactionView = { generation: 0, firstOffset: 0, historyEnd: 0, purgedOffset: 0 };

/** The start of a record in a batch, in bytes, and its offset. */
export interface RecordPlace {
  readonly at: number;
  readonly offset: number;
}

/** How long a compacted log keeps a tombstone at least, unless its settings have another time. */
export const tombstoneMsDefault = 86_400_000;

const recordsAt = headerBytes + baseTimeBytes;
/** The varint for the key length of a record without a key. */
const noKey = 1;

/** Whether a record deletes its key: it has an empty value and the header {@link nullHeader}. */
export function isTombstone(record: Pick<RecordView, 'value' | 'headers'>): boolean {
  return record.value.length === 0 && record.headers.some(({ key }) => key === nullHeader);
}

/**
 * The header of a tombstone that only removes a key's copy from one partition. Any other tombstone
 * also replaces the older values in other partitions, as a value does.
 */
export const localNullHeader: { readonly key: string; readonly value: Buffer } = {
  key: nullHeader,
  value: Buffer.from('local'),
};

/** Whether a record is a tombstone with {@link localNullHeader}. */
export function isLocalTombstone({ value, headers }: Pick<RecordView, 'value' | 'headers'>): boolean {
  return (
    value.length === 0 && headers.some((each) => each.key === nullHeader && each.value?.equals(localNullHeader.value))
  );
}

/**
 * Whether a reader may have a value whose tombstone it will never get. It must then read the log
 * again from the start.
 *
 * @param before of the previous response
 * @param offset the reader's next offset before this response
 */
export function mayHaveMissedDeletion(
  before: CompactionView | undefined,
  now: CompactionView,
  offset: number,
): boolean {
  return before !== undefined && now.purgedOffset > before.purgedOffset && now.purgedOffset > offset;
}

/**
 * Whether a checked batch is a stub: all that remains of a replaced record whose source header a
 * consumer group still needs. Its only record has that header, no key and an empty value.
 *
 * @param at start of the batch in `buffer`, in bytes
 */
export function isStub(buffer: Buffer, at = 0): boolean {
  if (countOf(buffer, at) !== 1 || typeOf(buffer, at) !== batchTypes.data || isCompressed(buffer, at)) return false;
  if (isBlank(buffer, at)) return false;
  // Most batches end here, without an allocation. The key follows the length and the time delta.
  if (buffer[afterVarint(buffer, afterVarint(buffer, at + recordsAt))] !== noKey) return false;
  // An empty result of `transform`, from before the log became compacted.
  if (producerIdOf(buffer, at) !== 0) return false;
  const batch = buffer.subarray(at);
  const walk = new RecordWalk(batch);
  walk.next();
  const { value, headers } = new RecordView(batch, walk);
  return value.length === 0 && headers.length === 1 && headers[0]!.key === sourceHeader;
}

/**
 * Encodes the stub of a record, stamped like its batch.
 *
 * @returns `undefined` if the record has no source header
 */
export function stubOf(batch: Buffer, { offset, time, headers }: RecordView): Buffer | undefined {
  const source = headers.findLast(({ key }) => key === sourceHeader);
  if (source === undefined) return undefined;
  const record = { value: Buffer.alloc(0), headers: [source], time };
  return stampedLike(batch, encodeBatch([record], { batchBytesMax: batch.length }), offset);
}

/**
 * Copies consecutive records into a batch of their own, stamped like the original and without its
 * producer. It has the same base time, so the records keep their bytes.
 *
 * @param plain a stamped data batch without compression
 * @param end the place after the last record
 */
export function stretchOf(plain: Buffer, first: RecordPlace, end: RecordPlace): Buffer {
  const stretch = Buffer.allocUnsafe(recordsAt + end.at - first.at);
  plain.copy(stretch, headerBytes, headerBytes, recordsAt);
  plain.copy(stretch, recordsAt, first.at, end.at);
  // The mark of an HTTP request hides a header of the first record.
  const keepsRequest = first.offset === baseOffsetOf(plain) && hasRequest(plain);
  const producer = keepsRequest ? { producerEpoch: producerEpochOf(plain) } : {};
  finishBatch(stretch, batchTypes.data, end.offset - first.offset, producer);
  return stampedLike(plain, stretch, first.offset);
}

/**
 * The records of a stamped data batch from `firstOffset` to before `nextOffset`, as
 * {@link stretchOf} copies them, and compressed if the batch is. The range must have one of them.
 * Of a blank, it returns a blank with these offsets.
 *
 * @returns the batch itself if the range has all of its records
 */
export function batchWithin(batch: Buffer, firstOffset: number, nextOffset: number = nextOffsetOf(batch)): Buffer {
  if (firstOffset <= baseOffsetOf(batch) && nextOffset >= nextOffsetOf(batch)) return batch;
  if (isBlank(batch)) {
    const first = Math.max(firstOffset, baseOffsetOf(batch));
    return stampedLike(batch, encodeBlank(Math.min(nextOffset, nextOffsetOf(batch)) - first), first);
  }
  const plain = plainOf(batch);
  const walk = new RecordWalk(plain);
  const placeOf = (offset: number): RecordPlace => {
    while (walk.offset + 1 < Math.min(offset, nextOffsetOf(plain))) walk.next();
    return { at: walk.recordEnd, offset: walk.offset + 1 };
  };
  const stretch = stretchOf(plain, placeOf(firstOffset), placeOf(nextOffset));
  return isCompressed(batch) ? compressBatch(stretch) : stretch;
}

function afterVarint(buffer: Buffer, start: number): number {
  let at = start;
  while (buffer[at]! >= 0x80) at += 1;
  return at + 1;
}
