import type { Buffer } from 'node:buffer';
import type { VarintReader } from '@commitlog/record/format';

/*
 * Kafka's record batch. Its header is big-endian. From the key on, a record has the same encoding
 * as ours, except that its value may be null:
 *
 *     Kafka   length, attributes, time delta, offset delta, key, value, headers
 *     ours    length,             time delta,               key, value, headers
 *
 * So a conversion copies all records to the end of the new buffer, and moves each one forward.
 * Unlike a copy between two buffers, a move allocates no view.
 */

export const fieldAt = {
  baseOffset: 0,
  /** Counts the bytes from `leaderEpoch` on. */
  length: 8,
  leaderEpoch: 12,
  magic: 16,
  /** Covers the bytes from `attributes` on. */
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTime: 27,
  maxTime: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  count: 57,
  records: 61,
} as const;

export const magic = 2;
export const attribute = { codec: 7, logAppendTime: 8, transactional: 16, control: 32 } as const;

/** Moves a range within a buffer, and returns the position after its new place. */
export function move(bytes: Buffer, to: number, start: number, end: number): number {
  bytes.copyWithin(to, start, end);
  return to + end - start;
}

/** Steps over a key or value, and returns its length. The next read checks the position. */
export function skipBytes(varints: VarintReader): number {
  const length = varints.read();
  if (length > 0) varints.at += length;
  return length;
}
