/**
 * Why a store did not do something.
 *
 * - `not-found`: no stream has the name.
 * - `deleted`: the stream was deleted, and forks still read it.
 * - `trimmed`: the records at the offset were removed by retention, or the stream went back.
 * - `exists`: a stream with other settings has the name, or a deleted one that forks still read.
 * - `source-not-found`, `source-deleted`: the stream to fork.
 * - `content-type`: a fork must have the type of its source.
 * - `closed`: a record cannot be scheduled in a closed stream.
 * - `invalid`: a name, offset or setting is invalid; the message says which.
 * - `forbidden`: the store has an access rule of its own, which denies the request.
 * - `too-large`: a record, or the whole request.
 * - `unavailable`: no leader, a full disk or too many requests: try again after `retryAfterMs`.
 */
export type StreamErrorCode =
  | 'not-found'
  | 'deleted'
  | 'trimmed'
  | 'exists'
  | 'source-not-found'
  | 'source-deleted'
  | 'content-type'
  | 'closed'
  | 'invalid'
  | 'forbidden'
  | 'too-large'
  | 'unavailable';

/** The error class of a `StreamStore`. The message is sent to the client. */
export class StreamError extends Error {
  readonly code: StreamErrorCode;
  /** With `unavailable`. Default: 1 second. */
  readonly retryAfterMs: number | undefined;
  /** With `unavailable`: the stream that has the key of a routed append now. */
  readonly movedTo?: string | undefined;

  constructor(
    code: StreamErrorCode,
    message: string,
    {
      retryAfterMs,
      movedTo,
      ...options
    }: ErrorOptions & { readonly retryAfterMs?: number; readonly movedTo?: string } = {},
  ) {
    super(message, options);
    this.name = 'StreamError';
    this.code = code;
    this.retryAfterMs = retryAfterMs;
    this.movedTo = movedTo;
  }
}
