import type { Buffer } from 'node:buffer';
import { batchBytesMaxLargest, encodeBatch, type RecordInput, stampBatch } from '@commitlog/record';
import type { BatchPlace } from '../../public/record.js';

/** Copies a stored record into a batch of its own, with the same offset, term and append time. */
export function singleBatchOf(record: RecordInput, offset: number, { term, timeMs }: BatchPlace): Buffer {
  const batch = encodeBatch([record], { batchBytesMax: batchBytesMaxLargest });
  stampBatch(batch, { index: 1, term, baseOffset: offset, appendTime: timeMs });
  return batch;
}
