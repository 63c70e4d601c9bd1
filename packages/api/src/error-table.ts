import type { GrpcCodeName } from './grpc-code.js';

/** One row of the error table. */
export interface ErrorKind {
  readonly grpc: Exclude<GrpcCodeName, 'OK'>;
  /**
   * Whether a client can send the same call again. `yes`: nothing was changed. `idempotent`: the
   * call may have taken effect, so retry only calls that are safe to repeat, such as a batch of an
   * opened producer. `no`: the same call fails again.
   */
  readonly retry: 'yes' | 'idempotent' | 'no';
  /** The cause, and the keys of `ErrorInfo.metadata` that come with it. */
  readonly meaning: string;
}

const kind = (grpc: ErrorKind['grpc'], retry: ErrorKind['retry'], meaning: string): ErrorKind => ({
  grpc,
  retry,
  meaning,
});

/** Error codes, for programs to act on. They include the names of gRPC's own codes. */
export type ApiErrorCode =
  | 'MALFORMED_MESSAGE'
  | 'INVALID_REQUEST'
  | 'INVALID_LOG_NAME'
  | 'INVALID_OFFSET'
  | 'INVALID_BATCH'
  | 'OFFSET_OUT_OF_RANGE'
  | 'RECORD_ABORTED'
  | 'LOG_NOT_FOUND'
  | 'LOG_EXISTS'
  | 'DELETION_PENDING'
  | 'GROUP_NOT_FOUND'
  | 'GROUP_IN_USE'
  | 'MEMBER_NOT_FOUND'
  | 'MEMBER_EXISTS'
  | 'GOSSIP_KEY_NOT_FOUND'
  | 'OFFSET_MISMATCH'
  | 'LOG_CLOSED'
  | 'UNKNOWN_PRODUCER'
  | 'PRODUCER_FENCED'
  | 'SEQUENCE_GAP'
  | 'SEQUENCE_FORGOTTEN'
  | 'CHANGE_IN_PROGRESS'
  | 'GOSSIP_KEY_IN_USE'
  | 'WRONG_CLUSTER'
  | 'WRONG_NODE'
  | 'PROTOCOL_MISMATCH'
  | 'NOT_LEADER'
  | 'NO_LEADER'
  | 'STOPPING'
  | 'NODE_FAILED'
  | 'OUTCOME_UNKNOWN'
  | 'OVERLOADED'
  | 'NO_SPACE'
  | 'MESSAGE_TOO_LARGE'
  | Exclude<GrpcCodeName, 'OK'>;

/**
 * Every error that a client can receive. On the wire, the code is the `reason` of a
 * `google.rpc.ErrorInfo` with the domain `commitlog`. Codes are never renamed and keep their gRPC
 * code. `commitlog errors` shows this table, and docs/reference/api.md all but gRPC's own codes.
 */
export const errorTable: Readonly<Record<ApiErrorCode, ErrorKind>> = {
  MALFORMED_MESSAGE: kind('INVALID_ARGUMENT', 'no', 'the message cannot be decoded'),
  INVALID_REQUEST: kind('INVALID_ARGUMENT', 'no', 'a field has an invalid value; `field` names it'),
  INVALID_LOG_NAME: kind('INVALID_ARGUMENT', 'no', 'the log name is invalid'),
  INVALID_OFFSET: kind('INVALID_ARGUMENT', 'no', 'the offset is below 0 or above 2^53−1'),
  INVALID_BATCH: kind(
    'INVALID_ARGUMENT',
    'no',
    'the record batch is invalid; `problem` names the cause, `at` the byte',
  ),
  OFFSET_OUT_OF_RANGE: kind(
    'OUT_OF_RANGE',
    'no',
    'there is no record at this offset; readable offsets are `start` ≤ offset < `end`',
  ),
  RECORD_ABORTED: kind('NOT_FOUND', 'no', 'the record at `offset` was aborted; the log continues at `continue_at`'),
  LOG_NOT_FOUND: kind('NOT_FOUND', 'no', 'the log does not exist; `log` names it'),
  LOG_EXISTS: kind('ALREADY_EXISTS', 'no', 'there is a log with this name and other settings; `log` names it'),
  DELETION_PENDING: kind(
    'FAILED_PRECONDITION',
    'no',
    'a deleted log with this name has no quorum, so the name is not free yet; `log` names it',
  ),
  GROUP_NOT_FOUND: kind('NOT_FOUND', 'no', 'the consumer group does not exist; `group` names it'),
  GROUP_IN_USE: kind('FAILED_PRECONDITION', 'no', 'the consumer group has members; `group` names it'),
  MEMBER_NOT_FOUND: kind('NOT_FOUND', 'no', 'the node is unknown; `node` names it'),
  MEMBER_EXISTS: kind('ALREADY_EXISTS', 'no', 'the node is already a member; `node` names it'),
  GOSSIP_KEY_NOT_FOUND: kind('NOT_FOUND', 'no', 'no node has a gossip key with this id'),
  OFFSET_MISMATCH: kind(
    'ABORTED',
    'no',
    'the next offset is `actual`, not the `expected` offset of this conditional append',
  ),
  LOG_CLOSED: kind(
    'FAILED_PRECONDITION',
    'no',
    'the log was closed, and accepts no more records; `end` is the offset after its last one',
  ),
  UNKNOWN_PRODUCER: kind(
    'FAILED_PRECONDITION',
    'no',
    'the producer was never opened by this subject, or was forgotten: open it again',
  ),
  PRODUCER_FENCED: kind(
    'FAILED_PRECONDITION',
    'no',
    'the producer was opened again; `epoch` is the current epoch, `found` the one in the batch',
  ),
  SEQUENCE_GAP: kind(
    'FAILED_PRECONDITION',
    'no',
    'batches before this one are missing; `expected` is the next sequence, `found` the one in the batch',
  ),
  SEQUENCE_FORGOTTEN: kind(
    'FAILED_PRECONDITION',
    'no',
    'the batch is older than the remembered batches of its producer; `expected` is the next sequence, `found` the one in the batch',
  ),
  CHANGE_IN_PROGRESS: kind('FAILED_PRECONDITION', 'yes', 'another configuration change is in progress'),
  GOSSIP_KEY_IN_USE: kind('FAILED_PRECONDITION', 'no', 'a node still encrypts with this gossip key, or lacks it'),
  WRONG_CLUSTER: kind('FAILED_PRECONDITION', 'no', 'the other node belongs to another cluster'),
  WRONG_NODE: kind('FAILED_PRECONDITION', 'no', 'the node or disk at this address is not the expected one'),
  PROTOCOL_MISMATCH: kind(
    'FAILED_PRECONDITION',
    'no',
    'a node does not know the protocol number that the cluster uses: start it with a newer release',
  ),
  NOT_LEADER: kind('UNAVAILABLE', 'yes', 'another node is the leader; `leader_id` and `leader_address` name it'),
  NO_LEADER: kind('UNAVAILABLE', 'yes', 'there is no leader at the moment'),
  STOPPING: kind('UNAVAILABLE', 'idempotent', 'this node is stopping: use another node'),
  NODE_FAILED: kind('UNAVAILABLE', 'idempotent', 'the disk of this node failed: use another node'),
  OUTCOME_UNKNOWN: kind(
    'UNKNOWN',
    'idempotent',
    'the leader changed during the append, which may or may not have taken effect',
  ),
  OVERLOADED: kind(
    'RESOURCE_EXHAUSTED',
    'yes',
    'too many calls or appends are waiting: retry after the delay in `RetryInfo`',
  ),
  NO_SPACE: kind('RESOURCE_EXHAUSTED', 'yes', 'the disk of the leader, or of a quorum, is full; reads still work'),
  MESSAGE_TOO_LARGE: kind(
    'RESOURCE_EXHAUSTED',
    'no',
    'the message is larger than `limit` bytes, as sent or decompressed',
  ),
  // gRPC's own codes, for errors that have no code above.
  CANCELLED: kind('CANCELLED', 'no', 'the caller cancelled the call, or its connection closed'),
  UNKNOWN: kind('UNKNOWN', 'idempotent', 'an error without a code of its own'),
  INVALID_ARGUMENT: kind('INVALID_ARGUMENT', 'no', 'the request is invalid'),
  DEADLINE_EXCEEDED: kind(
    'DEADLINE_EXCEEDED',
    'idempotent',
    'the deadline passed; the call may or may not have taken effect',
  ),
  NOT_FOUND: kind('NOT_FOUND', 'no', 'the requested object does not exist'),
  ALREADY_EXISTS: kind('ALREADY_EXISTS', 'no', 'the object already exists'),
  PERMISSION_DENIED: kind(
    'PERMISSION_DENIED',
    'no',
    'the caller has no grant for this action; the error does not tell whether the log exists',
  ),
  RESOURCE_EXHAUSTED: kind('RESOURCE_EXHAUSTED', 'no', 'a limit was reached'),
  FAILED_PRECONDITION: kind('FAILED_PRECONDITION', 'no', 'the call is not possible in the current state'),
  ABORTED: kind('ABORTED', 'no', 'a concurrent call interfered'),
  OUT_OF_RANGE: kind('OUT_OF_RANGE', 'no', 'the position is beyond the end'),
  UNIMPLEMENTED: kind('UNIMPLEMENTED', 'no', 'the server does not have this method'),
  INTERNAL: kind('INTERNAL', 'idempotent', "a defect of the server; `id` identifies the entry in the server's log"),
  UNAVAILABLE: kind(
    'UNAVAILABLE',
    'idempotent',
    'there is no connection, or it was lost; or the archive cannot be read: `archive` is `unavailable` or `damaged`, and records continue at `continue_at` after damage',
  ),
  DATA_LOSS: kind('DATA_LOSS', 'no', 'the data is damaged on every replica'),
  UNAUTHENTICATED: kind('UNAUTHENTICATED', 'no', 'the certificate proves no identity, or more than one'),
};

/** Whether this version knows a code that it received. */
export function isApiErrorCode(reason: string): reason is ApiErrorCode {
  return Object.hasOwn(errorTable, reason);
}
