import { Buffer } from 'node:buffer';
import { checkBatch } from './check.js';
import { BatchError } from './errors.js';
import {
  batchTypes,
  codecs,
  computeBodyCrc,
  computeHeaderCrc,
  fieldAt,
  headerBytes,
  isCompressed,
  lengthOf,
  typeOf,
} from './header.js';
import { readUint32, writeUint32 } from './integers.js';
import { type BatchLimits, batchBytesMaxLargest, batchBytesMaxOf } from './limits.js';
import { compressBlock, decompressBlock, lz4RatioMax } from './lz4.js';
import { baseTimeBytes, plainLengthBytes } from './walk.js';

/*
 * A compressed batch has the header and the base time of the plain batch, then the length of the
 * plain batch, and then its records as one LZ4 block.
 */

const recordsAt = headerBytes + baseTimeBytes;
const blockAt = recordsAt + plainLengthBytes;

/** Shorter batches gain too little. */
const compressedBytesMin = 256;
/** Maximum size of a compressed batch, as a fraction of its plain size. */
const partMax = 7 / 8;

/**
 * Compresses the records of a data batch with LZ4. `records` reads the result like any batch.
 *
 * @param batch exactly one batch, as it was encoded; not changed
 * @returns a new batch; `batch` itself if that would save less than an eighth, or if it is shorter
 *   than 256 bytes, compressed already, or not a data batch
 */
export function compressBatch(batch: Buffer): Buffer {
  const { length } = batch;
  if (length < compressedBytesMin || length > batchBytesMaxLargest) return batch;
  if (isCompressed(batch) || typeOf(batch) !== batchTypes.data) return batch;
  const space = Buffer.allocUnsafe(Math.floor(length * partMax));
  const blockBytes = compressBlock(batch.subarray(recordsAt), space.subarray(blockAt));
  if (blockBytes === undefined) return batch;
  const compressed = space.subarray(0, blockAt + blockBytes);
  writeUint32(compressed, recordsAt, length);
  copyStart(batch, compressed, codecs.lz4);
  return withChecksums(compressed);
}

/**
 * Decompresses a batch, and computes new checksums. The other header fields stay.
 *
 * @returns a new batch; `batch` itself if it is not compressed
 * @throws BatchError what `checkBatch` throws; `length` if the result would exceed the limit;
 *   `record` if the records cannot be decompressed
 */
export function decompressBatch(batch: Buffer, limits?: BatchLimits): Buffer {
  if (!isCompressed(batch)) return batch;
  // Otherwise damaged bytes would get a correct checksum.
  checkBatch(batch, 0, limits);
  return withChecksums(plainOf(batch, batchBytesMaxOf(limits)));
}

/**
 * The length of a batch without compression, in bytes. Size limits apply to this length. The caller
 * has checked the header, and that the batch is complete.
 */
export function plainLengthOf(batch: Buffer): number {
  return isCompressed(batch) ? readUint32(batch, recordsAt) : lengthOf(batch);
}

/**
 * A batch whose records can be read in place. Its checksums are not updated. The caller has checked
 * the header, and that the batch is complete.
 *
 * @throws BatchError `length` before any memory is allocated; `record`
 */
export function plainOf(batch: Buffer, bytesMax: number = batchBytesMaxLargest): Buffer {
  if (!isCompressed(batch)) return batch;
  const block = batch.subarray(blockAt, lengthOf(batch));
  const length = plainLengthOf(batch);
  const expected = Math.min(bytesMax, batchBytesMaxLargest);
  if (length > expected) {
    const message = `the batch has ${length} bytes without compression, expected at most ${expected}: send smaller batches`;
    throw new BatchError('length', message, { at: recordsAt, expected, found: length });
  }
  if (length < recordsAt || length - recordsAt > block.length * lz4RatioMax) throw invalidBlock(length);
  const plain = Buffer.allocUnsafe(length);
  if (!decompressBlock(block, plain.subarray(recordsAt))) throw invalidBlock(length);
  copyStart(batch, plain, codecs.none);
  return plain;
}

function copyStart(from: Buffer, to: Buffer, codec: number): void {
  from.copy(to, 0, 0, recordsAt);
  writeUint32(to, fieldAt.length, to.length);
  to[fieldAt.attributes] = codec;
}

function withChecksums(batch: Buffer): Buffer {
  writeUint32(batch, fieldAt.bodyCrc, computeBodyCrc(batch));
  writeUint32(batch, fieldAt.headerCrc, computeHeaderCrc(batch));
  return batch;
}

function invalidBlock(length: number): BatchError {
  const message = `expected an LZ4 block at byte ${blockAt} that yields a batch of ${length} bytes: compress the records as a block, without a frame`;
  return new BatchError('record', message, { at: blockAt, expected: length });
}
