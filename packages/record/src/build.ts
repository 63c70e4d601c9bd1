import { Buffer } from 'node:buffer';
import { BatchError } from './errors.js';
import { finishBatch, type ProducerFields, requireProducerFields } from './finish.js';
import { batchTypes, type ControlBatchType, headerBytes } from './header.js';
import { requireInteger, writeInt64 } from './integers.js';
import { type BatchLimits, batchBytesMaxOf } from './limits.js';
import { type RecordInput, recordLength, timeDelta, writeRecord } from './record.js';
import { varintBytes } from './varint.js';
import { baseTimeBytes } from './walk.js';

export interface EncodeOptions extends ProducerFields, BatchLimits {
  /**
   * Base of the records' times, in ms since the epoch: an integer within ±(2^53 − 1). Default: the
   * time of the first record, or 0 if it has none.
   */
  readonly baseTime?: number | undefined;
}

/**
 * Encodes records into one unstamped data batch. The result shares no bytes with the records.
 *
 * @throws BatchError `count` for no records; `too-large` when they do not fit into `batchBytesMax`;
 *   `number` for a number out of range, and when a record is more than 2^53 − 1 ms from the base
 *   time; `record` for a header key that is not valid Unicode
 */
export function encodeBatch(records: readonly RecordInput[], options: EncodeOptions = {}): Buffer {
  const first = records[0];
  if (first === undefined) throw noRecords();
  const batchBytesMax = batchBytesMaxOf(options);
  const baseTime = options.baseTime ?? first.time ?? 0;
  requireInteger('base time', baseTime, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
  requireProducerFields(options);

  const bytes = batchLength(records, baseTime);
  requireFit(bytes, batchBytesMax);

  const batch = Buffer.allocUnsafe(bytes);
  writeInt64(batch, headerBytes, baseTime);
  writeRecords(batch, headerBytes + baseTimeBytes, records, baseTime);
  finishBatch(batch, batchTypes.data, records.length, options);
  return batch;
}

/**
 * Size of a batch with these records, in bytes.
 *
 * @throws BatchError `number` or `record` if they cannot be encoded with this base time
 */
export function batchLength(records: readonly RecordInput[], baseTime: number): number {
  let bytes = headerBytes + baseTimeBytes;
  for (const record of records) {
    const length = recordLength(record, requireDelta(record, baseTime));
    bytes += varintBytes(length) + length;
  }
  return bytes;
}

/** Writes records that {@link batchLength} has accepted, beginning at the position `start`. */
export function writeRecords(batch: Buffer, start: number, records: readonly RecordInput[], baseTime: number): void {
  let at = start;
  for (const record of records) {
    const delta = requireDelta(record, baseTime);
    at = writeRecord(batch, at, record, delta, recordLength(record, delta));
  }
}

/**
 * Encodes a batch without records, unstamped.
 *
 * @param body copied; its meaning depends on the type
 * @throws BatchError `too-large` when it does not fit into `batchBytesMax`; `record` if the body is
 *   not a byte array
 */
export function encodeControlBatch(type: ControlBatchType, body: Uint8Array, limits?: BatchLimits): Buffer {
  if (!(body instanceof Uint8Array)) {
    throw new BatchError('record', `a control batch's body must be a Uint8Array, got a value of type ${typeof body}`);
  }
  const bytes = headerBytes + body.length;
  requireFit(bytes, batchBytesMaxOf(limits));
  const batch = Buffer.allocUnsafe(bytes);
  batch.set(body, headerBytes);
  finishBatch(batch, type, 0, {});
  return batch;
}

/** An empty data batch has no use, but would take an index. */
export function noRecords(): BatchError {
  return new BatchError('count', 'a data batch has at least one record, found none: add one first', {
    expected: 1,
    found: 0,
  });
}

/** @throws BatchError `too-large` */
export function requireFit(bytes: number, batchBytesMax: number): void {
  if (bytes <= batchBytesMax) return;
  throw new BatchError(
    'too-large',
    `the batch would be ${bytes} bytes, expected at most ${batchBytesMax}: send fewer or smaller records, or raise batchBytesMax`,
    { expected: batchBytesMax, found: bytes },
  );
}

function requireDelta(record: RecordInput, baseTime: number): number {
  const delta = timeDelta(record, baseTime);
  if (delta !== undefined) return delta;
  throw new BatchError(
    'number',
    `a record's time, ${record.time} ms, is more than 2^53 − 1 ms from the base time, ${baseTime} ms: put it into another batch`,
    { expected: Number.MAX_SAFE_INTEGER, found: record.time },
  );
}
