import type { CommitlogErrorCode } from './error-table.js';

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
  { readonly problem: 'unavailable' } | { readonly problem: 'damaged'; readonly continueAt: number };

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
