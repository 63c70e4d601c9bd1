import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { checkBatch, checkFields, requireWhole } from './check.js';
import { plainOf } from './compression.js';
import { BatchError } from './errors.js';
import { appendTimeOf, batchTypes, headerBytes, nextOffsetOf, requireHeader, termOf, typeOf } from './header.js';
import { type BatchLimits, batchBytesMaxOf } from './limits.js';
import type { RecordHeader, RecordInput } from './record.js';
import { hasRequest, requestHeader } from './request.js';
import { VarintReader } from './varint.js';
import { none, RecordWalk } from './walk.js';

/** A header that was read. Its value is a view. */
export interface RecordHeaderView extends RecordHeader {
  readonly value: Buffer | undefined;
}

/**
 * A record, read in place: key, value and header values are views of the batch's bytes. They are
 * valid as long as these bytes do not change, and each one keeps the whole batch in memory. Copy
 * what you need for longer.
 */
export class RecordView implements RecordInput {
  readonly offset: number;
  /** The producer's time, in ms since the epoch. */
  readonly time: number;
  readonly key: Buffer | undefined;
  readonly value: Buffer;
  // Not enumerable: printing or copying a record would include the whole batch.
  readonly #batch: Buffer;
  readonly #headersAt: number;
  readonly #headerCount: number;

  /** @param walk positioned at the record */
  constructor(batch: Buffer, walk: RecordWalk) {
    this.offset = walk.offset;
    this.time = walk.time;
    this.key = walk.keyLength === none ? undefined : walk.viewOf(walk.keyAt, walk.keyLength);
    this.value = walk.viewOf(walk.valueAt, walk.valueLength);
    this.#batch = batch;
    this.#headersAt = walk.headersAt;
    this.#headerCount = walk.headerCount;
  }

  /** The term in which the log accepted the record. */
  get term(): number {
    return termOf(this.#batch);
  }

  /** When the log accepted the record, in ms since the epoch. */
  get appendTime(): number {
    return appendTimeOf(this.#batch);
  }

  /** If false, {@link headers} is empty. Decodes nothing. */
  get mayHaveHeaders(): boolean {
    return this.#headerCount > 0;
  }

  /**
   * Decoded each time it is read. The walk has checked that it can be decoded. Does not contain the
   * request of a batch.
   */
  get headers(): readonly RecordHeaderView[] {
    if (this.#headerCount === 0) return noHeaders;
    const headers = readHeaders(this.#batch, this.#headersAt, this.#headerCount);
    return headers[0]!.key === requestHeader && hasRequest(this.#batch) ? headers.slice(1) : headers;
  }
}

const noHeaders: readonly RecordHeaderView[] = Object.freeze([]);

function readHeaders(batch: Buffer, at: number, count: number): readonly RecordHeaderView[] {
  const headers: RecordHeaderView[] = [];
  const varints = new VarintReader(batch, at, batch.length);
  for (let i = 0; i < count; i += 1) {
    const keyLength = varints.read();
    const keyEnd = varints.at + keyLength;
    const key = batch.toString('utf8', varints.at, keyEnd);
    varints.at = keyEnd;
    const valueLength = varints.read();
    const valueEnd = varints.at + Math.max(0, valueLength);
    headers.push({ key, value: valueLength === none ? undefined : batch.subarray(varints.at, valueEnd) });
    varints.at = valueEnd;
  }
  return headers;
}

/**
 * The request of a data batch that was checked before, if it has one: see `encodeRequestBatch`.
 * Reads no other record than the first.
 */
export function requestOf(batch: Buffer): string | undefined {
  if (!hasRequest(batch)) return undefined;
  const plain = plainOf(batch);
  const walk = new RecordWalk(plain);
  if (!walk.next() || walk.headerCount === 0) return undefined;
  const [header] = readHeaders(plain, walk.headersAt, 1);
  return header!.key === requestHeader ? header!.value?.toString() : undefined;
}

/**
 * The records of a batch in order, without copying. A control batch or a blank has none. The
 * result can be iterated repeatedly. A compressed batch is decompressed into new memory, of at most
 * `batchBytesMaxLargest`.
 *
 * Use it for bytes that `checkBatch` has accepted: this function does not check checksums. It
 * checks the structure at every step, so unchecked bytes lead to a typed error at worst, never to a
 * crash, an endless loop or a large allocation.
 *
 * @param batch a batch's bytes, from its start; the views refer to them
 * @throws BatchError `record` if it is not a Buffer, `truncated`, `length`, `type`, `codec`,
 *   `flags`, `count` or `number`; while iterating, `count`, `record` or `number`, at the first
 *   record that cannot be read
 */
export function records(batch: Buffer): Iterable<RecordView> {
  if (!Buffer.isBuffer(batch)) throw notBuffer(batch);
  requireHeader(batch, 0);
  const length = checkFields(batch, 0, Number.POSITIVE_INFINITY);
  requireWhole(batch, 0, length);
  return typeOf(batch) === batchTypes.data ? new Records(plainOf(batch)) : [];
}

/**
 * Without this check, header keys would be wrong: `toString` of other typed arrays returns numbers.
 */
function notBuffer(found: unknown): BatchError {
  return new BatchError(
    'record',
    `a batch to read must be a Buffer, got ${inspect(found, { maxArrayLength: 0 })}: convert a Uint8Array with Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)`,
  );
}

/**
 * The records of several batches that were checked before, such as those that a log returns. Those
 * before `firstOffset` are skipped.
 *
 * @throws BatchError `number` if `firstOffset` is missing or NaN, which would skip all records
 */
export function* recordsFrom(bytes: Buffer, firstOffset: number): Generator<RecordView, void, undefined> {
  if (firstOffset === undefined || Number.isNaN(firstOffset)) {
    throw new BatchError('number', `firstOffset must be a number, got ${firstOffset}: pass 0 to read all records`);
  }
  for (const batch of batches(bytes, { isChecked: true, batchBytesMax: Math.max(bytes.length, headerBytes) })) {
    // So that it is not decompressed.
    if (nextOffsetOf(batch) <= firstOffset) continue;
    for (const record of records(batch)) if (record.offset >= firstOffset) yield record;
  }
}

class Records implements Iterable<RecordView> {
  private readonly batch: Buffer;

  constructor(batch: Buffer) {
    this.batch = batch;
  }

  *[Symbol.iterator](): Generator<RecordView, void, undefined> {
    const walk = new RecordWalk(this.batch);
    while (walk.next()) yield new RecordView(this.batch, walk);
  }
}

export interface BatchesOptions extends BatchLimits {
  /** The bytes were checked before: check only lengths. Default false. */
  readonly isChecked?: boolean | undefined;
}

/**
 * The batches in `bytes`, which follow each other without gaps, each as a view. The result can be
 * iterated repeatedly.
 *
 * @throws BatchError while iterating, what `checkBatch` throws, at the first batch that cannot be
 *   accepted: `truncated` if the bytes end inside a batch
 */
export function batches(bytes: Buffer, options: BatchesOptions = {}): Iterable<Buffer> {
  return { [Symbol.iterator]: () => walkBatches(bytes, options) };
}

function* walkBatches(bytes: Buffer, options: BatchesOptions): Generator<Buffer, void, undefined> {
  const batchBytesMax = batchBytesMaxOf(options);
  let at = 0;
  while (at < bytes.length) {
    const length = options.isChecked ? checkedLength(bytes, at, batchBytesMax) : checkBatch(bytes, at, options);
    yield bytes.subarray(at, at + length);
    at += length;
  }
}

/**
 * The loop ends only if the length is at least 64 and the bytes exist, so this is checked even if
 * the caller says that the batches were.
 */
function checkedLength(bytes: Buffer, at: number, batchBytesMax: number): number {
  requireHeader(bytes, at);
  const length = checkFields(bytes, at, batchBytesMax);
  requireWhole(bytes, at, length);
  return length;
}
