import { ApiError, notLeader, offsetOutOfRange } from '@commitlog/api';
import { nodeOf } from '@commitlog/raft';
import { BatchError } from '@commitlog/record';
import { ReplicatedLogError } from '@commitlog/replicated-log';

/**
 * Retry delay that clients of an overloaded server, or of a cluster without a leader, are given.
 */
const retryAfterMs = 100;

/**
 * Converts an error of the log to the error that a client gets, with the values that the client
 * needs to continue. Other errors are returned unchanged: the server reports them as internal
 * errors.
 */
export function toApiError(error: unknown): unknown {
  if (error instanceof BatchError) {
    const metadata = { problem: error.code, ...(error.at !== undefined && { at: error.at }) };
    return new ApiError('INVALID_BATCH', error.message, { metadata, cause: error });
  }
  if (!(error instanceof ReplicatedLogError)) return error;
  const { message, cause, expected = 0, actual = 0, field } = error;
  const values = { ...(cause !== undefined && { cause }) };
  switch (error.code) {
    case 'too-large': {
      const advice = 'send smaller records, or raise the limit with `commitlog cluster record-limit SIZE`';
      return new ApiError('MESSAGE_TOO_LARGE', `${message}; ${advice}`, { ...values, metadata: { limit: expected } });
    }
    case 'not-leader':
      return error.leader ? ledBy(nodeOf(error.leader)) : notLeader(undefined, retryAfterMs);
    case 'not-applied':
    case 'metadata-mismatch':
    case 'unconfirmed':
      if (!error.isOfBucket) return new ApiError('NO_LEADER', message, { ...values, retryAfterMs });
      // After `UNAVAILABLE`, a read goes to another replica, which may still reach the bucket.
      return new ApiError('UNAVAILABLE', message, { ...values, retryAfterMs, metadata: { archive: 'unavailable' } });
    case 'no-space':
      return new ApiError('NO_SPACE', message, values);
    case 'overloaded':
      return new ApiError('OVERLOADED', message, { ...values, retryAfterMs });
    case 'unknown':
      return new ApiError('OUTCOME_UNKNOWN', message, values);
    case 'offset-mismatch':
      return new ApiError('OFFSET_MISMATCH', message, { ...values, metadata: { expected, actual } });
    case 'log-closed':
      return new ApiError('LOG_CLOSED', message, { ...values, metadata: { end: error.end ?? 0 } });
    case 'unknown-producer':
      return new ApiError('UNKNOWN_PRODUCER', message, values);
    case 'fenced':
      return new ApiError('PRODUCER_FENCED', message, { ...values, metadata: { epoch: expected, found: actual } });
    case 'sequence-gap':
      return new ApiError('SEQUENCE_GAP', message, { ...values, metadata: { expected, found: actual } });
    case 'sequence-stale':
      return new ApiError('SEQUENCE_FORGOTTEN', message, { ...values, metadata: { expected, found: actual } });
    case 'out-of-range':
      return offsetOutOfRange(error.requested ?? 0, { start: error.first ?? 0, end: error.end ?? 0 });
    case 'damaged':
      if (error.continueAt === undefined) return new ApiError('UNAVAILABLE', message, values);
      return archiveDamaged(message, error.continueAt, cause);
    case 'invalid':
      return new ApiError('INVALID_REQUEST', message, {
        ...values,
        ...(field !== undefined && { metadata: { field } }),
      });
    case 'closed':
      return new ApiError('STOPPING', message, values);
    case 'failed':
      return new ApiError('NODE_FAILED', message, values);
  }
}

/** The error for a missing or damaged object, whose records end before `continueAt`. */
export function archiveDamaged(message: string, continueAt: number, cause: unknown): ApiError {
  return new ApiError('UNAVAILABLE', message, { cause, metadata: { archive: 'damaged', continue_at: continueAt } });
}

/** Converts the errors of a replica on this node. */
export async function withApiErrors<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw toApiError(error);
  }
}

/** `NOT_LEADER`, with the id of the leader's node. */
export function ledBy(node: string, delayMs?: number): ApiError {
  const message = `this request needs the leader, which is "${node}"`;
  return new ApiError('NOT_LEADER', message, { metadata: { leader_id: node }, retryAfterMs: delayMs });
}

/**
 * Gives `NOT_LEADER` the address at which the clients of a listener reach the leader. Without one,
 * the error becomes `NO_LEADER`. Other errors are returned unchanged.
 */
export function withAddress<E>(error: E, addressOf: (node: string) => string | undefined): E | ApiError {
  const id = error instanceof ApiError && error.code === 'NOT_LEADER' ? error.metadata.leader_id : undefined;
  if (id === undefined) return error;
  const address = addressOf(id);
  if (address === undefined) return notLeader(undefined, retryAfterMs);
  return notLeader({ id, address }, (error as ApiError).retryAfterMs);
}

/** The error for a client that cannot read a compacted log. */
export function gapsRefused(log: string): ApiError {
  const message = `log "${log}" is compacted, so its offsets have gaps, which this client does not accept: upgrade the SDK or the command line, or set accepts_gaps in gRPC's Read and Sync`;
  return new ApiError('FAILED_PRECONDITION', message, { metadata: { log, problem: 'compacted' } });
}

/** The error for a log without a replica that can answer. */
export function unstored(name: string): ApiError {
  return new ApiError('UNAVAILABLE', `no node stores log "${name}" at present: try again`, { retryAfterMs });
}

/** Whether a log does not exist, and no partitioned log reserves its name. */
export function isMissing(error: unknown): boolean {
  return error instanceof ApiError && error.code === 'LOG_NOT_FOUND' && error.metadata.partitioned === undefined;
}

/** Whether another node may have an answer. */
export function isNoAnswer(error: unknown): error is ApiError {
  return error instanceof ApiError && ['UNAVAILABLE', 'STOPPING', 'NODE_FAILED'].includes(error.code);
}
