import { ApiError, type Principal } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import { batchBytesMaxLargest, encodeBatch, headerBytes, indexOf, producerIdOf, stampBatch } from '@commitlog/record';
import type { AppendOptions, OpenedProducer, ServedLog } from '@commitlog/replicated-log';
import type { Appended, ProducerRequest } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import { ledBy, toApiError, withApiErrors } from '../routing/errors.js';
import type { LogLeaders } from '../routing/log-leaders.js';

/**
 * The last step of an append. The replica checks size, closing and sequence.
 *
 * @param batch stamped in place, and owned by the log from now on
 */
export function appendToReplica(
  replica: ServedLog,
  batch: Buffer,
  options: AppendOptions,
  leaders: Pick<LogLeaders, 'successorOf'>,
): Promise<Appended> {
  return replica.append(batch, options).catch(async (cause: unknown) => {
    const error = toApiError(cause);
    // Without the new leader's name, each client would ask all nodes, and so delay the election.
    // Only a producer's batch may wait: its sequence keeps later batches from overtaking it.
    const mayWait = error instanceof ApiError && error.code === 'NO_LEADER' && hasProducer(batch);
    const successor = mayWait ? await leaders.successorOf(replica) : undefined;
    throw successor === undefined ? error : ledBy(successor);
  });
}

export async function openOnReplica(
  replica: ServedLog,
  { name, group, groupEpoch, isTemporary }: ProducerRequest,
  { principal, signal }: Caller,
): Promise<OpenedProducer> {
  const subject = ownerOf(principal, group);
  const options = { subject, name, groupEpoch, isTemporary: isTemporary && group === undefined, signal };
  return await withApiErrors(replica.openProducer(options));
}

/** The owner of a producer. No client has a subject that begins with `#`. */
export function ownerOf(principal: Principal, group?: string): string {
  return group === undefined ? subjectOf(principal) : `#group:${group}`;
}

/** @param batch not checked yet: a member that does not lead refuses it unread */
export function hasProducer(batch: Buffer): boolean {
  try {
    return producerIdOf(batch) !== 0;
  } catch {
    return false;
  }
}

/** @param batch not checked yet */
export function isUnstamped(batch: Buffer): boolean {
  return batch.length >= headerBytes && indexOf(batch) === 0;
}

/**
 * The batch for another attempt. A leader may have stamped it before it lost its leadership, and
 * may still be writing or sending those bytes.
 */
export function unstamped(batch: Buffer): Buffer {
  if (indexOf(batch) === 0) return batch;
  const copy = Buffer.from(batch);
  stampBatch(copy, { index: 0, term: 0, baseOffset: 0, appendTime: 0 });
  return copy;
}

/** Encodes a record of a client that sends single records. @throws ApiError if it is too large */
export function batchOf(value: Uint8Array): Buffer {
  try {
    return encodeBatch([{ value }], { batchBytesMax: batchBytesMaxLargest });
  } catch (error) {
    throw toApiError(error);
  }
}
