/** Error codes, for programs to act on. Codes are never renamed. Later versions may add some. */
export type CommitlogErrorCode =
  /** An argument or a setting is invalid. */
  | 'INVALID_ARGUMENT'
  /**
   * The record is larger than the cluster accepts, with its key and headers: 8 MiB by default, and
   * 1 MiB in clusters of the first release. Or a table is larger than its `maxBytes`.
   */
  | 'TOO_LARGE'
  /**
   * The log does not end at the offset that a conditional append expected: see `log`,
   * `expected` and `actual`.
   */
  | 'OFFSET_MISMATCH'
  /** The log was closed, and accepts no more records: `end` is the offset after its last one. */
  | 'LOG_CLOSED'
  /**
   * There is no record at `offset`. Readable offsets are `start` ≤ offset < `end`. Or the log has
   * lost records that a read has passed: see `logWentBack`.
   */
  | 'OFFSET_OUT_OF_RANGE'
  /** Compaction has removed the record at `offset`: its key has a newer one, or was deleted. */
  | 'RECORD_COMPACTED'
  /** The record at `offset` was aborted, so the offset stays without a record. */
  | 'RECORD_ABORTED'
  /** The leader of a log could not compact it. The message says why. */
  | 'COMPACTION_FAILED'
  | 'LOG_NOT_FOUND'
  /** There is a log with this name and other settings, or the name of a deleted log is taken. */
  | 'LOG_EXISTS'
  /** A deleted log with this name has no quorum, so the name is not free yet. */
  | 'DELETION_PENDING'
  | 'GROUP_NOT_FOUND'
  /** The consumer group has members: stop them first. */
  | 'GROUP_IN_USE'
  /**
   * The certificate's subject has no grant for this action. The error does not tell whether the log
   * exists.
   */
  | 'PERMISSION_DENIED'
  /** The certificate proves no identity. */
  | 'UNAUTHENTICATED'
  /** The producer was opened again under its name. Only the newest producer can append. */
  | 'PRODUCER_FENCED'
  /**
   * Another append of this producer failed: see `cause`. To avoid a gap, the producer accepts no
   * more records. Open another.
   */
  | 'PRODUCER_FAILED'
  /** The log forgot the producer, because it has too many, or after an hour without a batch. */
  | 'PRODUCER_FORGOTTEN'
  /** Too many appends, or changes of a table, are waiting in this process. */
  | 'OVERLOADED'
  /**
   * The servers' disks are full: the record was not appended. Reads continue, and appends do once
   * an operator has made room.
   */
  | 'NO_SPACE'
  /**
   * The cluster has its maximum number of logs, or of groups and cursors: delete some. Or a lookup
   * has used its `maxBytes`.
   */
  | 'LIMIT_REACHED'
  /** The call did not finish within the deadline. The message and `cause` name the last problem. */
  | 'DEADLINE_EXCEEDED'
  /** No suitable server was reached within the deadline. */
  | 'UNAVAILABLE'
  /** The signal was aborted. Its reason is the `cause`. */
  | 'ABORTED'
  /** The log or the producer was closed. */
  | 'CLOSED'
  /** A server sent data that is not a valid record batch, or was changed since it was appended. */
  | 'DAMAGED'
  /**
   * The cluster cannot do this until all of its servers run a newer release, or its state does not
   * allow it: for example, the dead-letter log belongs to an earlier log with the same name.
   */
  | 'UNSUPPORTED'
  /** A handler or callback of a consumer has failed, and the consumer stopped: see `cause`. */
  | 'HANDLER_FAILED'
  /** A server sent an unexpected error: see `cause`. */
  | 'INTERNAL';

/**
 * Outcome of a failed append. `not-applied`: the record is not in the log and never will be.
 * `unknown`: it may be in the log, or arrive there later. The outcome of a `log.append` is final
 * once a later `append` of the same object succeeds. That of a producer is final once another
 * producer with its name and subject is open. Then a linearizable read shows it.
 */
export type AppendOutcome = 'not-applied' | 'unknown';

/**
 * Why archived records cannot be read. `unavailable`: the bucket is down or slow, or denies access.
 * `damaged`: an object is missing or damaged, and `continueAt` is the offset after its records.
 */
export type ArchiveProblem =
  | { readonly problem: 'unavailable' }
  | { readonly problem: 'damaged'; readonly continueAt: number };

/** The values behind an error. */
export interface CommitlogErrorValues {
  readonly outcome?: AppendOutcome | undefined;
  readonly retryable?: boolean | undefined;
  readonly offset?: number | undefined;
  readonly log?: string | undefined;
  readonly expected?: number | undefined;
  readonly actual?: number | undefined;
  readonly start?: number | undefined;
  readonly end?: number | undefined;
  readonly partition?: number | undefined;
  readonly logWentBack?: boolean | undefined;
  readonly archive?: ArchiveProblem | undefined;
  readonly cause?: unknown;
}

/** The only error that this library throws or rejects with. */
export class CommitlogError extends Error {
  readonly code: CommitlogErrorCode;
  /** For a failed append: whether the record is in the log. */
  declare readonly outcome?: AppendOutcome;
  /**
   * The call may succeed later, and can be repeated unchanged. An append has had no effect. A call
   * that manages logs or groups may still take effect, so repeat it before you rely on the result.
   */
  readonly retryable: boolean;
  /** The requested offset. For a read that failed, the offset at which to continue. */
  declare readonly offset?: number;
  /** For `OFFSET_MISMATCH`: the name of the log, or of the partition. */
  declare readonly log?: string;
  /** For `OFFSET_MISMATCH`: the offset that the append expected. */
  declare readonly expected?: number;
  /** For `OFFSET_MISMATCH`: the offset of the next record. */
  declare readonly actual?: number;
  /** For `OFFSET_OUT_OF_RANGE`: the first readable offset. */
  declare readonly start?: number;
  /** For `OFFSET_OUT_OF_RANGE` and `LOG_CLOSED`: the offset after the last record. */
  declare readonly end?: number;
  /** The number of the partition that is missing, or whose read has failed. */
  declare readonly partition?: number;
  /**
   * For `OFFSET_OUT_OF_RANGE`: a recovery or a restore has removed records before `offset`, and new
   * ones get their offsets. Do not continue at `offset`.
   */
  declare readonly logWentBack?: boolean;
  /** For `UNAVAILABLE`: the servers respond, but cannot read the log's archive. */
  declare readonly archive?: ArchiveProblem;

  constructor(code: CommitlogErrorCode, message: string, values: CommitlogErrorValues = {}) {
    super(message, values.cause === undefined ? undefined : { cause: values.cause });
    this.name = 'CommitlogError';
    this.code = code;
    this.retryable = values.retryable ?? false;
    const { outcome, offset, log, expected, actual, start, end, partition, logWentBack, archive } = values;
    const all = { outcome, offset, log, expected, actual, start, end, partition, logWentBack, archive };
    // Set only existing values, so that a printed error shows no others.
    for (const [name, value] of Object.entries(all)) {
      if (value !== undefined) Object.defineProperty(this, name, { value, enumerable: true });
    }
  }
}
