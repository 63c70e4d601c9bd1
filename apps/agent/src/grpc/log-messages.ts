import {
  ApiError,
  type CallContext,
  encodeBlocking,
  logV1,
  requireInteger,
  requireOffset,
  toStatus,
} from '@commitlog/api';
import type { Throttle } from '@commitlog/broker';
import {
  type Appended,
  type AppendOptions,
  type ReadOptions,
  type Session,
  type Slice,
  withAddress,
} from '@commitlog/broker';
import { batchBytesMaxDefault } from '@commitlog/record';
import { producerBatchesMax } from '@commitlog/replicated-log';
import { bufferOf } from '@commitlog/runtime';
import { viewOf } from './compaction-messages.js';
import { type AddressOf, callOf } from './listener.js';

/* The messages that the services `Log` and `ManyLogs` share. */

/** Under a quota, a response has this much of the rate, so that many reads get their turns. */
const responseMs = 25;

/** A read of more records gains from reading ahead. */
const fewRecordsMax = 1024;

/** Returns the error of a refused batch as its response, so that the stream continues. */
export async function answerAppend(
  session: Session,
  request: logV1.AppendRequest,
  { signal }: CallContext,
  addressOf: AddressOf,
): Promise<logV1.AppendResponse> {
  try {
    const call = callOf(request.log, request.logId);
    // Nothing else uses the message's memory, so the log can have it.
    const appended = await session.append(call, bufferOf(request.batch), appendOptionsOf(request));
    return { result: { $case: 'appended', value: appendedOf(appended) } };
  } catch (error) {
    if (!(error instanceof ApiError) || signal.aborted) throw error;
    return { result: { $case: 'error', value: toStatus(withAddress(error, addressOf)) } };
  }
}

/**
 * Returns a function that holds back the result of an append while its client is over its quota.
 * The batch is already stored, so the wait takes none of the memory for appends.
 */
export function paced(throttle: Throttle, bytes: number): <T>(result: T) => T | Promise<T> {
  return (result) => throttle.pass(bytes)?.then(() => result) ?? result;
}

/** As {@link paced}. A refused batch does not count, because the client sends it again. */
export function pacedAnswer(
  throttle: Throttle,
  bytes: number,
): (response: logV1.AppendResponse) => logV1.AppendResponse | Promise<logV1.AppendResponse> {
  return (response) => (response.result?.$case === 'appended' ? paced(throttle, bytes)(response) : response);
}

function appendOptionsOf({
  group,
  expectedOffset: offset,
  registersProducer,
  isTransactional,
  needsPrevious,
  allowsMovedKeys,
  mayChangeCrons,
}: logV1.AppendRequest): AppendOptions {
  const expectedOffset = offset === undefined ? undefined : requireOffset(offset);
  return { group, expectedOffset, registersProducer, isTransactional, needsPrevious, allowsMovedKeys, mayChangeCrons };
}

function appendedOf({ baseOffset, term, appendTime, isDuplicate }: Appended): logV1.Appended {
  return { baseOffset: BigInt(baseOffset), term: BigInt(term), appendTimeMs: BigInt(appendTime), isDuplicate };
}

export async function answerOpenProducer(
  session: Session,
  { log, name, group, groupEpoch: epoch, attempt, isTemporary }: logV1.OpenProducerRequest,
  addressOf: AddressOf,
): Promise<logV1.OpenProducerResponse> {
  const groupEpoch = epoch === undefined ? undefined : requireInteger('group_epoch', epoch, 0);
  try {
    const opened = await session.openProducer(callOf(log), { name, group, groupEpoch, attempt, isTemporary });
    return {
      producerId: BigInt(opened.producerId),
      epoch: opened.producerEpoch,
      inFlightMax: producerBatchesMax,
      lastOffset: opened.lastOffset === undefined ? undefined : BigInt(opened.lastOffset),
      partitions: opened.partitioning?.count,
      hash: opened.partitioning?.hash,
      logId: opened.logId,
      growth: growthOf(opened.partitioning),
    };
  } catch (error) {
    throw withAddress(error, addressOf);
  }
}

export function growthOf(place: Partial<Record<keyof logV1.Growth, readonly number[]>> = {}): logV1.Growth | undefined {
  const { earlierCounts, generationEnds = [] } = place;
  return earlierCounts && { earlierCounts: [...earlierCounts], generationEnds: generationEnds.map(BigInt) };
}

/** @throws ApiError if the request has no valid start position */
export function readOptionsOf(
  request: logV1.ReadRequest,
  { timesForwarded }: CallContext,
  throttle: Throttle,
): ReadOptions {
  const { follow, consistency, responseBytesMax, acceptsLz4, forkSource = false, stallTimeoutMs } = request;
  const portionBytes = throttle.portionOf(responseMs);
  return {
    from: fromOf(request),
    follow,
    stallTimeoutMs,
    linearizable: consistency === logV1.Consistency.LINEARIZABLE,
    maxBytes: Math.min(responseBytesMax || batchBytesMaxDefault, batchBytesMaxDefault, portionBytes),
    maxBatches: maxBatchesOf(request),
    decompresses: !acceptsLz4,
    hasForksOnly: forkSource,
    acceptsGaps: request.acceptsGaps ?? false,
    withStubs: request.withStubs,
    uncommitted: request.uncommittedOfKafka ? 'kafka' : request.uncommitted,
    // Backups and other nodes read each log by itself. A client may continue on any node, so all
    // must answer alike.
    scope: !forkSource && timesForwarded === 0 ? 'whole' : 'stored',
  };
}

/** Tells a client that a quota holds its records back. */
export function pauseResponseOf(pauseMs: number): logV1.ReadResponse {
  return { batches: new Uint8Array(0), nextOffset: 0n, endOffset: 0n, pauseMs };
}

export function readResponseOf(slice: Slice): logV1.ReadResponse {
  const { bytes: batches, nextOffset, endOffset, isClosed, logId, lineage } = slice;
  const trimmedOffset = slice.trimmedOffset === undefined ? undefined : BigInt(slice.trimmedOffset);
  const compaction = slice.compaction && viewOf(slice.compaction);
  return {
    batches,
    nextOffset: BigInt(nextOffset),
    endOffset: BigInt(endOffset),
    isClosed,
    logId,
    compaction,
    lineage,
    trimmedOffset,
    logEndOffset: slice.logEndOffset === undefined ? undefined : BigInt(slice.logEndOffset),
    blockedBy: slice.blockedBy && encodeBlocking(slice.blockedBy),
    hasTransactions: slice.hasTransactions,
  };
}

/** Each batch that a read returns has at least one offset. */
function maxBatchesOf({ from, recordsMax }: logV1.ReadRequest): number | undefined {
  if (recordsMax === undefined) return undefined;
  if (recordsMax > 0 && from?.$case === 'offset') return recordsMax <= fewRecordsMax ? recordsMax : undefined;
  const message = 'records_max: expected at least 1, in a read from an offset';
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'records_max' } });
}

function fromOf({ from, lineage }: logV1.ReadRequest): ReadOptions['from'] {
  switch (from?.$case) {
    case undefined:
      return 'start';
    case 'offset':
      return { offset: requireOffset(from.value), lineage };
    case 'timeMs':
      return { time: requireInteger('time_ms', from.value, Number.MIN_SAFE_INTEGER) };
    case 'last':
      return { last: requireInteger('last', from.value) };
    case 'start':
    case 'end':
      if (from.value) return from.$case;
      throw new ApiError('INVALID_REQUEST', `${from.$case} must be true, or unset`, {
        metadata: { field: from.$case },
      });
  }
}
