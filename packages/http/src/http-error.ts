import type { StreamError, StreamErrorCode } from './errors.js';

/** A response that refuses a request. The message says what to do, and is sent as plain text. */
export class HttpError extends Error {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;

  constructor(status: number, message: string, headers: Readonly<Record<string, string>> = {}) {
    super(message);
    this.name = 'HttpError';
    this.status = status;
    this.headers = headers;
  }
}

const statuses: Readonly<Record<StreamErrorCode, number>> = {
  'not-found': 404,
  deleted: 410,
  trimmed: 410,
  exists: 409,
  'source-not-found': 404,
  'source-deleted': 409,
  'content-type': 409,
  closed: 409,
  invalid: 400,
  forbidden: 403,
  'too-large': 413,
  unavailable: 503,
};

/** The response for an error of the store. */
export function httpErrorOf({ code, message, retryAfterMs = 1000 }: StreamError): HttpError {
  return new HttpError(statuses[code], message, code === 'unavailable' ? retryAfter(retryAfterMs) : {});
}

/** Whole seconds, because HTTP knows no others. */
export function retryAfter(delayMs: number): { readonly 'retry-after': string } {
  return { 'retry-after': String(Math.max(1, Math.ceil(delayMs / 1000))) };
}
