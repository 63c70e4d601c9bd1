import { Buffer, isUtf8 } from 'node:buffer';
import { BatchError } from './errors.js';
import { baseOffsetOf, countOf, headerBytes, isBlank, lengthOf } from './header.js';
import { readInt64 } from './integers.js';
import { VarintReader } from './varint.js';

/** Size of the producer's base time, a 64-bit integer at the start of a data batch's body. */
export const baseTimeBytes = 8;

/** In a compressed batch, the length of the plain batch follows the base time. */
export const plainLengthBytes = 4;

/**
 * Size of an empty record without key or headers: length, time delta, key length, value length,
 * header count.
 */
export const recordBytesMin = 5;

/** Size of an empty header: key length, value length. */
const headerBytesMin = 2;

/** Stored instead of a length if there is no key or no header value. */
export const none = -1;

/**
 * Base time of a data batch, in ms since the epoch. The records' time deltas are relative to it.
 * The batch must exist: with fewer than 72 bytes this throws the RangeError of Node.js.
 *
 * @param at start of the batch in `buffer`, in bytes
 * @throws BatchError `number` outside of ±(2^53 − 1)
 */
export function baseTimeOf(buffer: Buffer, at = 0): number {
  return readInt64(buffer, at + headerBytes, 'base time');
}

/**
 * Iterates over the records of a data batch and provides the positions of their parts. Admission
 * and consumers both use it, so they accept the same bytes. Allocates nothing per record. A blank
 * has no records.
 *
 * The caller has checked the header and that the batch is complete. The body is not trusted: every
 * step advances by at least five bytes or throws.
 */
export class RecordWalk {
  /** Offset of the current record. After the last one, and in a blank, the batch's last offset. */
  offset: number;
  /** Time of the current record, in ms since the epoch. */
  time = 0;
  /** Start of its key. */
  keyAt = 0;
  /** Length of its key in bytes, {@link none} for no key. */
  keyLength: number = none;
  /** Start of its value. */
  valueAt = 0;
  /** Length of its value in bytes. */
  valueLength = 0;
  /** Position of its first header's key length. */
  headersAt = 0;
  headerCount = 0;

  private readonly varints: VarintReader;
  private readonly end: number;
  private readonly baseTime: number;
  private readonly count: number;
  private walked: number;
  private memory: ArrayBufferLike | undefined;
  private memoryAt = 0;

  /**
   * @param batch a data batch's bytes, from its start
   * @throws BatchError `number` for a base time outside of ±(2^53 − 1)
   */
  constructor(batch: Buffer) {
    this.end = lengthOf(batch);
    this.count = countOf(batch);
    this.walked = isBlank(batch) ? this.count : 0;
    this.baseTime = baseTimeOf(batch);
    this.offset = baseOffsetOf(batch) + this.walked - 1;
    this.varints = new VarintReader(batch, headerBytes + baseTimeBytes, this.end);
  }

  /** Position after the current record. */
  get recordEnd(): number {
    return this.varints.at;
  }

  /** A view of the current record's key or value, whose bounds `next` has checked. */
  viewOf(at: number, length: number): Buffer {
    if (this.memory === undefined) {
      this.memory = this.varints.bytes.buffer;
      this.memoryAt = this.varints.bytes.byteOffset;
    }
    // `subarray` would look up the memory for each view.
    return Buffer.from(this.memory, this.memoryAt + at, length);
  }

  /**
   * Advances to the next record.
   *
   * @returns false after the last one
   * @throws BatchError `count` if the number of records does not match the bytes; `record` or
   *   `number` if a record is invalid
   */
  next(): boolean {
    const varints = this.varints;
    varints.end = this.end;
    if (this.walked === this.count) {
      if (varints.at !== this.end) throw leftOver(varints.at, this.count, this.end);
      return false;
    }
    if (varints.at === this.end) throw tooFew(varints.at, this.count, this.walked);

    const length = varints.read();
    if (length < 0 || length > this.end - varints.at) throw outside('record', varints.at, length, this.end);
    const recordEnd = varints.at + length;
    varints.end = recordEnd;

    const time = this.baseTime + varints.read();
    if (!Number.isSafeInteger(time)) throw timeOutside(varints.at, time);
    this.time = time;

    const keyLength = varints.read();
    if (keyLength < none || keyLength > recordEnd - varints.at) throw outside('key', varints.at, keyLength, recordEnd);
    this.keyLength = keyLength;
    this.keyAt = varints.at;
    if (keyLength > 0) varints.at += keyLength;

    const valueLength = varints.read();
    if (valueLength < 0 || valueLength > recordEnd - varints.at) {
      throw outside('value', varints.at, valueLength, recordEnd);
    }
    this.valueLength = valueLength;
    this.valueAt = varints.at;
    varints.at += valueLength;

    const headerCount = varints.read();
    if (headerCount < 0 || headerCount > (recordEnd - varints.at) / headerBytesMin) {
      throw tooManyHeaders(varints.at, headerCount, recordEnd);
    }
    this.headerCount = headerCount;
    this.headersAt = varints.at;
    for (let i = 0; i < headerCount; i += 1) this.walkHeader(recordEnd);

    if (varints.at !== recordEnd) throw unused(varints.at, recordEnd);
    this.walked += 1;
    this.offset += 1;
    return true;
  }

  private walkHeader(recordEnd: number): void {
    const varints = this.varints;
    const keyLength = varints.read();
    if (keyLength < 0 || keyLength > recordEnd - varints.at) {
      throw outside('header key', varints.at, keyLength, recordEnd);
    }
    requireUtf8(varints.bytes, varints.at, varints.at + keyLength);
    varints.at += keyLength;

    const valueLength = varints.read();
    if (valueLength < none || valueLength > recordEnd - varints.at) {
      throw outside('header value', varints.at, valueLength, recordEnd);
    }
    if (valueLength > 0) varints.at += valueLength;
  }
}

/**
 * Searches for a non-ASCII byte first. Only if there is one, it creates a view and uses the check
 * of Node.js.
 */
export function requireUtf8(bytes: Buffer, start: number, end: number): void {
  for (let at = start; at < end; at += 1) {
    if (bytes[at]! < 0x80) continue;
    if (isUtf8(bytes.subarray(start, end))) return;
    throw new BatchError('record', `the header key at bytes ${start} to ${end} is not UTF-8: encode it as UTF-8`, {
      at: start,
    });
  }
}

function outside(part: string, at: number, found: number, end: number): BatchError {
  const expected = end - at;
  return new BatchError(
    'record',
    `the ${part} at byte ${at} has length ${found}, expected at most ${expected}, the rest of its record or batch: the body was not encoded as records`,
    { at, expected, found },
  );
}

function tooManyHeaders(at: number, found: number, end: number): BatchError {
  const expected = Math.floor((end - at) / headerBytesMin);
  return new BatchError(
    'record',
    `the record says ${found} headers at byte ${at}, expected 0 to ${expected}, as many as its bytes can hold: the body was not encoded as records`,
    { at, expected, found },
  );
}

function unused(at: number, end: number): BatchError {
  return new BatchError(
    'record',
    `the record's parts end at byte ${at}, the record at byte ${end}, expected the same: the body was not encoded as records`,
    { at, expected: end, found: at },
  );
}

function timeOutside(at: number, found: number): BatchError {
  return new BatchError(
    'number',
    `the record's time, before byte ${at}, is about ${found} ms, expected a time within ±(2^53 − 1) ms of 1970: use a smaller time`,
    { at, expected: Number.MAX_SAFE_INTEGER, found },
  );
}

function leftOver(at: number, count: number, end: number): BatchError {
  return new BatchError(
    'count',
    `the batch's ${count} records end at byte ${at}, its body at byte ${end}: expected nothing after them; correct the count`,
    { at, expected: end, found: at },
  );
}

function tooFew(at: number, expected: number, found: number): BatchError {
  return new BatchError(
    'count',
    `the batch says ${expected} records, its body ends at byte ${at} after ${found}: correct the count`,
    { at, expected, found },
  );
}
