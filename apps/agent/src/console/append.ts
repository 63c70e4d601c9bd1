import { Buffer } from 'node:buffer';
import { partitionOf } from '@commitlog/api';
import type { Call } from '@commitlog/broker';
import type { ActionResults } from '@commitlog/console';
import { batchBytesMaxLargest, encodeBatch } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { namedLog, partitionCall } from './named-log.js';
import { invalid } from './parameters.js';
import type { ConsoleRequest } from './request.js';

/** Appends one record with the parameters `key` and `value`. It is never retried. */
export async function appendRecord(request: ConsoleRequest): Promise<ActionResults['append-log']> {
  const { parameters, session, context } = request;
  const { key, value } = parameters;
  const call = await destinationOf(request);
  if (value === undefined) throw invalid('value', 'expected the text of the record');
  const record = { value: Buffer.from(value), ...(key !== undefined && { key: Buffer.from(key) }) };
  const batch = encodeBatch([record], { batchBytesMax: batchBytesMaxLargest });
  const { baseOffset } = await untilAborted(session.append(call, batch), context.signal);
  return { log: call.log, offset: baseOffset };
}

async function destinationOf(request: ConsoleRequest): Promise<Call> {
  const { key } = request.parameters;
  const log = await namedLog(request, 'produce');
  if (log.partitioned === undefined) return await partitionCall(log, 0, request);
  // The hash of the time spreads records without a key.
  return await partitionCall(log, partitionOf(key ?? `${request.clock.wallMs()}`, log.partitioned), request);
}
