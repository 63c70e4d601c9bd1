import { type ApiErrorCode, type ErrorKind, errorTable, isApiErrorCode } from './error-table.js';
import type { Any } from './generated/google/protobuf/any.js';
import { type GrpcCodeName, grpcCodes } from './grpc-code.js';

/** The leader's id and address, for a client that asked another node. */
export interface LeaderHint {
  readonly id: string;
  /** `host:port`. */
  readonly address: string;
}

/** Optional values of an {@link ApiError}. */
export interface ApiErrorValues {
  /** Sent as `ErrorInfo.metadata`, numbers in decimal. Keep it short: it travels in a header. */
  readonly metadata?: Readonly<Record<string, string | number | bigint>> | undefined;
  readonly leader?: LeaderHint | undefined;
  /** Delay before a retry, in ms: 0 to 2^53−1. */
  readonly retryAfterMs?: number | undefined;
  /** The received code, if this version does not know it. Default: `code`. */
  readonly reason?: string | undefined;
  /** Details of other domains, unchanged. */
  readonly others?: readonly Any[] | undefined;
  /** gRPC status number, if an older contract needs another one than {@link errorTable} has. */
  readonly status?: number | undefined;
  readonly cause?: unknown;
}

/** The only error that servers send and that clients of this package throw. */
export class ApiError extends Error {
  readonly code: ApiErrorCode;
  /**
   * The received code. It differs from `code` if a newer server sent a code that this version does
   * not know.
   */
  readonly reason: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly leader: LeaderHint | undefined;
  readonly retryAfterMs: number | undefined;
  readonly others: readonly Any[];
  /** gRPC status number, as sent or received. */
  readonly status: number;

  /** @throws TypeError for an unknown code; RangeError for a `retryAfterMs` outside its range */
  constructor(code: ApiErrorCode, message: string, values: ApiErrorValues = {}) {
    super(message, values.cause === undefined ? undefined : { cause: values.cause });
    if (!isApiErrorCode(code)) throw new TypeError(`"${code}" is not a valid code of an ApiError`);
    const { retryAfterMs = 0 } = values;
    if (!(retryAfterMs >= 0 && retryAfterMs <= Number.MAX_SAFE_INTEGER)) {
      throw new RangeError(`retryAfterMs must be 0 to 2^53−1, got ${retryAfterMs}`);
    }
    this.name = 'ApiError';
    this.code = code;
    this.reason = values.reason ?? code;
    const leader = values.leader;
    const hint = leader === undefined ? {} : { leader_id: leader.id, leader_address: leader.address };
    const metadata = Object.entries({ ...values.metadata, ...hint }).map(([key, value]) => [key, `${value}`]);
    this.metadata = Object.fromEntries(metadata);
    this.leader = leader;
    this.retryAfterMs = values.retryAfterMs;
    this.others = values.others ?? [];
    this.status = values.status ?? grpcCodes[errorTable[code].grpc];
  }

  /** Name of the gRPC code that {@link errorTable} has for this error. */
  get grpc(): GrpcCodeName {
    return errorTable[this.code].grpc;
  }

  /** Whether the same call can be retried: see {@link ErrorKind.retry}. */
  get retry(): ErrorKind['retry'] {
    return errorTable[this.code].retry;
  }
}

/** There is no record at `offset`: readable offsets have `start` ≤ offset < `end`. */
export function offsetOutOfRange(offset: number, bounds: { readonly start: number; readonly end: number }): ApiError {
  const { start, end } = bounds;
  const readable =
    start === end ? `the log is empty and its next offset is ${end}` : `the log has ${start} to ${end - 1}`;
  return new ApiError('OFFSET_OUT_OF_RANGE', `there is no record at offset ${offset}: ${readable}`, {
    metadata: { offset, start, end },
  });
}

/** This node is not the leader. Without a known leader, the error is `NO_LEADER`. */
export function notLeader(leader: LeaderHint | undefined, retryAfterMs?: number): ApiError {
  if (leader === undefined) {
    return new ApiError('NO_LEADER', 'the cluster has no leader at the moment: try again', { retryAfterMs });
  }
  const text = `this request needs the leader, which is "${leader.id}" at ${leader.address}`;
  return new ApiError('NOT_LEADER', text, { leader, retryAfterMs });
}

/** The error that a client gets for a defect: only the id of the entry in the server's log. */
export function internalError(id: string): ApiError {
  return new ApiError('INTERNAL', `internal error ${id}: the log of the server explains it`, { metadata: { id } });
}
