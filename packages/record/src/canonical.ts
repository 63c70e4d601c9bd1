import { Buffer } from 'node:buffer';
import { encodeBlank } from './blank.js';
import { encodeBatch } from './build.js';
import { compressBatch, plainOf } from './compression.js';
import { finishBatch } from './finish.js';
import {
  baseOffsetOf,
  batchTypes,
  computeHeaderCrc,
  countOf,
  fieldAt,
  headerBytes,
  isBlank,
  isCompressed,
  lengthOf,
  nextOffsetOf,
} from './header.js';
import { writeUint32 } from './integers.js';
import { batchBytesMaxLargest } from './limits.js';
import { records } from './read.js';
import { hasRequest } from './request.js';
import { baseTimeOf, RecordWalk } from './walk.js';

/**
 * The records of a data batch from `firstOffset` to before `nextOffset`, as `encodeBatch` encodes
 * them by default: without a stamp, a producer or a request, and with the first record's time as
 * the base time. So the same records always give the same bytes. If the batch is compressed, the
 * result is that of `compressBatch`. Of a blank, it returns a blank with these offsets.
 *
 * @param batch has passed `checkBatch`. The range must be within its offsets
 * @returns a batch in new memory
 */
export function canonicalBatch(
  batch: Buffer,
  firstOffset: number = baseOffsetOf(batch),
  nextOffset: number = nextOffsetOf(batch),
): Buffer {
  const count = nextOffset - firstOffset;
  if (isBlank(batch)) return encodeBlank(count);
  let plain = plainOf(batch);
  if (count !== countOf(batch) || !hasCanonicalBody(plain)) {
    const wanted = [...records(plain)].filter(({ offset }) => offset >= firstOffset && offset < nextOffset);
    plain = encodeBatch(wanted, { batchBytesMax: batchBytesMaxLargest });
  } else if (isCompressed(batch)) finishBatch(plain, batchTypes.data, count, {});
  else plain = withBareHeader(batch);
  // The producer's compressor may have chosen other bytes.
  return isCompressed(batch) ? compressBatch(plain) : plain;
}

/** The records and the base time determine every byte of a body. */
function hasCanonicalBody(plain: Buffer): boolean {
  const walk = new RecordWalk(plain);
  return !hasRequest(plain) && walk.next() && walk.time === baseTimeOf(plain);
}

/** The copy keeps the producer's checksum of the body. */
function withBareHeader(batch: Buffer): Buffer {
  const copy = Buffer.allocUnsafe(lengthOf(batch));
  batch.copy(copy);
  copy.fill(0, fieldAt.index, fieldAt.count);
  copy.fill(0, fieldAt.producerEpoch, fieldAt.bodyCrc);
  copy.fill(0, fieldAt.appendTime, headerBytes);
  writeUint32(copy, fieldAt.headerCrc, computeHeaderCrc(copy));
  return copy;
}
