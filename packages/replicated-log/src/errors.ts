import { inspect } from 'node:util';
import type { MemberId, ProposalOutcome } from '@commitlog/raft';

/** Error codes, for programs. The message explains the problem and the remedy. */
export type ReplicatedLogErrorCode =
  /**
   * This member is not the leader. `leader` is, if it is known. Nothing was appended: send the
   * append there.
   */
  | 'not-leader'
  /**
   * Too many appends are waiting. Nothing was appended: wait until some are done, and try again.
   */
  | 'overloaded'
  /**
   * The batch is larger than the log accepts at present: `expected` is the limit, `actual` its
   * size. Nothing was appended.
   */
  | 'too-large'
  /**
   * The disk of the leader, or those of a quorum, are full. Nothing was appended: trim the log, or
   * free some space. Reads continue.
   */
  | 'no-space'
  /**
   * Leadership changed before the batch was committed. It is not in the log, and never will be:
   * append it again.
   */
  | 'not-applied'
  /**
   * The batch may or may not be in the log. Append it again with the same producer and sequence:
   * then it is in the log once.
   */
  | 'unknown'
  /**
   * The log does not end at the expected offset: see `expected` and `actual`. Nothing was appended:
   * read the new records first.
   */
  | 'offset-mismatch'
  /** The log does not have the expected metadata. Nothing was appended: read the metadata again. */
  | 'metadata-mismatch'
  /** The log was closed, and ends at `end`. Nothing was appended, and nothing ever will be. */
  | 'log-closed'
  /**
   * The producer id is unknown: it was never issued, belongs to another subject, or was forgotten.
   * Open the producer again.
   */
  | 'unknown-producer'
  /**
   * The producer was opened again under its name. `expected` is the current epoch, `actual` the
   * batch's epoch.
   */
  | 'fenced'
  /**
   * Batches before this one are missing. `expected` is the next sequence, `actual` the batch's.
   * Nothing was appended: send the missing batches first.
   */
  | 'sequence-gap'
  /**
   * The batch is older than the remembered batches of its producer, or has other boundaries than
   * when it was first sent. `expected` is the next sequence, `actual` the batch's. The batch was
   * not appended now; whether it was appended earlier is unknown.
   */
  | 'sequence-stale'
  /** There is no record at `requested`. The log has offsets from `first` to before `end`. */
  | 'out-of-range'
  /**
   * No leader confirmed in time a linearizable read, or a read past the end that this member knows.
   * Or the bucket with archived records is unavailable: see `isOfBucket`. Try again, or read from
   * another member.
   */
  | 'unconfirmed'
  /**
   * The requested batches cannot be read on this member, and are being fetched from the others. Try
   * again, or read from another member. For archived records, the message names their object, and
   * `continueAt` is the offset after it.
   */
  | 'damaged'
  /**
   * A setting or argument is outside its range. If the caller of an RPC chose it, `field` names it.
   */
  | 'invalid'
  /** The log was closed here, or this member was stopped. Nothing was appended. */
  | 'closed'
  /** This member has failed permanently: see `cause`. */
  | 'failed';

/** The values of an error. Each code sets the values that its description names. */
export interface ReplicatedLogErrorFields {
  readonly leader?: MemberId | null;
  readonly expected?: number;
  readonly actual?: number;
  readonly requested?: number;
  readonly field?: string;
  /** Offset of the first record. */
  readonly first?: number;
  /** The offset that the next record will have. */
  readonly end?: number;
  /** The bucket has failed, and not the Raft group. */
  readonly isOfBucket?: boolean;
  /** The offset after a missing or damaged object of the archive. */
  readonly continueAt?: number;
}

/**
 * The error class of {@link ReplicatedLog}. Invalid batches throw a `BatchError` instead, and
 * aborted signals their reason.
 */
export class ReplicatedLogError extends Error implements ReplicatedLogErrorFields {
  readonly code: ReplicatedLogErrorCode;
  declare readonly leader?: MemberId | null;
  declare readonly expected?: number;
  declare readonly actual?: number;
  declare readonly requested?: number;
  declare readonly field?: string;
  declare readonly first?: number;
  declare readonly end?: number;
  declare readonly isOfBucket?: boolean;
  declare readonly continueAt?: number;

  constructor(
    code: ReplicatedLogErrorCode,
    message: string,
    options: ReplicatedLogErrorFields & { readonly cause?: unknown } = {},
  ) {
    const { cause, ...fields } = options;
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'ReplicatedLogError';
    this.code = code;
    Object.assign(this, fields);
  }
}

export function notLeader(leader: MemberId | null): ReplicatedLogError {
  const hint = leader === null ? 'no leader is known: try again in a moment' : `ask ${leader}`;
  return new ReplicatedLogError('not-leader', `this member is not the leader, so nothing was appended: ${hint}`, {
    leader,
  });
}

export function frozen(): ReplicatedLogError {
  const message = 'the log moves to another Raft group, so nothing was appended: try again in a moment';
  return new ReplicatedLogError('not-leader', message, { leader: null });
}

export function metadataMismatch(): ReplicatedLogError {
  const message = 'the metadata of the log has changed, so nothing was appended: try again';
  return new ReplicatedLogError('metadata-mismatch', message);
}

export function removed(end: number): ReplicatedLogError {
  return new ReplicatedLogError('log-closed', 'the log was removed, so nothing was appended: use another log', { end });
}

export function moved(): ReplicatedLogError {
  return new ReplicatedLogError('unconfirmed', 'the log has moved to another Raft group: find it again');
}

export function noBucket(): ReplicatedLogError {
  const message = 'these records are archived, and this member was opened without a bucket: read from another member';
  return new ReplicatedLogError('unconfirmed', message, { isOfBucket: true });
}

export function closed(): ReplicatedLogError {
  return new ReplicatedLogError(
    'closed',
    'the log was closed on this member, and nothing was appended or read: open it again',
  );
}

export function failed(cause: unknown): ReplicatedLogError {
  const message = 'this member has failed, and no longer serves appends or reads: use another member';
  return new ReplicatedLogError('failed', message, { cause });
}

/** Converts the outcome of a proposal to an error. */
export function outcomeError(outcome: Exclude<ProposalOutcome, { kind: 'committed' }>): ReplicatedLogError {
  if (outcome.kind === 'unknown') {
    const message = `it is unknown whether this was appended: ${outcome.reason}. Append it again, with the same producer and sequence`;
    return new ReplicatedLogError('unknown', message);
  }
  switch (outcome.reason) {
    case 'not-leader':
      return notLeader(outcome.leader);
    case 'transferring':
      return new ReplicatedLogError(
        'not-leader',
        'leadership is being transferred, so nothing was appended: try again in a moment',
        { leader: null },
      );
    case 'overloaded':
      return new ReplicatedLogError(
        'overloaded',
        'too many appends wait for a quorum or for a slow follower, so nothing was appended: try again later',
      );
    case 'no-space':
      return new ReplicatedLogError(
        'no-space',
        'the disk of the leader, or those of a quorum, are full, so nothing was appended: free some space, compact the log if it is a compacted one, or trim it otherwise',
      );
    default:
      return new ReplicatedLogError(
        'not-applied',
        'leadership changed before this was committed, and it is not in the log: append it again',
        { leader: outcome.leader },
      );
  }
}

/** The caller must request the batches from other members. */
export function damaged(
  { firstIndex, lastIndex }: { readonly firstIndex: number; readonly lastIndex: number },
  cause: unknown,
): ReplicatedLogError {
  const message = `batches ${firstIndex} to ${lastIndex} cannot be read on this member, and are fetched from others: try again, or read elsewhere`;
  return new ReplicatedLogError('damaged', message, { cause });
}

export function requireInteger(name: string, value: number): void {
  if (Number.isSafeInteger(value) && value >= 0) return;
  throw new ReplicatedLogError('invalid', `${name}: expected a whole number from 0 to 2^53-1, got ${inspect(value)}`);
}
