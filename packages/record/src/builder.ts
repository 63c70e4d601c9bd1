import { Buffer } from 'node:buffer';
import { batchLength, noRecords, requireFit, writeRecords } from './build.js';
import { finishBatch, type ProducerFields, requireProducerFields } from './finish.js';
import { batchTypes, headerBytes } from './header.js';
import { requireInteger, writeInt64 } from './integers.js';
import { type BatchLimits, batchBytesMaxOf } from './limits.js';
import { type RecordInput, recordLength, timeDelta, writeRecord } from './record.js';
import { varintBytes } from './varint.js';
import { baseTimeBytes } from './walk.js';

const scratchBytesMin = 4096;
const emptyBytes = headerBytes + baseTimeBytes;

/** Limits of a {@link BatchBuilder}. */
export interface BuilderLimits extends BatchLimits {
  /**
   * Further records are added only up to this size, in bytes. A larger record gets a batch of its
   * own. Default `batchBytesMax`.
   */
  readonly gatherBytesMax?: number | undefined;
}

/**
 * Collects records into a batch, for a client that sends everything that was appended while the
 * previous batch was in flight. A record is encoded when it is added, so the caller may reuse its
 * bytes at once.
 *
 * The base time is the time of the first record (or 0), unless {@link BatchBuilder.clear} sets one.
 * A builder makes any number of batches, one after the other. Between batches it keeps a buffer of
 * at most `gatherBytesMax`.
 */
export class BatchBuilder {
  private readonly batchBytesMax: number;
  private readonly gatherBytesMax: number;
  private scratch: Buffer = Buffer.alloc(0);
  private bytes = emptyBytes;
  private records = 0;
  private baseTime: number | undefined;

  /** @throws BatchError `number` for a limit out of range */
  constructor(limits?: BuilderLimits) {
    this.batchBytesMax = batchBytesMaxOf(limits);
    this.gatherBytesMax = Math.min(this.batchBytesMax, limits?.gatherBytesMax ?? this.batchBytesMax);
  }

  /** Number of records in the batch. */
  get count(): number {
    return this.records;
  }

  /** Size of the batch, header included, in bytes. */
  get byteLength(): number {
    return this.bytes;
  }

  /** Size of the buffer that the builder keeps between batches, in bytes. */
  get capacityBytes(): number {
    return this.scratch.length;
  }

  /**
   * Adds a record to the end of the batch, if it fits.
   *
   * @returns false if this batch has no space for it, or is more than 2^53 − 1 ms away: call
   *   `build`, then add the record again
   * @throws BatchError `too-large` if no batch has space for it; `number` or `record` if it cannot
   *   be encoded. The batch is unchanged then
   */
  add(record: RecordInput): boolean {
    const baseTime = this.baseTime ?? record.time ?? 0;
    const delta = timeDelta(record, baseTime);
    if (delta === undefined) return false;
    const length = recordLength(record, delta);
    const bytes = this.bytes + varintBytes(length) + length;
    if (!this.makeRoom(bytes)) {
      this.requireFitAlone([record]);
      return false;
    }
    writeRecord(this.scratch, this.bytes, record, delta, length);
    this.extend(bytes, 1, baseTime);
    return true;
  }

  /**
   * Adds all of these records to the end of the batch, or none. An empty batch accepts them up to
   * `batchBytesMax`.
   *
   * @returns false as {@link BatchBuilder.add} does
   * @throws BatchError `count` for no records; `too-large` if no batch has space for all of them;
   *   `number` or `record` if they cannot be encoded in one batch. The batch is unchanged then
   */
  addAll(records: readonly RecordInput[]): boolean {
    if (records.length === 0) throw noRecords();
    if (records.length === 1) return this.add(records[0]!);
    const baseTime = this.baseTime ?? records[0]!.time ?? 0;
    const isNear = records.every((record) => timeDelta(record, baseTime) !== undefined);
    const bytes = isNear ? this.bytes + batchLength(records, baseTime) - emptyBytes : Number.POSITIVE_INFINITY;
    if (!this.makeRoom(bytes)) {
      this.requireFitAlone(records);
      return false;
    }
    writeRecords(this.scratch, this.bytes, records, baseTime);
    this.extend(bytes, records.length, baseTime);
    return true;
  }

  /**
   * Returns the unstamped batch, which belongs to the caller, and starts the next one.
   *
   * @param memory becomes the batch; its length must be `byteLength`. Default: a new buffer
   * @throws BatchError `count` when nothing was added, `number` for a field or a length out of
   *   range; the records are kept then
   */
  build(producer: ProducerFields = {}, memory?: Buffer): Buffer {
    if (this.records === 0) throw noRecords();
    requireProducerFields(producer);
    const batch = memory ?? Buffer.allocUnsafe(this.bytes);
    requireInteger('memory.length', batch.length, this.bytes, this.bytes);
    this.scratch.copy(batch, headerBytes, headerBytes, this.bytes);
    finishBatch(batch, batchTypes.data, this.records, producer);
    this.clear();
    return batch;
  }

  /**
   * Removes all records.
   *
   * @param baseTime base time of the next batch. With the base time of an existing batch, all
   *   records of that batch fit, and get the same encoding
   * @throws BatchError `number` for a base time out of range; the records are kept then
   */
  clear(baseTime?: number): void {
    if (baseTime !== undefined) requireInteger('base time', baseTime, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
    this.bytes = emptyBytes;
    this.records = 0;
    this.baseTime = baseTime;
    if (this.scratch.length > this.gatherBytesMax) this.scratch = Buffer.alloc(0);
  }

  /** Returns false if the batch may not grow to this size. */
  private makeRoom(bytes: number): boolean {
    if (bytes > (this.records === 0 ? this.batchBytesMax : this.gatherBytesMax)) return false;
    if (bytes > this.scratch.length) this.grow(bytes);
    return true;
  }

  /** Counts records that were written. @param bytes the new size of the batch */
  private extend(bytes: number, count: number, baseTime: number): void {
    if (this.records === 0) {
      writeInt64(this.scratch, headerBytes, baseTime);
      this.baseTime = baseTime;
    }
    this.bytes = bytes;
    this.records += count;
  }

  /** If records fit into no batch, the caller must not try them again with the next one. */
  private requireFitAlone(records: readonly RecordInput[]): void {
    requireFit(batchLength(records, records[0]!.time ?? 0), this.batchBytesMax);
  }

  private grow(bytesMin: number): void {
    const bytesMax = Math.max(this.gatherBytesMax, bytesMin);
    const bytes = Math.min(bytesMax, Math.max(scratchBytesMin, 2 * this.scratch.length, bytesMin));
    const scratch = Buffer.allocUnsafeSlow(bytes);
    scratch.set(this.scratch);
    this.scratch = scratch;
  }
}
