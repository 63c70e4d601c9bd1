import type { Buffer } from 'node:buffer';
import { crc32OfBody } from './body-crc.js';
import { BatchError } from './errors.js';
import { crc32OfWords } from './header-crc.js';
import { readInt64, readUint32, readUint64 } from './integers.js';

/** Length of a batch's header, in bytes. The body starts here. */
export const headerBytes = 64;

/**
 * Position of each field, in bytes from the start of the batch; all are little-endian. The leader
 * sets headerCrc, index, term, baseOffset and appendTime; the producer sets the others.
 */
export const fieldAt = {
  headerCrc: 0,
  length: 4,
  index: 8,
  term: 16,
  baseOffset: 24,
  count: 32,
  type: 36,
  attributes: 37,
  producerEpoch: 38,
  producerId: 40,
  baseSequence: 48,
  bodyCrc: 52,
  appendTime: 56,
} as const;

/**
 * Purpose of a batch. 0 is not a type, so zeroed disk space is never a valid batch. All types
 * except `data` are control batches.
 */
export const batchTypes = {
  /** Records of a producer. */
  data: 1,
  /**
   * Empty. The first batch of a new leader, which commits entries of earlier terms (Raft §5.4.2,
   * §8).
   */
  noop: 2,
  /** Members of the group. */
  configuration: 3,
  /** New logical start of the log. */
  trim: 4,
  /** Id and epoch of a producer, or the expiry of idle producers. */
  producer: 5,
  /** Other state that the users of the log agree on. */
  metadata: 6,
  /** The log accepts no more records. */
  closing: 7,
  /** A batch of another log, which shares the Raft group of this one. */
  carried: 8,
  /** Batches with the records that a compaction by key keeps, at their former offsets. */
  kept: 9,
  /** Ends a compaction by key: its kept batches replace the earlier records. */
  switch: 10,
  /** Begins, commits or aborts a transaction. */
  marker: 11,
} as const;

export type BatchType = (typeof batchTypes)[keyof typeof batchTypes];

/** How the records of a batch are compressed: bits 0–3 of `attributes`. */
export const codecs = { none: 0, lz4: 1 } as const;

/** The `attributes` of a blank. */
export const blankAttribute = 0x10;

/** Types of batches without records. */
export type ControlBatchType = Exclude<BatchType, typeof batchTypes.data>;

/** Fields of a header, without headerCrc. All are exact integers. */
export interface BatchHeader {
  /** Length of the whole batch, header included, in bytes. */
  readonly length: number;
  /** Position of the batch in Raft's log; 0 until a leader has stamped it. */
  readonly index: number;
  /** Term of the leader that stamped the batch. */
  readonly term: number;
  /** Offset of the first record. In a control batch, the offset of the next record. */
  readonly baseOffset: number;
  /** Number of records; 0 in control batches. In a blank, the number of its offsets. */
  readonly count: number;
  readonly type: BatchType;
  /** Bits 0–3: compression, 0 for none, 1 for LZ4. Bit 4: a blank. Bits 5–7: unused. */
  readonly attributes: number;
  readonly producerEpoch: number;
  /** 0 if the producer has no id. Then repeated batches are not detected. */
  readonly producerId: number;
  /** The producer's sequence of the first record, modulo 2^32. */
  readonly baseSequence: number;
  readonly bodyCrc: number;
  /** The leader's clock, in ms since the epoch. It never decreases within a log. */
  readonly appendTime: number;
}

/**
 * Returns a header's fields as an object, for code where speed does not matter. Does not check
 * checksums or limits: see `checkHeader`.
 *
 * @param at start of the batch in `buffer`, in bytes
 * @throws BatchError `truncated` if there are fewer than 64 bytes, `type` for an unknown type,
 *   `number` for a 64-bit field above 2^53 − 1
 */
export function readHeader(buffer: Buffer, at = 0): BatchHeader {
  requireHeader(buffer, at);
  return {
    length: lengthOf(buffer, at),
    index: indexOf(buffer, at),
    term: termOf(buffer, at),
    baseOffset: baseOffsetOf(buffer, at),
    count: countOf(buffer, at),
    type: typeOf(buffer, at),
    attributes: attributesOf(buffer, at),
    producerEpoch: producerEpochOf(buffer, at),
    producerId: producerIdOf(buffer, at),
    baseSequence: baseSequenceOf(buffer, at),
    bodyCrc: bodyCrcOf(buffer, at),
    appendTime: appendTimeOf(buffer, at),
  };
}

/** @throws BatchError `truncated` if there are fewer than 64 bytes at `at` */
export function requireHeader(buffer: Buffer, at: number): void {
  // Written so that it also catches NaN.
  if (!(at >= 0 && buffer.length - at >= headerBytes)) throw noHeader(at, Math.max(0, buffer.length - at));
}

function noHeader(at: number, found: number): BatchError {
  return new BatchError(
    'truncated',
    `a batch header is ${headerBytes} bytes, found ${found} at byte ${at}: wait for the rest, or treat the bytes as a torn write`,
    { at, expected: headerBytes, found },
  );
}

// The following functions return a single field, without creating an object. The caller must make
// sure that there are 64 bytes at `at`, as `checkHeader` does; otherwise they throw the RangeError
// of Node.js. For 64-bit fields above 2^53 − 1 they throw BatchError `number`, which cannot happen
// after `checkHeader`.

export function headerCrcOf(buffer: Buffer, at = 0): number {
  return readUint32(buffer, at + fieldAt.headerCrc);
}

export function lengthOf(buffer: Buffer, at = 0): number {
  return readUint32(buffer, at + fieldAt.length);
}

export function indexOf(buffer: Buffer, at = 0): number {
  return readUint64(buffer, at + fieldAt.index, 'index');
}

export function termOf(buffer: Buffer, at = 0): number {
  return readUint64(buffer, at + fieldAt.term, 'term');
}

export function baseOffsetOf(buffer: Buffer, at = 0): number {
  return readUint64(buffer, at + fieldAt.baseOffset, 'baseOffset');
}

/** The offset after the last record of the batch: the base offset of the next batch. */
export function nextOffsetOf(buffer: Buffer, at = 0): number {
  return baseOffsetOf(buffer, at) + countOf(buffer, at);
}

export function countOf(buffer: Buffer, at = 0): number {
  return readUint32(buffer, at + fieldAt.count);
}

/** @throws BatchError `type` for 0 and for types unknown to this version */
export function typeOf(buffer: Buffer, at = 0): BatchType {
  const type = buffer[at + fieldAt.type]!;
  if (isBatchType(type)) return type;
  throw new BatchError(
    'type',
    type === 0
      ? `batch type at byte ${at + fieldAt.type} is 0, which is never written: these bytes are not a batch`
      : `batch type ${type} at byte ${at + fieldAt.type} is unknown to this version, and a batch is never skipped: upgrade`,
    { at: at + fieldAt.type, found: type },
  );
}

export function attributesOf(buffer: Buffer, at = 0): number {
  return buffer[at + fieldAt.attributes]!;
}

/** Whether the records of the batch are compressed. */
export function isCompressed(buffer: Buffer, at = 0): boolean {
  return attributesOf(buffer, at) === codecs.lz4;
}

/** Whether the batch is a blank: a data batch that has the offsets of aborted records, but none. */
export function isBlank(buffer: Buffer, at = 0): boolean {
  return attributesOf(buffer, at) === blankAttribute;
}

/** Number of records. Unlike {@link countOf}, it is 0 for a blank. */
export function recordCountOf(buffer: Buffer, at = 0): number {
  return isBlank(buffer, at) ? 0 : countOf(buffer, at);
}

export function producerEpochOf(buffer: Buffer, at = 0): number {
  return buffer.readUInt16LE(at + fieldAt.producerEpoch);
}

export function producerIdOf(buffer: Buffer, at = 0): number {
  return readUint64(buffer, at + fieldAt.producerId, 'producerId');
}

export function baseSequenceOf(buffer: Buffer, at = 0): number {
  return readUint32(buffer, at + fieldAt.baseSequence);
}

export function bodyCrcOf(buffer: Buffer, at = 0): number {
  return readUint32(buffer, at + fieldAt.bodyCrc);
}

export function appendTimeOf(buffer: Buffer, at = 0): number {
  return readInt64(buffer, at + fieldAt.appendTime, 'appendTime');
}

/** Computes headerCrc: CRC-32 of the bytes 4–63. */
export function computeHeaderCrc(buffer: Buffer, at = 0): number {
  return crc32OfWords(buffer, at + fieldAt.length, at + headerBytes);
}

/** Computes bodyCrc: CRC-32 of the bytes from 64 to the end. The whole batch must be present. */
export function computeBodyCrc(buffer: Buffer, at = 0): number {
  return crc32OfBody(buffer.subarray(at + headerBytes, at + lengthOf(buffer, at)));
}

function isBatchType(type: number): type is BatchType {
  return type >= batchTypes.data && type <= batchTypes.marker;
}
