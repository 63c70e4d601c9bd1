import type { Buffer } from 'node:buffer';
import { BatchError } from './errors.js';
import {
  appendTimeOf,
  attributesOf,
  baseSequenceOf,
  batchTypes,
  blankAttribute,
  bodyCrcOf,
  codecs,
  computeBodyCrc,
  computeHeaderCrc,
  countOf,
  fieldAt,
  headerBytes,
  headerCrcOf,
  indexOf,
  isBlank,
  isCompressed,
  lengthOf,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  requireHeader,
  termOf,
  typeOf,
} from './header.js';
import { type BatchLimits, batchBytesMaxLargest, batchBytesMaxOf } from './limits.js';
import { lz4RatioMax } from './lz4.js';
import { baseTimeBytes, plainLengthBytes, recordBytesMin } from './walk.js';

/** The bits of `attributes` for the compression codec. */
const codecMask = 0x0f;

/** The body of a blank is a base time of 0. */
export const blankBytes: number = headerBytes + baseTimeBytes;
const blankBodyCrc = 0x6522df69;
/** A blank has at most as many offsets as the largest batch has records. */
export const blankCountMax: number = Math.floor((batchBytesMaxLargest - blankBytes) / recordBytesMin);

/**
 * Checks a header; the body need not be present. Checks that there are 64 bytes, headerCrc, that
 * the length is within the limit, that type and codec are known, that the count fits both, and that
 * a `number` can hold the 64-bit fields exactly.
 *
 * @param at start of the batch in `buffer`, in bytes
 * @returns the length of the whole batch in bytes
 * @throws BatchError `truncated`, `header-checksum`, `length`, `type`, `codec`, `flags`, `count` or
 *   `number`
 */
export function checkHeader(buffer: Buffer, at = 0, limits?: BatchLimits): number {
  checkHeaderCrc(buffer, at);
  return checkFields(buffer, at, batchBytesMaxOf(limits));
}

/** @throws BatchError `truncated` or `header-checksum` if there is no complete header at `at` */
export function checkHeaderCrc(buffer: Buffer, at: number): void {
  requireHeader(buffer, at);
  // This comes first: with a wrong checksum, no field has a meaning.
  const expected = computeHeaderCrc(buffer, at);
  const found = headerCrcOf(buffer, at);
  if (found !== expected) throw wrongHeaderCrc(at, expected, found);
}

/**
 * Checks a whole batch that comes from a disk, a peer or a server: `checkHeader`, the length, and
 * bodyCrc. It does not look into the body: `admitBatch` has done so once, and the checksum proves
 * that nothing has changed since.
 *
 * @param at start of the batch in `buffer`, in bytes; more bytes may follow it
 * @returns the length of the batch in bytes: the next one starts at `at` plus this
 * @throws BatchError what `checkHeader` throws, `truncated` or `body-checksum`
 */
export function checkBatch(buffer: Buffer, at = 0, limits?: BatchLimits): number {
  const length = checkHeader(buffer, at, limits);
  requireWhole(buffer, at, length);
  const expected = computeBodyCrc(buffer, at);
  const found = bodyCrcOf(buffer, at);
  if (found !== expected) throw wrongBodyCrc(at, expected, found);
  return length;
}

/** Whether a whole batch whose header was checked has the right bodyCrc. */
export function hasIntactBody(buffer: Buffer, at = 0): boolean {
  return computeBodyCrc(buffer, at) === bodyCrcOf(buffer, at);
}

/**
 * Checks the fields of a complete header whose checksum was checked before.
 *
 * @returns the length of the whole batch in bytes
 */
export function checkFields(buffer: Buffer, at: number, batchBytesMax: number): number {
  const length = lengthOf(buffer, at);
  if (length < headerBytes || length > batchBytesMax) throw wrongLength(at, length, batchBytesMax);
  const type = typeOf(buffer, at);
  if (isBlank(buffer, at) && type === batchTypes.data) checkBlank(buffer, at, length);
  else {
    checkAttributes(buffer, at, type === batchTypes.data);
    checkCount(buffer, at, type === batchTypes.data, length);
  }
  checkNumbers(buffer, at);
  return length;
}

/**
 * @throws BatchError `truncated` if the buffer ends before the batch of `length` bytes at `at` does
 */
export function requireWhole(buffer: Buffer, at: number, length: number): void {
  if (buffer.length - at < length) throw cutShort(at, length, buffer.length - at);
}

function checkAttributes(buffer: Buffer, at: number, isData: boolean): void {
  const attributes = attributesOf(buffer, at);
  const codecMax = isData ? codecs.lz4 : codecs.none;
  if (attributes > codecMax) throw unknownAttributes(at, attributes, codecMax);
}

function checkCount(buffer: Buffer, at: number, isData: boolean, length: number): void {
  const count = countOf(buffer, at);
  const min = isData ? 1 : 0;
  // Refuse a forged count here, so that the memory that a reader reserves by count is limited by
  // the bytes that are present.
  const stored = length - headerBytes - baseTimeBytes;
  const recordBytes = isCompressed(buffer, at) ? (stored - plainLengthBytes) * lz4RatioMax : stored;
  const max = isData ? Math.max(0, Math.floor(recordBytes / recordBytesMin)) : 0;
  if (count < min || count > max) throw wrongCount(at, isData, length, { count, min, max });
}

function checkBlank(buffer: Buffer, at: number, length: number): void {
  const hasProducer = producerIdOf(buffer, at) + producerEpochOf(buffer, at) + baseSequenceOf(buffer, at) > 0;
  if (length !== blankBytes || bodyCrcOf(buffer, at) !== blankBodyCrc || hasProducer) throw filledBlank(at);
  const count = countOf(buffer, at);
  if (count < 1 || count > blankCountMax) throw wrongBlankCount(at, count);
}

/** Refuses values that the accessors of the fields would have to round. */
function checkNumbers(buffer: Buffer, at: number): void {
  // The fast path for nearly all batches: no number is near 2^53, not even after adding a count.
  if (
    (topOf(buffer, at + fieldAt.index) |
      topOf(buffer, at + fieldAt.term) |
      topOf(buffer, at + fieldAt.baseOffset) |
      topOf(buffer, at + fieldAt.producerId) |
      topOf(buffer, at + fieldAt.appendTime)) ===
    0
  )
    return;
  indexOf(buffer, at);
  termOf(buffer, at);
  producerIdOf(buffer, at);
  appendTimeOf(buffer, at);
  const nextOffset = nextOffsetOf(buffer, at);
  if (nextOffset > Number.MAX_SAFE_INTEGER) throw endsTooFar(at, nextOffset);
}

/** The two highest bytes of a 64-bit field, in no particular order: 0 for values below 2^48. */
function topOf(buffer: Buffer, at: number): number {
  return buffer[at + 6]! | buffer[at + 7]!;
}

/*
 * Errors are created in functions of their own. This keeps the checks small enough to be inlined,
 * and calls dominate the cost of small batches.
 */

function wrongHeaderCrc(at: number, expected: number, found: number): BatchError {
  return new BatchError(
    'header-checksum',
    `header checksum of the batch at byte ${at} is ${hex(found)}, its bytes give ${hex(expected)}: they are damaged, or are not a batch; take it from another replica or have it sent again`,
    { at, expected, found },
  );
}

function wrongBodyCrc(at: number, expected: number, found: number): BatchError {
  return new BatchError(
    'body-checksum',
    `body checksum of the batch at byte ${at} is ${hex(found)}, its bytes give ${hex(expected)}: they are damaged; take it from another replica or have it sent again`,
    { at, expected, found },
  );
}

function wrongLength(at: number, found: number, batchBytesMax: number): BatchError {
  const isShort = found < headerBytes;
  return new BatchError(
    'length',
    `batch length at byte ${at + fieldAt.length} is ${found}, expected ${headerBytes} to ${batchBytesMax} bytes: ${
      isShort ? 'no version of this program wrote it' : 'send smaller batches, or raise batchBytesMax'
    }`,
    { at: at + fieldAt.length, expected: isShort ? headerBytes : batchBytesMax, found },
  );
}

function cutShort(at: number, expected: number, found: number): BatchError {
  return new BatchError(
    'truncated',
    `the batch at byte ${at} is ${expected} bytes long, found ${found}: wait for the rest, or treat it as a torn write`,
    { at, expected, found },
  );
}

function unknownAttributes(at: number, attributes: number, codecMax: number): BatchError {
  const codec = attributes & codecMask;
  const values = { at: at + fieldAt.attributes, expected: 0 };
  if (codec > codecMax) {
    return new BatchError(
      'codec',
      `compression codec ${codec} of the batch at byte ${at} is unknown to this version, which knows 0 (none), and 1 (LZ4) for records: upgrade, or send without compression`,
      { ...values, found: codec },
    );
  }
  return new BatchError(
    'flags',
    `flags ${hex(attributes)} of the batch at byte ${at} are unknown to this version, which knows only ${hex(blankAttribute)} for a blank: upgrade`,
    { ...values, found: attributes },
  );
}

function wrongCount(
  at: number,
  isData: boolean,
  length: number,
  { count, min, max }: { readonly count: number; readonly min: number; readonly max: number },
): BatchError {
  return new BatchError(
    'count',
    isData
      ? `the data batch at byte ${at} says ${count} records, expected ${min} or more, of which its ${length} bytes hold at most ${max}: no version of this program wrote it`
      : `the control batch at byte ${at} says ${count} records, expected none: no version of this program wrote it`,
    { at: at + fieldAt.count, expected: count < min ? min : max, found: count },
  );
}

function filledBlank(at: number): BatchError {
  return new BatchError(
    'flags',
    `the batch at byte ${at} is marked as a blank, but has a producer or content: no version of this program wrote it`,
    { at: at + fieldAt.attributes, expected: 0, found: blankAttribute },
  );
}

function wrongBlankCount(at: number, found: number): BatchError {
  return new BatchError(
    'count',
    `the blank at byte ${at} says ${found} offsets, expected 1 to ${blankCountMax}: no version of this program wrote it`,
    { at: at + fieldAt.count, expected: found < 1 ? 1 : blankCountMax, found },
  );
}

function endsTooFar(at: number, found: number): BatchError {
  return new BatchError(
    'number',
    `the batch at byte ${at} ends at an offset above 2^53 − 1: the log is full, or no version of this program wrote it`,
    { at: at + fieldAt.baseOffset, expected: Number.MAX_SAFE_INTEGER, found },
  );
}

function hex(value: number): string {
  return `0x${value.toString(16).padStart(8, '0')}`;
}
