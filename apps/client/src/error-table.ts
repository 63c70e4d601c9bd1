import type { ApiErrorCode } from '@commitlog/api/client';

/**
 * Error codes, for programs to act on. `commitlog errors CODE` and the SDK's reference explain
 * them. Codes are never renamed. Later versions may add some.
 */
export type CommitlogErrorCode =
  | 'INVALID_ARGUMENT'
  | 'TOO_LARGE'
  | 'OFFSET_MISMATCH'
  | 'LOG_CLOSED'
  | 'OFFSET_OUT_OF_RANGE'
  | 'RECORD_COMPACTED'
  | 'RECORD_ABORTED'
  | 'COMPACTION_FAILED'
  | 'LOG_NOT_FOUND'
  | 'LOG_EXISTS'
  | 'DELETION_PENDING'
  | 'GROUP_NOT_FOUND'
  | 'GROUP_IN_USE'
  | 'PERMISSION_DENIED'
  | 'UNAUTHENTICATED'
  | 'PRODUCER_FENCED'
  | 'PRODUCER_FAILED'
  | 'PRODUCER_FORGOTTEN'
  | 'OVERLOADED'
  | 'NO_SPACE'
  | 'LIMIT_REACHED'
  | 'DEADLINE_EXCEEDED'
  | 'UNAVAILABLE'
  | 'ABORTED'
  | 'CLOSED'
  | 'DAMAGED'
  | 'UNSUPPORTED'
  | 'HANDLER_FAILED'
  | 'INTERNAL';

/** One row of the error table. */
interface ErrorKind {
  readonly meaning: string;
  /** The errors of a server that get this code. Those that no row names are `INTERNAL`. */
  readonly serverCodes?: readonly ApiErrorCode[];
  /** The error stays until a program, its settings or its permissions change. */
  readonly isFinal?: true;
  /** Every error with this code is `retryable`. */
  readonly isRetryable?: true;
}

/** Every error of the SDK. `commitlog errors` and docs/reference/sdk.md show this table. */
export const sdkErrorTable: Readonly<Record<CommitlogErrorCode, ErrorKind>> = {
  INVALID_ARGUMENT: {
    meaning: 'an argument or a setting is invalid',
    serverCodes: ['INVALID_REQUEST', 'INVALID_LOG_NAME', 'INVALID_OFFSET', 'INVALID_ARGUMENT'],
    isFinal: true,
  },
  TOO_LARGE: {
    meaning: "an append exceeds the cluster's limit (8 MiB by default), or a table exceeds its `maxBytes`",
    serverCodes: ['MESSAGE_TOO_LARGE'],
    isFinal: true,
  },
  OFFSET_MISMATCH: {
    meaning: 'the log does not end at the expected offset: see `log`, `expected` and `actual`',
    serverCodes: ['OFFSET_MISMATCH'],
  },
  LOG_CLOSED: {
    meaning: 'the log was closed, and accepts no more records: `end` is the offset after its last one',
    serverCodes: ['LOG_CLOSED'],
    isFinal: true,
  },
  OFFSET_OUT_OF_RANGE: {
    meaning:
      'there is no record at `offset`, or retention has removed it: see `start` and `end`. With `logWentBack`, the log has lost records that the read has passed',
    serverCodes: ['OFFSET_OUT_OF_RANGE'],
  },
  RECORD_COMPACTED: {
    meaning: 'compaction has removed the record that `get` asks for: its key has a newer one, or was deleted',
  },
  RECORD_ABORTED: { meaning: 'the offset that `get` asks for is in a blank, and has no record' },
  COMPACTION_FAILED: {
    meaning: 'the leader could not compact the log, for example without disk space',
    isRetryable: true,
  },
  LOG_NOT_FOUND: { meaning: 'the log does not exist', serverCodes: ['LOG_NOT_FOUND'], isFinal: true },
  LOG_EXISTS: {
    meaning: 'there is a log with this name and other settings, or the name of a deleted log is taken',
    serverCodes: ['LOG_EXISTS'],
  },
  DELETION_PENDING: {
    meaning: 'a deleted log with this name has no quorum. Start its nodes, or pass `force: true`',
    serverCodes: ['DELETION_PENDING'],
  },
  GROUP_NOT_FOUND: { meaning: 'the consumer group does not exist', serverCodes: ['GROUP_NOT_FOUND'] },
  GROUP_IN_USE: { meaning: 'the group has members, which you must stop first', serverCodes: ['GROUP_IN_USE'] },
  PERMISSION_DENIED: {
    meaning: "the certificate's subject has no grant for this action. The error does not tell whether the log exists",
    serverCodes: ['PERMISSION_DENIED'],
    isFinal: true,
  },
  UNAUTHENTICATED: { meaning: 'the certificate proves no identity', serverCodes: ['UNAUTHENTICATED'], isFinal: true },
  PRODUCER_FENCED: {
    meaning: 'the producer was opened again under its name, and only the newest one can append',
    serverCodes: ['PRODUCER_FENCED'],
  },
  PRODUCER_FAILED: {
    meaning:
      'another append of this producer failed: see `cause`. To avoid a gap, it accepts no more records, so open another',
  },
  PRODUCER_FORGOTTEN: {
    meaning:
      'the log has forgotten the producer, because it has too many, or after an hour without a batch. Open another',
    serverCodes: ['UNKNOWN_PRODUCER', 'SEQUENCE_GAP'],
  },
  OVERLOADED: {
    meaning:
      "too many appends are waiting in this process or at the leader, or a loop over a table's `changes` has fallen too far behind",
    serverCodes: ['OVERLOADED'],
  },
  NO_SPACE: {
    meaning: "the servers' disks are full, and the record was not appended. Reads continue",
    serverCodes: ['NO_SPACE'],
  },
  LIMIT_REACHED: {
    meaning:
      'the cluster has its maximum number of logs, or of groups and cursors; or a `lookup` has used its `maxBytes`',
    serverCodes: ['RESOURCE_EXHAUSTED'],
  },
  DEADLINE_EXCEEDED: {
    meaning: 'the call did not finish within the deadline: the message and `cause` name the last problem',
    serverCodes: ['DEADLINE_EXCEEDED'],
  },
  UNAVAILABLE: {
    meaning:
      "no suitable server responded in time, or the TLS settings do not match the server's: see `cause`. With `archive`, the servers cannot read archived records",
    serverCodes: ['NOT_LEADER', 'NO_LEADER', 'STOPPING', 'NODE_FAILED', 'OUTCOME_UNKNOWN', 'UNAVAILABLE'],
  },
  ABORTED: { meaning: 'your program aborted the signal, whose reason is the `cause`' },
  CLOSED: { meaning: 'your program called `close()`' },
  DAMAGED: {
    meaning: 'the data is not a valid batch, or the codec cannot decode the value at `offset`',
    serverCodes: ['DATA_LOSS'],
  },
  UNSUPPORTED: {
    meaning:
      'the servers must run a newer release for this, or the state of the cluster does not allow it. The message says what to do',
    serverCodes: ['UNIMPLEMENTED', 'FAILED_PRECONDITION'],
    isFinal: true,
  },
  HANDLER_FAILED: { meaning: 'a handler or callback of a consumer has failed, and the consumer stopped: see `cause`' },
  INTERNAL: { meaning: 'a server sent an unexpected error: see `cause`' },
};
