import { Buffer } from 'node:buffer';
import {
  appendTimeOf,
  baseOffsetOf,
  baseTimeOf,
  batchBytesMaxLargest,
  batches,
  countOf,
  hasRequest,
  isBlank,
  nextOffsetOf,
  plainLengthOf,
} from '@commitlog/record';
import {
  defaultTimeOf,
  none,
  nullHeader,
  plainOf,
  RecordWalk,
  requestHeader,
  VarintReader,
  varintBytes,
  writeVarint,
} from '@commitlog/record/format';
import { writeInt64 } from '../int64.js';
import { crc32c } from './crc32c.js';
import { attribute, fieldAt, magic, move, skipBytes } from './layout.js';

export interface ToKafkaOptions {
  /** Skip the batches before the one with this offset. Default 0. */
  readonly firstOffset?: number | undefined;
  /** Stop before a batch that may exceed this total. The first is always returned. Default: all. */
  readonly bytesMax?: number | undefined;
  /** Report the batch's append time as the time of its records. Default false. */
  readonly usesLogAppendTime?: boolean | undefined;
  /**
   * Consecutive batches become one, as long as they have at most this size together. Both sides
   * spend more time on a batch than on a small record. Default 0.
   */
  readonly joinedBytesMax?: number | undefined;
}

export interface KafkaBatches {
  /** The `records` of a partition in a Fetch response. */
  readonly records: Buffer[];
  readonly byteLength: number;
  /** The offset after the last record; `firstOffset` if there is none. */
  readonly nextOffset: number;
}

/**
 * Converts batches of a log into uncompressed batches of Kafka, in new memory. Omits control
 * batches, producers and HTTP requests. Every leader epoch is −1. Records without a time get the
 * append time. A blank becomes a gap marker at its last offset.
 *
 * @param bytes consecutive stamped batches, whose checksums the caller has checked
 * @throws BatchError if their structure is invalid
 */
export function toKafkaBatches(bytes: Buffer, options: ToKafkaOptions = {}): KafkaBatches {
  const { firstOffset = 0, bytesMax = Infinity, usesLogAppendTime = false, joinedBytesMax = 0 } = options;
  const records: Buffer[] = [];
  let [byteLength, nextOffset] = [0, firstOffset];
  for (const run of runsOf(bytes, { firstOffset, usesLogAppendTime, joinedBytesMax })) {
    const last = run.at(-1)!;
    if (records.length > 0 && byteLength + spaceOf(run) > bytesMax) break;
    const converted = isBlank(last) ? [gapMarkerAt(nextOffsetOf(last) - 1)] : convert(run, usesLogAppendTime);
    for (const kafka of converted) {
      records.push(kafka);
      byteLength += kafka.length;
    }
    nextOffset = nextOffsetOf(last);
  }
  return { records, byteLength, nextOffset };
}

interface RunOptions {
  readonly firstOffset: number;
  readonly usesLogAppendTime: boolean;
  readonly joinedBytesMax: number;
}

/** Groups the wanted batches that become one batch of Kafka. A blank stays alone. */
function* runsOf(bytes: Buffer, options: RunOptions): Generator<Buffer[], void, undefined> {
  let run: Buffer[] = [];
  let runBytes = 0;
  for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
    if (countOf(batch) === 0 || nextOffsetOf(batch) <= options.firstOffset) continue;
    const last = run.at(-1);
    runBytes += plainLengthOf(batch);
    if (last !== undefined && (runBytes > options.joinedBytesMax || !continues(last, batch, options))) {
      yield run;
      [run, runBytes] = [[], plainLengthOf(batch)];
    }
    run.push(batch);
  }
  if (run.length > 0) yield run;
}

/** A batch of Kafka has only one append time. */
function continues(last: Buffer, batch: Buffer, { usesLogAppendTime }: RunOptions): boolean {
  if (isBlank(last) || isBlank(batch) || nextOffsetOf(last) !== baseOffsetOf(batch)) return false;
  return !usesLogAppendTime || appendTimeOf(last) === appendTimeOf(batch);
}

/** A control record: its key has version 0 and the type "commit", and its value is all zeros. */
const commitRecord = Buffer.from([32, 0, 0, 0, 8, 0, 0, 0, 1, 12, 0, 0, 0, 0, 0, 0, 0]);

/**
 * A batch that moves a consumer past an offset without a record. It is the commit marker of a
 * transaction, which clients hide from their programs.
 */
export function gapMarkerAt(offset: number): Buffer {
  // The leader epoch, the times and the producer's fields stay −1.
  const kafka = Buffer.concat([Buffer.alloc(fieldAt.records, 0xff), commitRecord]);
  writeInt64(kafka, fieldAt.baseOffset, offset);
  kafka.writeInt32BE(kafka.length - fieldAt.leaderEpoch, fieldAt.length);
  kafka[fieldAt.magic] = magic;
  kafka.writeInt16BE(attribute.transactional | attribute.control, fieldAt.attributes);
  kafka.writeInt32BE(0, fieldAt.lastOffsetDelta);
  kafka.writeInt32BE(1, fieldAt.count);
  kafka.writeUInt32BE(crc32c(kafka.subarray(fieldAt.attributes)), fieldAt.crc);
  return kafka;
}

/**
 * The most that a run can take in Kafka's format. A record gains attributes and an offset delta,
 * and its length may take another byte. Its time delta may grow from one byte to eight.
 */
function spaceOf(run: readonly Buffer[]): number {
  const count = nextOffsetOf(run.at(-1)!) - baseOffsetOf(run[0]!);
  const growth = isBlank(run[0]!) ? commitRecord.length : count * (2 + varintBytes(count) + 7);
  return run.reduce((sum, batch) => sum + plainLengthOf(batch), growth);
}

/** @returns one batch, unless the times of the run are too far apart for it */
function convert(run: readonly Buffer[], usesLogAppendTime: boolean): Buffer[] {
  const plain = run.map((batch) => plainOf(batch));
  const first = plain[0]!;
  const space = Buffer.allocUnsafe(spaceOf(run));
  const baseTime = usesLogAppendTime ? appendTimeOf(first) : baseTimeOf(first) || defaultTimeOf(first);
  let shift = plain.reduce((rest, { length }) => rest - length, space.length);
  let maxTime = -Infinity;
  let at: number = fieldAt.records;
  let count = 0;
  for (const batch of plain) {
    space.set(batch, shift);
    const defaultTime = defaultTimeOf(batch);
    const isMarked = hasRequest(batch);
    for (const walk = new RecordWalk(batch); walk.next(); count += 1) {
      const time = usesLogAppendTime ? baseTime : walk.time || defaultTime;
      if (batch !== first && !Number.isSafeInteger(time - baseTime))
        return run.flatMap((each) => convert([each], false));
      maxTime = Math.max(maxTime, time);
      const start = walk.keyAt - varintBytes(walk.keyLength);
      const mayHaveOwnHeaders = walk.headerCount > 0 && (isMarked || walk.valueLength === 0);
      const end = mayHaveOwnHeaders ? removeOwnHeaders(space.subarray(shift), walk, isMarked) : walk.recordEnd;
      at = writeVarint(space, at, 1 + varintBytes(time - baseTime) + varintBytes(count) + end - start);
      space[at] = 0;
      at = writeVarint(space, at + 1, time - baseTime);
      at = writeVarint(space, at, count);
      at = move(space, at, shift + start, shift + end);
    }
    shift += batch.length;
  }
  const kafka = space.subarray(0, at);
  // The leader epoch and the producer's fields stay −1.
  kafka.fill(0xff, 0, fieldAt.records);
  writeInt64(kafka, fieldAt.baseOffset, baseOffsetOf(first));
  kafka.writeInt32BE(at - fieldAt.leaderEpoch, fieldAt.length);
  kafka[fieldAt.magic] = magic;
  kafka.writeInt16BE(usesLogAppendTime ? attribute.logAppendTime : 0, fieldAt.attributes);
  kafka.writeInt32BE(count - 1, fieldAt.lastOffsetDelta);
  writeInt64(kafka, fieldAt.baseTime, baseTime);
  writeInt64(kafka, fieldAt.maxTime, maxTime);
  kafka.writeInt32BE(count, fieldAt.count);
  kafka.writeUInt32BE(crc32c(kafka.subarray(fieldAt.attributes)), fieldAt.crc);
  return [kafka];
}

/**
 * Removes an HTTP request from the current record, and turns a marked empty value into null.
 *
 * @param copy a copy of the walk's batch; changed in place
 * @returns the new end of the record
 */
function removeOwnHeaders(copy: Buffer, walk: RecordWalk, isMarked: boolean): number {
  const varints = new VarintReader(copy, walk.headersAt, walk.recordEnd);
  let [count, end] = [0, walk.headersAt];
  for (let i = 0; i < walk.headerCount; i += 1) {
    const start = varints.at;
    const keyBytes = skipBytes(varints);
    const key = copy.toString('latin1', varints.at - keyBytes, varints.at);
    skipBytes(varints);
    if (key === nullHeader && walk.valueLength === 0) writeVarint(copy, walk.valueAt - 1, none);
    else if (!(key === requestHeader && isMarked && i === 0)) {
      end = move(copy, end, start, varints.at);
      count += 1;
    }
  }
  return move(copy, writeVarint(copy, walk.valueAt + walk.valueLength, count), walk.headersAt, end);
}

/** Changes a batch of Kafka in place. Its checksum does not cover this field. */
export function setLeaderEpoch(batch: Uint8Array, epoch: number): void {
  new DataView(batch.buffer, batch.byteOffset, batch.byteLength).setInt32(fieldAt.leaderEpoch, epoch);
}
