import { Buffer } from 'node:buffer';
import { blankBytes, blankCountMax } from './check.js';
import { finishBatch } from './finish.js';
import { baseOffsetOf, batchTypes, blankAttribute, computeHeaderCrc, countOf, fieldAt } from './header.js';
import { requireInteger, writeUint32 } from './integers.js';
import { stampedLike } from './stamp.js';

/*
 * A blank takes the place of an aborted batch. It has the offsets of that batch, so a log needs no
 * gaps, but neither its records nor its producer.
 */

/**
 * The blank of a data batch, in new memory, with the same index, term, offsets and append time.
 *
 * @param batch has passed `checkHeader`; its body is not read
 * @throws BatchError `number` for a control batch
 */
export function blankOf(batch: Buffer): Buffer {
  return stampedLike(batch, encodeBlank(countOf(batch)), baseOffsetOf(batch));
}

/**
 * Encodes an unstamped blank.
 *
 * @param count the number of its offsets
 * @throws BatchError `number` if no batch can have that number of records
 */
export function encodeBlank(count: number): Buffer {
  requireInteger('count', count, 1, blankCountMax);
  const blank = Buffer.alloc(blankBytes);
  finishBatch(blank, batchTypes.data, count, {});
  blank[fieldAt.attributes] = blankAttribute;
  writeUint32(blank, fieldAt.headerCrc, computeHeaderCrc(blank));
  return blank;
}
