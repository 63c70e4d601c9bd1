import { Buffer } from 'node:buffer';
import {
  BatchError,
  batchBytesMaxDefault,
  batchTypes,
  compressBatch,
  headerBytes,
  type ProducerFields,
} from '@commitlog/record';
import {
  baseTimeBytes,
  finishBatch,
  none,
  nullHeader,
  requireUtf8,
  VarintReader,
  varintBytes,
  writeVarint,
} from '@commitlog/record/format';
import { codecs, decompress } from '../compression/decompress.js';
import { tooLarge } from '../compression/streams.js';
import { KafkaError } from '../errors.js';
import { readInt64 } from '../int64.js';
import { requireLimit } from '../limits.js';
import { crc32c } from './crc32c.js';
import { attribute, fieldAt, magic, move, skipBytes } from './layout.js';

/** Limits how many bytes the batches of one request decompress to, until it is renewed. */
export interface DecompressionQuota {
  readonly isUsedUp: boolean;
  spend(bytes: number): void;
  /** Call this once the earlier batches are stored, or count against another limit. */
  renew(): void;
}

export interface FromKafkaOptions {
  /** The largest batch without compression, in bytes. Default 1 MiB. */
  readonly batchBytesMax?: number | undefined;
  /** Compress the result with LZ4 if the producer used any compression. Default true. */
  readonly allowsLz4?: boolean | undefined;
  /**
   * Accept a batch of a transaction. The result has no such flag, so ask {@link isTransactional}.
   * Default false.
   */
  readonly allowsTransactional?: boolean | undefined;
  /** The `quota` of the request's context. */
  readonly quota?: DecompressionQuota | undefined;
}

const recordsAt = headerBytes + baseTimeBytes;
/** The encoded header of a null value: its key's length, its key, and no value. */
const nullMark = Buffer.from([2 * nullHeader.length, ...Buffer.from(nullHeader), 1]);
/** Decompressing a shorter batch takes about as long as this many bytes. */
const spentBytesMin = 4096;

/**
 * Converts the records of one partition of a Produce request into one unstamped batch, in new
 * memory. Producer id, epoch and sequence stay; without idempotence they are 0.
 *
 * @throws KafkaError with the code for the partition's answer
 */
export function fromKafkaBatch(kafka: Buffer | null, options: FromKafkaOptions = {}): Buffer {
  const { batchBytesMax = batchBytesMaxDefault, allowsLz4 = true, quota } = options;
  requireLimit('batchBytesMax', batchBytesMax);
  checkHeader(kafka);
  const producer = producerOf(kafka);
  checkKind(kafka, producer, options.allowsTransactional ?? false);
  const [count, baseTime] = [kafka.readInt32BE(fieldAt.count), readInt64(kafka, fieldAt.baseTime)];
  requireTime(baseTime);
  const codec = kafka.readInt16BE(fieldAt.attributes) & attribute.codec;
  const body = kafka.subarray(fieldAt.records);
  const plain = codec === codecs.none ? body : decompressWithin(quota, codec, body, batchBytesMax);
  const { bytes, nulls } = checkRecords(plain, count, baseTime);
  if (bytes > batchBytesMax) throw tooLarge(batchBytesMax);
  const batch = convertRecords(plain, count, nulls);
  batch.writeBigInt64LE(BigInt(baseTime), headerBytes);
  finishBatch(batch, batchTypes.data, count, producer);
  return codec !== codecs.none && allowsLz4 ? compressBatch(batch) : batch;
}

function checkHeader(kafka: Buffer | null): asserts kafka is Buffer {
  const format = kafka?.[fieldAt.magic] ?? magic;
  if (format !== magic) {
    throw new KafkaError(
      'UNSUPPORTED_FOR_MESSAGE_FORMAT',
      `expected the record format ${magic}, found ${format}: use a client for Kafka 0.11 or later`,
    );
  }
  if (kafka === null || kafka.length < fieldAt.records) throw invalid('a batch', `${kafka?.length ?? 0} bytes`);
  const length = fieldAt.leaderEpoch + kafka.readInt32BE(fieldAt.length);
  if (length !== kafka.length) throw invalid(`exactly one batch of ${length} bytes`, `${kafka.length} bytes`);
  const [expected, found] = [kafka.readUInt32BE(fieldAt.crc), crc32c(kafka.subarray(fieldAt.attributes))];
  if (found !== expected) {
    throw new KafkaError('CORRUPT_MESSAGE', `expected the checksum ${expected}, found ${found}: send the batch again`);
  }
  const [count, lastDelta] = [kafka.readInt32BE(fieldAt.count), kafka.readInt32BE(fieldAt.lastOffsetDelta)];
  if (count < 1) throw invalid('at least one record', count);
  if (lastDelta !== count - 1) throw invalid(`the last offset delta ${count - 1}`, lastDelta);
}

function checkKind(kafka: Buffer, { producerId }: ProducerFields, allowsTransactional: boolean): void {
  if (kafka.readInt16BE(fieldAt.attributes) & attribute.control) {
    throw invalid('records', 'a control batch, which only servers write');
  }
  if (!isTransactional(kafka)) return;
  if (!allowsTransactional) throw invalid('a transactional id for a transactional batch', 'none');
  if (producerId === undefined) throw invalid('a producer id in a transactional batch', 'none');
}

/** Whether a batch that {@link fromKafkaBatch} has accepted belongs to a transaction. */
export function isTransactional(kafka: Buffer): boolean {
  return (kafka.readInt16BE(fieldAt.attributes) & attribute.transactional) !== 0;
}

/** The place of a batch among those of an idempotent producer. */
export interface SequenceNumber {
  readonly producerId: number;
  readonly epoch: number;
  readonly sequence: number;
  /** Number of records. */
  readonly count: number;
}

/**
 * Reads the header of a batch from a Produce request, without checking it.
 *
 * @returns `undefined` for a producer without idempotence, and for too few bytes
 */
export function sequenceNumberOf(records: Uint8Array | null): SequenceNumber | undefined {
  if (records === null || records.length < fieldAt.records) return undefined;
  const kafka = Buffer.from(records.buffer, records.byteOffset, fieldAt.records);
  const producerId = readInt64(kafka, fieldAt.producerId);
  if (producerId <= 0) return undefined;
  return {
    producerId,
    epoch: kafka.readInt16BE(fieldAt.producerEpoch),
    sequence: kafka.readInt32BE(fieldAt.baseSequence),
    count: kafka.readInt32BE(fieldAt.count),
  };
}

function producerOf(kafka: Buffer): ProducerFields {
  const producerId = readInt64(kafka, fieldAt.producerId);
  // The epoch is dropped, too: with the id 0, it would mark the batch as an HTTP request.
  if (producerId <= 0) return {};
  if (!Number.isSafeInteger(producerId)) throw invalid('a producer id from InitProducerId', producerId);
  const producerEpoch = kafka.readInt16BE(fieldAt.producerEpoch);
  const baseSequence = kafka.readInt32BE(fieldAt.baseSequence);
  if (producerEpoch < 0 || baseSequence < 0)
    throw invalid('an epoch and a sequence', `${producerEpoch} and ${baseSequence}`);
  return { producerId, producerEpoch, baseSequence };
}

function decompressWithin(
  quota: DecompressionQuota | undefined,
  codec: number,
  body: Buffer,
  bytesMax: number,
): Buffer {
  if (quota?.isUsedUp) {
    // After a retriable code, kafkajs would repeat the batches that were accepted, too.
    throw new KafkaError('MESSAGE_TOO_LARGE', 'the request is too large without compression: send smaller requests');
  }
  // A failure may have taken as much work as the largest batch.
  let spent = bytesMax;
  try {
    const plain = decompress(codec, body, bytesMax);
    spent = Math.max(plain.length, spentBytesMin);
    return plain;
  } finally {
    quota?.spend(spent);
  }
}

/** Returns the size of our batch, and the number of null values. */
function checkRecords(plain: Buffer, count: number, baseTime: number): { bytes: number; nulls: number } {
  const walk = new KafkaRecordWalk(plain);
  let [bytes, nulls] = [recordsAt, 0];
  try {
    for (let i = 0; i < count; i += 1) {
      walk.next();
      walk.checkHeaders();
      if (walk.offsetDelta !== i) throw invalid(`the offset delta ${i}`, walk.offsetDelta);
      requireTime(baseTime + walk.timeDelta);
      bytes += varintBytes(walk.convertedLength) + walk.convertedLength;
      if (walk.isNull) nulls += 1;
    }
  } catch (error) {
    throw error instanceof BatchError ? new KafkaError('INVALID_RECORD', error.message) : error;
  }
  if (walk.end !== plain.length) throw invalid(`nothing after ${count} records`, `${plain.length - walk.end} bytes`);
  return { bytes, nulls };
}

/** Returns a batch whose header and base time are not written yet. */
function convertRecords(plain: Buffer, count: number, nulls: number): Buffer {
  // A record loses at least two bytes. They make up for a longer length and header count.
  const shift = recordsAt + nulls * nullMark.length;
  const batch = Buffer.allocUnsafe(shift + plain.length);
  batch.set(plain, shift);
  const walk = new KafkaRecordWalk(plain);
  let at = recordsAt;
  for (let i = 0; i < count; i += 1) {
    walk.next();
    at = writeVarint(batch, at, walk.convertedLength);
    at = writeVarint(batch, at, walk.timeDelta);
    at = move(batch, at, shift + walk.keyAt, shift + (walk.isNull ? walk.valueAt : walk.end));
    if (!walk.isNull) continue;
    at = writeVarint(batch, at, 0);
    at = writeVarint(batch, at, walk.headerCount + 1);
    at = move(batch, at, shift + walk.headersAt, shift + walk.end);
    at += nullMark.copy(batch, at);
  }
  return batch.subarray(0, at);
}

/** Iterates over untrusted records. The position of a part is that of its length. */
class KafkaRecordWalk {
  timeDelta = 0;
  offsetDelta = 0;
  keyAt = 0;
  valueAt = 0;
  isNull = false;
  headerCount = 0;
  headersAt = 0;
  end = 0;
  /** The record's length in our format. */
  convertedLength = 0;
  readonly #varints: VarintReader;

  constructor(plain: Buffer) {
    this.#varints = new VarintReader(plain, 0, plain.length);
  }

  next(): void {
    const varints = this.#varints;
    varints.at = this.end;
    varints.end = varints.bytes.length;
    const length = varints.read();
    if (length > varints.end - varints.at)
      throw invalid(`a record of at most ${varints.end - varints.at} bytes`, length);
    this.end = varints.at + length;
    varints.end = this.end;
    // Skip the attributes, which Kafka does not use.
    varints.at += 1;
    this.timeDelta = varints.read();
    this.offsetDelta = varints.read();
    this.keyAt = varints.at;
    this.#skip(none);
    this.valueAt = varints.at;
    this.isNull = this.#skip(none) === none;
    this.headerCount = varints.read();
    this.headersAt = varints.at;
    const markBytes = this.isNull
      ? nullMark.length + varintBytes(this.headerCount + 1) - varintBytes(this.headerCount)
      : 0;
    this.convertedLength = varintBytes(this.timeDelta) + this.end - this.keyAt + markBytes;
  }

  checkHeaders(): void {
    const varints = this.#varints;
    if (this.headerCount < 0) throw invalid('a number of headers', this.headerCount);
    for (let i = 0; i < this.headerCount; i += 1) {
      const keyBytes = this.#skip(0);
      requireUtf8(varints.bytes, varints.at - keyBytes, varints.at);
      this.#skip(none);
    }
    if (varints.at !== this.end) throw invalid("nothing after a record's headers", `${this.end - varints.at} bytes`);
  }

  #skip(lengthMin: number): number {
    const length = skipBytes(this.#varints);
    if (length < lengthMin || this.#varints.at > this.end) throw invalid('a length within its record', length);
    return length;
  }
}

function requireTime(time: number): void {
  if (Number.isSafeInteger(time)) return;
  throw new KafkaError(
    'INVALID_TIMESTAMP',
    `expected a time within ±(2^53 − 1), found about ${time}: use milliseconds since 1970`,
  );
}

function invalid(expected: string, found: number | string): KafkaError {
  return new KafkaError('INVALID_RECORD', `invalid record batch: expected ${expected}, found ${found}`);
}
