import { Buffer, isUtf8 } from 'node:buffer';
import { defaultContentType, isJson } from '@commitlog/runtime';
import type { FastifyRequest } from 'fastify';
import { HttpError } from './http-error.js';
import { jsonValues } from './json-values.js';
import { type Position, parseOffset, parsePosition } from './offset.js';
import { pathPrefixOf } from './proxy-headers.js';
import type { Append, Fork, NewStream, ProducerRequest } from './stream-store.js';

/** The paths below which the streams are. The second one is that of the protocol's test suite. */
export const streamPaths = ['/streams/', '/v1/stream/'] as const;
/** Below these paths, records have their keys. */
export const eventsPath = '/events/';
export const valuesPath = '/values/';
export const schedulesPath = '/schedules/';

type RequestHeaders = FastifyRequest['headers'];

/** A GET request. */
export interface ReadRequest {
  readonly from: number | 'end';
  /** Whether the client wants the first record that is left. `from` is 0 then. */
  readonly isFromStart: boolean;
  /** The stream that `from` belongs to, if the client has sent the id of an event. */
  readonly streamId?: string;
  /** Also from the id of an event. */
  readonly lineage?: string;
  /** Whether an `EventSource` continues after an earlier response. */
  readonly isReconnect: boolean;
  readonly live?: 'long-poll' | 'sse';
  /** The cursor of the previous live response. */
  readonly cursor?: number;
}

/** @throws HttpError 400 */
export function readRequest(request: FastifyRequest): ReadRequest {
  const { offset, live, cursor } = request.query as Record<string, unknown>;
  if (live !== undefined && live !== 'long-poll' && live !== 'sse') {
    throw new HttpError(400, 'the parameter live must be "long-poll" or "sse": omit it to read without waiting');
  }
  if (live !== undefined && offset === undefined) {
    throw new HttpError(400, 'a live read needs an offset: offset=-1 for the start, offset=now for new records only');
  }
  const lastEventId = lastEventIdOf(request);
  const isReconnect = lastEventId !== undefined;
  const isFromStart = !isReconnect && (offset === undefined || offset === '-1');
  return {
    ...(isReconnect ? positionAfter(lastEventId) : isFromStart ? { from: 0 } : startOf(offset)),
    isReconnect,
    isFromStart,
    ...(live !== undefined && { live }),
    ...(typeof cursor === 'string' && /^\d{1,15}$/.test(cursor) && { cursor: Number(cursor) }),
  };
}

/** An `EventSource` reconnects to its first URL, so this id replaces the offset in it. */
export function lastEventIdOf({ method, url, headers, query }: FastifyRequest): string | undefined {
  const id = single(headers, 'last-event-id');
  const wantsEvents = (): boolean => url.startsWith(eventsPath) || (query as Record<string, unknown>).live === 'sse';
  return id && method === 'GET' && wantsEvents() ? id : undefined;
}

function positionAfter(eventId: string): Position {
  const position = parsePosition(eventId);
  if (position !== undefined) return position;
  throw new HttpError(400, 'Last-Event-ID must be the id of an event of this stream: omit it to read from the offset');
}

function startOf(offset: unknown): Pick<ReadRequest, 'from' | 'streamId' | 'lineage'> {
  if (offset === 'now') return { from: 'end' };
  const parsed = typeof offset === 'string' ? parsePosition(offset) : undefined;
  if (parsed !== undefined) return parsed;
  throw new HttpError(400, 'the parameter offset must be -1, now, or one value of the header Stream-Next-Offset');
}

/**
 * Refuses a browser that wants to run a stream. This covers the pages that
 * `Cross-Origin-Resource-Policy` lets through: those of the same origin, and of trusted ones.
 *
 * @throws HttpError 403
 */
export function requireNotLoadedAsCode(headers: RequestHeaders): void {
  if (!/(script|worker|worklet|style|xslt)$/.test(single(headers, 'sec-fetch-dest') ?? '')) return;
  throw new HttpError(403, 'a stream cannot be loaded as a script or a style: read it with fetch or EventSource');
}

/** A PUT request. `body` is empty if there is none. @throws HttpError 400, 413 */
export function newStream(headers: RequestHeaders, body: Buffer): NewStream {
  const fork = forkOf(headers);
  const contentType = headers['content-type'] ?? (fork === undefined ? defaultContentType : undefined);
  const values = valuesOf(contentType, body);
  const key = keyOf(headers);
  const ttl = single(headers, 'stream-ttl');
  const expiresAt = single(headers, 'stream-expires-at');
  if (ttl !== undefined && expiresAt !== undefined) {
    throw new HttpError(400, 'use either Stream-TTL or Stream-Expires-At, not both');
  }
  return {
    ...(contentType !== undefined && { contentType }),
    ...(ttl !== undefined && { ttlSeconds: wholeNumber('Stream-TTL', ttl) }),
    ...(expiresAt !== undefined && { expiresAtMs: timestamp(expiresAt) }),
    ...(values.length > 0 && { values }),
    ...(key !== undefined && { key }),
    ...(fork !== undefined && { fork }),
    isClosed: closes(headers),
  };
}

function forkOf(headers: RequestHeaders): Fork | undefined {
  const from = single(headers, 'stream-forked-from');
  const offsetText = single(headers, 'stream-fork-offset');
  const subOffsetText = single(headers, 'stream-fork-sub-offset');
  if (from === undefined) {
    if (offsetText === undefined && subOffsetText === undefined) return undefined;
    throw new HttpError(400, 'Stream-Fork-Offset and Stream-Fork-Sub-Offset need Stream-Forked-From');
  }
  const offset = offsetText === undefined ? undefined : parseOffset(offsetText);
  if (offsetText !== undefined && offset === undefined) {
    throw new HttpError(400, 'Stream-Fork-Offset must be a value of the header Stream-Next-Offset');
  }
  return {
    source: nameIn(from, pathPrefixOf(headers)),
    ...(offset !== undefined && { offset }),
    ...(subOffsetText !== undefined && { subOffset: wholeNumber('Stream-Fork-Sub-Offset', subOffsetText) }),
  };
}

/** The name of a stream from the path of its URL, with or without the prefix of a proxy. */
function nameIn(path: string, proxyPrefix: string): string {
  const prefixes = [...streamPaths.map((each) => `${proxyPrefix}${each}`), ...streamPaths];
  const prefix = prefixes.find((each) => path.startsWith(each));
  try {
    if (prefix !== undefined) return decodeURIComponent(path.slice(prefix.length));
  } catch {
    // The error below describes what is expected.
  }
  throw new HttpError(400, `Stream-Forked-From must be the path of a stream, such as ${streamPaths[0]}chat/42`);
}

/** A POST request. `body` is empty if there is none. @throws HttpError 400, 413 */
export function appendOf(headers: RequestHeaders, body: Buffer): Append {
  const close = closes(headers);
  const producer = producerOf(headers);
  const streamSequence = single(headers, 'stream-seq');
  const key = keyOf(headers);
  const optional = {
    ...(key !== undefined && { key }),
    ...(producer !== undefined && { producer }),
    ...(streamSequence !== undefined && { streamSequence }),
  };
  if (body.length === 0) {
    if (!close) throw new HttpError(400, 'the body is empty: send data, or Stream-Closed: true to close the stream');
    return { values: [], close, ...optional };
  }
  const contentType = headers['content-type'];
  if (contentType === undefined) throw new HttpError(400, 'Content-Type is missing: send the type of the stream');
  const values = valuesOf(contentType, body);
  if (values.length === 0) throw new HttpError(400, 'the JSON array is empty: send at least one element');
  return { values, contentType, close, ...optional };
}

/**
 * The bytes of `Record-Key`, which is percent-encoded. Plain UTF-8, as curl sends it, is accepted
 * too. Browsers send Latin-1, which would give the same text another partition.
 *
 * @throws HttpError 400
 */
export function keyOf(headers: RequestHeaders): Buffer | undefined {
  // Node.js gives each byte of a header as one character.
  const text = single(headers, 'record-key');
  return text === undefined ? undefined : decodeKey('Record-Key', text);
}

/** @throws HttpError without a name, or for other parameters than these */
export function nameOf({ params, query, routeOptions }: FastifyRequest, parameters: readonly string[]): string {
  const { '*': name } = params as { '*': string };
  if (name === '')
    throw new HttpError(404, `the name of the log is missing: use ${routeOptions.url!.replace('*', '<name>')}`);
  for (const [found, value] of Object.entries(query as object)) {
    if (parameters.includes(found) && typeof value === 'string') continue;
    throw new HttpError(
      400,
      `the parameter ${JSON.stringify(found)} is unknown or repeated: expected ${parameters.join(' or ')}`,
    );
  }
  return name;
}

/** The parsed query has only parameters that are UTF-8. @throws HttpError 400 */
export function parameterBytesOf({ url }: FastifyRequest, name: 'key' | 'id'): Buffer | undefined {
  const [, text] = new RegExp(`[?&]${name}=([^&]*)`).exec(url) ?? [];
  return text === undefined ? undefined : decodeKey(`the parameter ${name}`, text.replaceAll('+', ' '));
}

/** @param text with one character for each byte. @throws HttpError 400 */
function decodeKey(field: string, text: string): Buffer {
  if (/%(?![\da-f]{2})/i.test(text) || !isUtf8(Buffer.from(text, 'latin1'))) {
    throw new HttpError(400, `${field} must be percent-encoded, as by encodeURIComponent: write "%" as %25`);
  }
  const decoded = text.replace(/%(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return Buffer.from(decoded, 'latin1');
}

function producerOf(headers: RequestHeaders): ProducerRequest | undefined {
  const id = single(headers, 'producer-id');
  const epoch = single(headers, 'producer-epoch');
  const sequence = single(headers, 'producer-seq');
  if (id === undefined && epoch === undefined && sequence === undefined) return undefined;
  if (id === undefined || epoch === undefined || sequence === undefined) {
    throw new HttpError(400, 'Producer-Id, Producer-Epoch and Producer-Seq must be sent together');
  }
  if (id === '') throw new HttpError(400, 'Producer-Id is empty: choose a name that no other producer uses');
  return { id, epoch: wholeNumber('Producer-Epoch', epoch), sequence: wholeNumber('Producer-Seq', sequence) };
}

/** Values other than `true` count as absent. */
function closes(headers: RequestHeaders): boolean {
  return single(headers, 'stream-closed')?.toLowerCase() === 'true';
}

function valuesOf(contentType: string | undefined, body: Buffer): readonly Buffer[] {
  if (body.length === 0) return [];
  return contentType !== undefined && isJson(contentType) ? jsonValues(body) : [body];
}

/** Node.js joins repeated headers, except a few that are not used here. */
function single(headers: RequestHeaders, name: string): string | undefined {
  return headers[name] as string | undefined;
}

function wholeNumber(name: string, text: string): number {
  const number = /^(0|[1-9]\d*)$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new HttpError(400, `${name} must be a whole number from 0 to 2^53-1, without leading zeros`);
}

/** Temporal also reads the other forms of ISO 8601. */
const rfc3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;

function timestamp(text: string): number {
  try {
    if (rfc3339.test(text)) return Temporal.Instant.from(text).epochMilliseconds;
  } catch (error) {
    // That is a day or an hour that does not exist.
    if (!(error instanceof RangeError)) throw error;
  }
  throw new HttpError(400, 'Stream-Expires-At must be a time by RFC 3339, such as 2030-01-31T12:00:00Z');
}
