import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { isJson } from '@commitlog/runtime';
import { isMedia, isPlain } from './content-type.js';
import { HttpError } from './http-error.js';
import { jsonArray } from './json-values.js';
import { formatEventId, formatOffset } from './offset.js';
import {
  type Append,
  type AppendResult,
  firstOffsetOf,
  type Page,
  type StreamSettings,
  type StreamState,
} from './stream-store.js';

export type Headers = Record<string, string>;

export interface Response {
  readonly status: number;
  readonly headers: Headers;
  readonly body?: Buffer;
}

/** Headers of a response to HEAD, or to PUT. */
export function stateHeaders(state: StreamState): Headers {
  return {
    'content-type': state.contentType,
    ...(state.ttlSeconds !== undefined && { 'stream-ttl': String(state.ttlSeconds) }),
    ...(state.expiresAtMs !== undefined && { 'stream-expires-at': new Date(state.expiresAtMs).toISOString() }),
    ...endHeaders(state.end, state.isClosed),
  };
}

function endHeaders(next: number, isClosed: boolean): Headers {
  return { 'stream-next-offset': formatOffset(next), ...(isClosed && { 'stream-closed': 'true' }) };
}

/** The response to a read. @param from the offset in the request */
export function pageResponse(page: Page, from: number | 'end', isPublic: boolean): Response {
  const headers: Headers = {
    ...contentHeaders(page),
    ...endHeaders(page.next, page.isClosed),
    // Clients compare the offsets of the protocol as text, so those cannot have a lineage.
    'record-position': formatEventId(page.next, page.id, page.lineage),
    ...(page.isAtEnd && { 'stream-up-to-date': 'true' }),
  };
  const body = bodyOf(page);
  if (from === 'end') headers['cache-control'] = 'no-store';
  else {
    // After a 304, a cache keeps its headers, such as `Stream-Up-To-Date`.
    const end = page.isClosed ? ':c' : page.isAtEnd ? '' : ':more';
    // After a trim, a read from the start begins later than `from`. After a recovery, other
    // records may have these offsets.
    headers.etag = `"${page.id}:${firstOffsetOf(page)}:${page.next}:${crc32(body)}${end}"`;
    // Caches must ask each time: the permission may have ended, or another stream has the name.
    headers['cache-control'] = `${isPublic && page.isPrivate !== true ? 'public' : 'private'}, no-cache`;
    headers.vary = 'Origin, Authorization, Sec-Fetch-Dest';
  }
  return { status: 200, headers, body };
}

/** A browser does not render a stream as a page. Other sites can embed only media. */
export function contentHeaders({ contentType }: StreamSettings): Headers {
  return {
    'content-type': contentType,
    ...(!isPlain(contentType) && { 'content-disposition': 'attachment; filename="stream"' }),
    ...(!isMedia(contentType) && { 'cross-origin-resource-policy': 'same-origin' }),
  };
}

export function bodyOf({ contentType, values }: Page): Buffer {
  if (isJson(contentType)) return jsonArray(values);
  const [first] = values;
  if (values.length === 1) return Buffer.from(first!.buffer, first!.byteOffset, first!.byteLength);
  return Buffer.concat(values);
}

/** The response to a POST. @throws HttpError if it did not take effect */
export function appendResponse(
  { values, contentType, producer, close, isRouted }: Append,
  result: AppendResult,
): Response {
  switch (result.outcome) {
    case 'appended':
    case 'duplicate': {
      const isNew = result.outcome === 'appended';
      const headers = endHeaders(result.end, result.isClosed);
      if (producer === undefined) return { status: 204, headers };
      headers['producer-epoch'] = String(producer.epoch);
      headers['producer-seq'] = String(result.outcome === 'duplicate' ? result.sequence : producer.sequence);
      return { status: isNew && values.length > 0 ? 200 : 204, headers };
    }
    case 'closed': {
      const hint = close ? 'by another request' : 'create a new one to write more';
      throw new HttpError(409, `the stream is closed: ${hint}`, endHeaders(result.end, true));
    }
    case 'content-type':
      throw otherContentType(result.contentType, contentType);
    case 'fenced':
      throw new HttpError(403, `the producer has the newer epoch ${result.epoch}: another process uses its id`, {
        'producer-epoch': String(result.epoch),
      });
    case 'epoch-start':
      throw new HttpError(400, 'the first request of a new Producer-Epoch must have Producer-Seq: 0');
    case 'gap': {
      const hint = isRouted ? '. In a partitioned log, count from 0 for each Record-Key' : '';
      throw new HttpError(
        409,
        `requests of the producer are missing: expected Producer-Seq ${result.expected}${hint}`,
        {
          'producer-expected-seq': String(result.expected),
          'producer-received-seq': String(producer?.sequence),
        },
      );
    }
    case 'stream-sequence':
      throw new HttpError(409, `Stream-Seq must be greater than ${JSON.stringify(result.last)}, the last one`);
  }
}

export function otherContentType(expected: string, sent: string | undefined): HttpError {
  const found = `the stream has the content type ${expected}, but the request has ${sent ?? 'none'}`;
  return new HttpError(409, `${found}: send the header "Content-Type: ${expected}"`);
}
