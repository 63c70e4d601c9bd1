import type { Buffer } from 'node:buffer';
import { checkHeaderCrc } from './check.js';
import { BatchError } from './errors.js';
import {
  appendTimeOf,
  baseSequenceOf,
  countOf,
  fieldAt,
  headerCrcOf,
  indexOf,
  producerEpochOf,
  producerIdOf,
  termOf,
} from './header.js';
import { crcOfChange } from './header-crc.js';
import { readUint32, requireInteger, upperHalfOf, writeUint32 } from './integers.js';

/** Fields that a leader sets in a batch. Integers. */
export interface Stamp {
  /** 0 to 2^53 − 1. */
  readonly index: number;
  /** 0 to 2^53 − 1. */
  readonly term: number;
  /** 0 to 2^53 − 1. Also the sum with the batch's count must not exceed this. */
  readonly baseOffset: number;
  /** The leader's clock, in ms since the epoch; within ±(2^53 − 1). */
  readonly appendTime: number;
}

export interface StampOptions {
  /**
   * Set this if `admitBatch` has accepted the batch in the same turn of the event loop, so that
   * nothing can have changed it since. Default false.
   */
  readonly isChecked?: boolean | undefined;
}

/**
 * Sets the leader's fields in place, and updates headerCrc. Neither reads nor changes the body.
 * Replaces an existing stamp.
 *
 * The new headerCrc is derived from the old one and the changed bits. So if the header was damaged
 * in memory after its admission, its checksum stays wrong.
 *
 * @param batch a batch's bytes, from its start; changed only if nothing is thrown
 * @throws BatchError `number` for a stamp out of range; `truncated` or `header-checksum` if the
 *   bytes are not a finished batch
 */
export function stampBatch(batch: Buffer, stamp: Stamp, { isChecked = false }: StampOptions = {}): void {
  const { index, term, baseOffset, appendTime } = stamp;
  if (!isChecked) checkHeaderCrc(batch, 0);
  requireInteger('index', index, 0, Number.MAX_SAFE_INTEGER);
  requireInteger('term', term, 0, Number.MAX_SAFE_INTEGER);
  requireInteger('baseOffset', baseOffset, 0, Number.MAX_SAFE_INTEGER - countOf(batch));
  requireInteger('appendTime', appendTime, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
  const change =
    rewriteInt64(batch, fieldAt.index, index) ^
    rewriteInt64(batch, fieldAt.term, term) ^
    rewriteInt64(batch, fieldAt.baseOffset, baseOffset) ^
    rewriteInt64(batch, fieldAt.appendTime, appendTime);
  writeUint32(batch, fieldAt.headerCrc, headerCrcOf(batch) ^ change);
}

/** Gives a new batch the stamp of another one, with its own base offset. @returns `batch` */
export function stampedLike(original: Buffer, batch: Buffer, baseOffset: number): Buffer {
  const stamp = { index: indexOf(original), term: termOf(original), baseOffset, appendTime: appendTimeOf(original) };
  stampBatch(batch, stamp, { isChecked: true });
  return batch;
}

/**
 * Replaces the producer's sequence in place, and updates headerCrc as {@link stampBatch} does.
 *
 * @param batch has passed `admitBatch`
 * @throws BatchError `number` unless the sequence is from 0 to 2^32 − 1
 */
export function setBaseSequence(batch: Buffer, baseSequence: number): void {
  requireInteger('baseSequence', baseSequence, 0, 2 ** 32 - 1);
  const change = rewriteUint32(batch, fieldAt.baseSequence, baseSequence);
  writeUint32(batch, fieldAt.headerCrc, headerCrcOf(batch) ^ change);
}

/**
 * Makes a batch the first one of a producer in place, and updates headerCrc.
 *
 * @throws BatchError `number` if it has a producer, or for an invalid id or epoch; `truncated` or
 *   `header-checksum` if the bytes are not a finished batch
 */
export function setProducer(batch: Buffer, id: number, epoch: number): void {
  checkHeaderCrc(batch, 0);
  requireInteger('producerId', id, 1, Number.MAX_SAFE_INTEGER);
  requireInteger('producerEpoch', epoch, 0, 0xffff);
  if (producerIdOf(batch) + producerEpochOf(batch) + baseSequenceOf(batch) > 0) {
    const message = 'expected a batch without a producer, an epoch and a sequence, because the server sets them';
    throw new BatchError('number', message, { at: fieldAt.producerEpoch });
  }
  // The epoch is the upper half of the word that begins with the type.
  const word = (readUint32(batch, fieldAt.type) | (epoch << 16)) >>> 0;
  const change = rewriteUint32(batch, fieldAt.type, word) ^ rewriteInt64(batch, fieldAt.producerId, id);
  writeUint32(batch, fieldAt.headerCrc, headerCrcOf(batch) ^ change);
}

/** @returns the XOR difference of headerCrc */
function rewriteInt64(batch: Buffer, at: number, value: number): number {
  return rewriteUint32(batch, at, value >>> 0) ^ rewriteUint32(batch, at + 4, upperHalfOf(value));
}

function rewriteUint32(batch: Buffer, at: number, value: number): number {
  const change = readUint32(batch, at) ^ value;
  if (change === 0) return 0;
  writeUint32(batch, at, value);
  return crcOfChange(at, change);
}
