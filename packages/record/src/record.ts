import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { BatchError } from './errors.js';
import { requireInteger } from './integers.js';
import { varintBytes, writeVarint } from './varint.js';
import { none } from './walk.js';

/** A name and a value in addition to a record's value. Keys may repeat; their order is kept. */
export interface RecordHeader {
  /**
   * Valid Unicode, possibly empty. A string with half a surrogate pair is refused, since UTF-8
   * would silently replace it.
   */
  readonly key: string;
  /** An empty value differs from no value, and both are preserved. */
  readonly value?: Uint8Array | undefined;
}

/**
 * A record to encode. Encoding copies its bytes, so the caller may change them once the call
 * returns.
 */
export interface RecordInput {
  readonly value: Uint8Array;
  /** An empty key differs from no key, and both are preserved. */
  readonly key?: Uint8Array | undefined;
  /** Any number that fits into the batch. */
  readonly headers?: readonly RecordHeader[] | undefined;
  /** In ms since the epoch, an integer within ±(2^53 − 1). Default: the batch's base time. */
  readonly time?: number | undefined;
}

/** An empty value with this header stands for null, which the format cannot encode. */
export const nullHeader = 'commitlog-null';

/** Up to this length, in bytes, a loop is faster than a call that copies. */
const loopBytesMax = 16;

const loneSurrogate = /\p{Surrogate}/u;

/**
 * The difference between a record's time and its batch's base time, in ms.
 *
 * @returns undefined if it is above 2^53 − 1: the record needs another batch
 * @throws BatchError `number` when the time itself is no integer within ±(2^53 − 1)
 */
export function timeDelta(record: RecordInput, baseTime: number): number | undefined {
  const { time } = record;
  if (time === undefined) return 0;
  requireInteger('record time', time, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
  const delta = time - baseTime;
  return Number.isSafeInteger(delta) ? delta : undefined;
}

/**
 * Length of an encoded record without its length field, in bytes.
 *
 * @throws BatchError `record` for a header key that is not valid Unicode, and for a key or value
 *   that is not a byte array
 */
export function recordLength(record: RecordInput, delta: number): number {
  const { key, value, headers } = record;
  return (
    varintBytes(delta) +
    (key === undefined ? 1 : bytesLength('key', key)) +
    bytesLength('value', value) +
    (headers === undefined ? 1 : headersLength(headers))
  );
}

/**
 * Writes a record at `at`. `length` is its `recordLength`.
 *
 * @returns the position after it
 */
export function writeRecord(batch: Buffer, at: number, record: RecordInput, delta: number, length: number): number {
  const { key, value, headers } = record;
  let position = writeVarint(batch, at, length);
  position = writeVarint(batch, position, delta);
  position = writeBytes(batch, position, key);
  position = writeBytes(batch, position, value);
  if (headers === undefined) return writeVarint(batch, position, 0);
  position = writeVarint(batch, position, headers.length);
  for (const header of headers) {
    const keyLength = Buffer.byteLength(header.key);
    position = writeVarint(batch, position, keyLength);
    batch.write(header.key, position);
    position = writeBytes(batch, position + keyLength, header.value);
  }
  return position;
}

function headersLength(headers: readonly RecordHeader[]): number {
  // Other collections have no `length`, and would be written with a wrong count.
  if (!Array.isArray(headers)) {
    throw new BatchError('record', `headers must be an array of { key, value }, got ${inspect(headers, { depth: 0 })}`);
  }
  let length = varintBytes(headers.length);
  for (const { key, value } of headers) {
    if (typeof key !== 'string') {
      throw new BatchError('record', `a header key must be a string, got ${inspect(key, { depth: 0 })}`);
    }
    if (loneSurrogate.test(key)) {
      throw new BatchError(
        'record',
        `the header key ${JSON.stringify(key)} has half a surrogate pair, expected Unicode text: UTF-8 cannot encode it`,
      );
    }
    const keyLength = Buffer.byteLength(key);
    length += varintBytes(keyLength) + keyLength;
    length += value === undefined ? 1 : bytesLength('header value', value);
  }
  return length;
}

/** Size of a length field and its bytes. */
function bytesLength(part: string, bytes: Uint8Array): number {
  // Programs without types may pass a string, which would be copied as zeros. Elements of other
  // typed arrays would lose their upper bytes.
  if (!(bytes instanceof Uint8Array)) {
    throw new BatchError(
      'record',
      `a record's ${part} must be a Uint8Array, got a value of type ${typeof bytes}: make one of text with Buffer.from(text)`,
    );
  }
  return varintBytes(bytes.length) + bytes.length;
}

/** Writes a length and its bytes, or {@link none} instead of the length. */
function writeBytes(batch: Buffer, at: number, bytes: Uint8Array | undefined): number {
  if (bytes === undefined) return writeVarint(batch, at, none);
  const start = writeVarint(batch, at, bytes.length);
  if (bytes.length > loopBytesMax) batch.set(bytes, start);
  else for (let i = 0; i < bytes.length; i += 1) batch[start + i] = bytes[i]!;
  return start + bytes.length;
}
