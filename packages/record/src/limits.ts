import { headerBytes } from './header.js';
import { requireInteger } from './integers.js';

/** 1 MiB. The largest batch of a cluster without a limit on records. */
export const batchBytesMaxDefault = 1_048_576;

/**
 * 8 MiB. The highest limit on records that a cluster can have. A higher one needs a new protocol
 * number.
 */
export const recordBytesMaxLargest = 8_388_608;

/** Space in a batch for the record's key and headers, and for the batch's own header. */
const overheadBytes = 65_536;

/**
 * The largest batch that any cluster accepts. All code that receives, sends or stores batches must
 * support this size.
 */
export const batchBytesMaxLargest: number = recordBytesMaxLargest + overheadBytes;

/**
 * Returns the size of the largest batch that a cluster accepts.
 *
 * @param recordBytesMax the cluster's limit on a record's value, in bytes. Without one,
 *   {@link batchBytesMaxDefault} applies
 */
export function batchBytesMaxFor(recordBytesMax: number | undefined): number {
  return recordBytesMax === undefined ? batchBytesMaxDefault : recordBytesMax + overheadBytes;
}

/** The length field has 32 bits. */
const lengthMax = 0xffff_ffff;

/** Limits on batches. They must be the same on all nodes of a cluster. */
export interface BatchLimits {
  /**
   * The largest batch, header included, in bytes: 64 to 2^32 − 1. Default {@link
   * batchBytesMaxDefault}.
   */
  readonly batchBytesMax?: number | undefined;
}

/**
 * @throws BatchError `number` for a limit below the size of a header or above the range of the
 *   length field
 */
export function batchBytesMaxOf(limits: BatchLimits | undefined): number {
  const batchBytesMax = limits?.batchBytesMax;
  if (batchBytesMax === undefined) return batchBytesMaxDefault;
  requireInteger('batchBytesMax', batchBytesMax, headerBytes, lengthMax);
  return batchBytesMax;
}
