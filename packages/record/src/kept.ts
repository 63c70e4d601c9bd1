import { Buffer } from 'node:buffer';
import { batchWithin, isStub } from './compacted.js';
import { BatchError } from './errors.js';
import { finishBatch } from './finish.js';
import {
  appendTimeOf,
  baseOffsetOf,
  batchTypes,
  countOf,
  headerBytes,
  lengthOf,
  nextOffsetOf,
  recordCountOf,
  typeOf,
} from './header.js';
import { readInt64, readUint32, readUint64, requireInteger, writeInt64, writeUint32 } from './integers.js';
import { batchBytesMaxLargest } from './limits.js';
import { compressBlock, decompressBlock, lz4RatioMax } from './lz4.js';

/*
 * A kept entry is a control batch with the records that a compaction by key keeps. Its body has the
 * fields below, and then stamped data batches in the order of their offsets, which may have gaps.
 */

/** Position of each field, in bytes from the start of the entry. */
const fieldAt = {
  run: headerBytes,
  ordinal: headerBytes + 8,
  records: headerBytes + 12,
  nextOffset: headerBytes + 16,
  appendTime: headerBytes + 24,
  /** Length of the batches if they are one LZ4 block; otherwise 0. */
  plainBytes: headerBytes + 32,
} as const;
const batchesAt = headerBytes + 36;

const entryBytesDefault = 256 * 1024;
/** Maximum size of compressed batches, as a fraction of their plain size. */
const partMax = 7 / 8;

/** Describes the batches of a kept entry. */
export interface KeptHeader {
  /** The same in all entries of one compaction. */
  readonly run: number;
  /** Counts these entries from 0. */
  readonly ordinal: number;
  /** Number of records, without stubs. */
  readonly records: number;
  /** The offset after the last batch. */
  readonly nextOffset: number;
  /** When the last batch was appended, in ms since the epoch. */
  readonly appendTime: number;
}

export interface KeptWriterSettings {
  /** Number of entries that the run has already. Default: 0. */
  readonly firstOrdinal?: number;
  /** See {@link KeptHeader.run}. 0 to 2^53 − 1. */
  readonly run: number;
  /** An entry takes batches up to this size together, or a single larger one. Default: 256 KiB. */
  readonly entryBytes?: number | undefined;
}

/**
 * @param entry has passed `checkBatch`
 * @throws BatchError `type` or `length` if it is not a kept entry
 */
export function keptHeaderOf(entry: Buffer): KeptHeader {
  requireKept(entry);
  return {
    run: readUint64(entry, fieldAt.run, 'run'),
    ordinal: readUint32(entry, fieldAt.ordinal),
    records: readUint32(entry, fieldAt.records),
    nextOffset: readUint64(entry, fieldAt.nextOffset, 'nextOffset'),
    appendTime: readInt64(entry, fieldAt.appendTime, 'appendTime'),
  };
}

/**
 * The batches of a kept entry, in a row: a view of it, or new memory if it is compressed.
 *
 * @param entry has passed `checkBatch`
 * @throws BatchError `type` or `length` if it is not a kept entry; `record` if it cannot be
 *   decompressed
 */
export function keptBatchesOf(entry: Buffer): Buffer {
  requireKept(entry);
  const stored = entry.subarray(batchesAt, lengthOf(entry));
  const plainBytes = readUint32(entry, fieldAt.plainBytes);
  if (plainBytes === 0) return stored;
  if (plainBytes <= Math.min(batchBytesMaxLargest, stored.length * lz4RatioMax)) {
    const plain = Buffer.allocUnsafe(plainBytes);
    if (decompressBlock(stored, plain)) return plain;
  }
  const message = `expected an LZ4 block at byte ${batchesAt} that yields ${plainBytes} bytes: no version of this program wrote it`;
  throw new BatchError('record', message, { at: batchesAt, expected: plainBytes });
}

/**
 * Cuts a stamped data batch into batches that each fit into a kept entry. Only one from before its
 * log became compacted can be too large.
 *
 * @param entryBytesMax the largest entry that the log stores
 * @throws BatchError `too-large` if a single record does not fit
 */
export function keepableBatches(batch: Buffer, entryBytesMax: number = batchBytesMaxLargest): Buffer[] {
  const [expected, found] = [entryBytesMax - batchesAt, batch.length];
  if (found <= expected) return [batch];
  const first = baseOffsetOf(batch);
  if (countOf(batch) === 1) {
    const message = `a compacted log keeps records of up to ${expected} bytes, found ${found} at offset ${first}: replace that record, or trim the log`;
    throw new BatchError('too-large', message, { expected, found });
  }
  const middle = first + (countOf(batch) >>> 1);
  const halves = [batchWithin(batch, first, middle), batchWithin(batch, middle)];
  return halves.flatMap((half) => keepableBatches(half, entryBytesMax));
}

/** Packs batches into the unstamped kept entries of one compaction. */
export class KeptWriter {
  readonly #run: number;
  readonly #entryBytes: number;
  /** Reused for all entries. Its first `#bytes` are the batches of the next one. */
  #batches: Buffer = Buffer.alloc(0);
  #bytes = 0;
  #lastAt = 0;
  #records = 0;
  #ordinal: number;

  /** @throws BatchError `number` for a setting out of range */
  constructor({ run, entryBytes = entryBytesDefault, firstOrdinal = 0 }: KeptWriterSettings) {
    requireInteger('run', run, 0, Number.MAX_SAFE_INTEGER);
    requireInteger('entryBytes', entryBytes, 1, batchBytesMaxLargest - batchesAt);
    this.#run = run;
    this.#ordinal = firstOrdinal;
    this.#entryBytes = entryBytes;
  }

  /**
   * Copies a batch into the next entry.
   *
   * @param batch exactly one stamped data batch, with higher offsets than the one before
   * @returns the previous entry, if the batch did not fit into it
   */
  add(batch: Buffer): Buffer | undefined {
    const full = this.#bytes + batch.length > this.#entryBytes ? this.finish() : undefined;
    if (batch.length > this.#batches.length - this.#bytes) {
      this.#batches = Buffer.allocUnsafe(Math.max(batch.length, this.#entryBytes));
    }
    this.#batches.set(batch, this.#bytes);
    this.#lastAt = this.#bytes;
    this.#bytes += batch.length;
    if (!isStub(batch)) this.#records += recordCountOf(batch);
    return full;
  }

  /** Returns the entry with the remaining batches, if there are any. More may be added after it. */
  finish(): Buffer | undefined {
    if (this.#bytes === 0) return undefined;
    const plain = this.#batches.subarray(0, this.#bytes);
    const space = Buffer.allocUnsafe(batchesAt + plain.length);
    const blockBytes = compressBlock(plain, space.subarray(batchesAt, batchesAt + Math.floor(plain.length * partMax)));
    if (blockBytes === undefined) plain.copy(space, batchesAt);
    const entry = space.subarray(0, batchesAt + (blockBytes ?? plain.length));
    writeInt64(entry, fieldAt.run, this.#run);
    writeUint32(entry, fieldAt.ordinal, this.#ordinal);
    writeUint32(entry, fieldAt.records, this.#records);
    writeInt64(entry, fieldAt.nextOffset, nextOffsetOf(plain, this.#lastAt));
    writeInt64(entry, fieldAt.appendTime, appendTimeOf(plain, this.#lastAt));
    writeUint32(entry, fieldAt.plainBytes, blockBytes === undefined ? 0 : plain.length);
    finishBatch(entry, batchTypes.kept, 0, {});
    this.#ordinal += 1;
    this.#bytes = 0;
    this.#records = 0;
    return entry;
  }
}

function requireKept(entry: Buffer): void {
  const [expected, found] = [batchTypes.kept, typeOf(entry)];
  if (found !== expected) {
    throw new BatchError('type', `expected a kept entry, of type ${expected}, found type ${found}`, {
      expected,
      found,
    });
  }
  if (lengthOf(entry) >= batchesAt) return;
  const message = `a kept entry has at least ${batchesAt} bytes, found ${lengthOf(entry)}: no version of this program wrote it`;
  throw new BatchError('length', message, { expected: batchesAt, found: lengthOf(entry) });
}
