import { ApiError, type ApiErrorCode, sourceNameOf } from '@commitlog/api';
import { MissingStream } from '@commitlog/broker';
import { StreamError, type StreamErrorCode } from '@commitlog/http';

const codes: Partial<Readonly<Record<ApiErrorCode, StreamErrorCode>>> = {
  LOG_NOT_FOUND: 'not-found',
  LOG_EXISTS: 'exists',
  LOG_CLOSED: 'closed',
  OFFSET_OUT_OF_RANGE: 'trimmed',
  INVALID_LOG_NAME: 'invalid',
  INVALID_REQUEST: 'invalid',
  PERMISSION_DENIED: 'forbidden',
  MESSAGE_TOO_LARGE: 'too-large',
};

/** Errors after which the same request may succeed. */
const passing: ReadonlySet<ApiErrorCode> = new Set([
  'NO_LEADER',
  'NOT_LEADER',
  'UNAVAILABLE',
  'STOPPING',
  'NODE_FAILED',
  'OVERLOADED',
  'RESOURCE_EXHAUSTED',
  'NO_SPACE',
  'OUTCOME_UNKNOWN',
  'DEADLINE_EXCEEDED',
  'DELETION_PENDING',
  // A node still runs an older release.
  'FAILED_PRECONDITION',
]);

/**
 * Runs an operation on the logs, and converts its errors to those of the HTTP gateway.
 *
 * @throws StreamError; errors that are defects are thrown unchanged
 */
export async function withStreamErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw streamErrorOf(error);
  }
}

export function streamErrorOf(cause: unknown): unknown {
  if (cause instanceof MissingStream) {
    if (cause.hasForks) return new StreamError('deleted', cause.message);
    // A new stream with such a name would hide the dead letters of partitions.
    const advice =
      sourceNameOf(String(cause.metadata.log)) !== undefined
        ? 'a log gets a dead-letter stream with its first letter, and each partition has its own: NAME/0.dead and so on'
        : 'create it with PUT';
    return new StreamError('not-found', `${cause.message}: ${advice}`);
  }
  if (!(cause instanceof ApiError)) return cause;
  const { message, retryAfterMs } = cause;
  const code = passing.has(cause.code) ? 'unavailable' : codes[cause.code];
  if (code === undefined) return cause;
  return new StreamError(code, message, { cause, ...(retryAfterMs !== undefined && { retryAfterMs }) });
}
