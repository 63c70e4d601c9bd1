import { Buffer } from 'node:buffer';
import { encodeBatch, noRecords } from './build.js';
import { producerEpochOf, producerIdOf } from './header.js';
import type { BatchLimits } from './limits.js';
import type { RecordInput } from './record.js';

/*
 * A batch with a request has state of its log besides the records, such as the sequence of an HTTP
 * client. The request is the first header of the first record. The batch has the producer id 0,
 * which has no epochs, and the epoch 1. So servers look for requests in marked batches only.
 */

export const requestHeader = 'commitlog-request';
const requestEpoch = 1;

/** Whether a batch is marked: its first record may contain a request. */
export function hasRequest(batch: Buffer): boolean {
  return producerEpochOf(batch) === requestEpoch && producerIdOf(batch) === 0;
}

/**
 * Encodes records and a request into one unstamped data batch. Readers do not see the request.
 *
 * @throws BatchError as `encodeBatch`
 */
export function encodeRequestBatch(records: readonly RecordInput[], request: string, limits?: BatchLimits): Buffer {
  const [first, ...others] = records;
  if (first === undefined) throw noRecords();
  const { value, key, time, headers = [] } = first;
  const withRequest = [{ key: requestHeader, value: Buffer.from(request) }, ...headers];
  return encodeBatch([{ value, key, time, headers: withRequest }, ...others], {
    batchBytesMax: limits?.batchBytesMax,
    producerEpoch: requestEpoch,
  });
}
