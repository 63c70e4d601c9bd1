import { Buffer } from 'node:buffer';
import { isJson } from '@commitlog/runtime';
import type { FastifyReply } from 'fastify';
import { isText } from './content-type.js';
import { formatEventId, formatOffset, refusedSuffix } from './offset.js';
import { bodyOf } from './responses.js';
import type { Page } from './stream-store.js';

const carriageReturn = 0x0d;
const lineFeed = 0x0a;
/** Maximum size of several records that wait for the end of a character. */
const heldBytesMax = 8 * 1024 * 1024;

/** Proxies must neither store, compress nor buffer events. The last header is that of nginx. */
export const eventHeaders: Readonly<Record<string, string>> = {
  'content-type': 'text/event-stream',
  'cache-control': 'no-cache, no-store, no-transform',
  'x-accel-buffering': 'no',
};

export const eventsMsDefault = 60_000;
/** Proxies often end a connection that has been silent for a minute. */
export const keepAliveMs = 15_000;
/** After the planned end of a response. By default, browsers wait for 3 seconds or more. */
export const reconnectMs = 500;

/** Takes a response from Fastify, and writes the headers for events. */
export function beginEvents(reply: FastifyReply, isStopped: () => boolean): FastifyReply['raw'] {
  reply.hijack();
  reply.raw.writeHead(200, { ...(reply.getHeaders() as Record<string, string>), ...eventHeaders });
  // With the header `Connection: close`, Node.js's `fetch` would take a response that breaks off
  // for a whole one. So only a server that stops closes the connection after the response.
  const { httpVersionMajor, socket } = reply.request.raw;
  return reply.raw.once('finish', () => {
    if (isStopped() && httpVersionMajor === 1) socket.destroySoon();
  });
}

/** Tells an `EventSource` how long to wait after the end of a response. Other clients skip it. */
export function reconnectAfter(delayMs: number): Buffer {
  return Buffer.from(`retry:${delayMs}\n`);
}

/** A comment, which clients skip. It shows proxies that the connection is in use. */
export const keepAlive: Buffer = Buffer.from(':\n');

/** Tells a reader why its records are delayed. A browser may forget an id that an event lacks. */
export function waitingEvent(reason: string, id: string | undefined): string {
  return `event: waiting\ndata: ${JSON.stringify({ reason })}\n${id === undefined ? '' : `id: ${id}\n`}\n`;
}

/** The last event of a reader whose permission has ended. Clients skip unknown events. */
export function expired(reason: string): string {
  return `event: expired\ndata: ${JSON.stringify({ reason })}\n\n`;
}

/**
 * Tells an `EventSource` why it cannot continue, because a page sees neither the status nor the
 * body of an error. With the id of this event, its next request gets the status, which closes it.
 */
export function refusal(lastEventId: string, status: number, reason: string): string {
  return `retry:500\nevent: error\ndata:${JSON.stringify({ status, reason })}\nid:${lastEventId}${refusedSuffix}\n\n`;
}

/** Server-sent events, and the offset after them. */
export interface PageEvents {
  readonly bytes: Buffer;
  readonly next: number;
  /** Stands for the records before `next`. */
  readonly lineage: string | undefined;
  /** Whether the text up to `next` ends with a carriage return. */
  readonly isAfterReturn: boolean;
}

/**
 * A page as server-sent events: one with the records, if there are any, and one that says where to
 * continue.
 *
 * @param isAfterReturn whether the text before the page ends with a carriage return
 * @returns undefined if the only record of a text ends within a character: read it again together
 *   with the next one
 */
export function pageEvents(page: Page, cursor: number, isAfterReturn: boolean): PageEvents | undefined {
  const { contentType } = page;
  const sent = isText(contentType) && !isJson(contentType) ? withWholeCharacters(page) : page;
  if (sent === undefined) return undefined;
  const { values, next, isAtEnd, isClosed } = sent;
  const control = {
    streamNextOffset: formatOffset(next),
    ...(isClosed ? { streamClosed: true } : { streamCursor: String(cursor) }),
    ...(isAtEnd && { upToDate: true }),
  };
  // In a fork, an earlier offset may belong to the source, which has another lineage.
  const lineage = next === page.next ? page.lineage : undefined;
  // Both events have it, because the connection may break between them.
  const id = `\nid:${formatEventId(next, page.id, lineage)}`;
  const data = values.length === 0 ? '' : `event: data${dataLines(sent, isAfterReturn)}${id}\n\n`;
  const lastByte = isText(contentType) ? values.findLast(({ length }) => length > 0)?.at(-1) : undefined;
  return {
    bytes: Buffer.from(`${data}event: control\ndata:${JSON.stringify(control)}${id}\n\n`),
    next,
    lineage,
    isAfterReturn: lastByte === undefined ? isAfterReturn : lastByte === carriageReturn,
  };
}

/**
 * Leaves out records at the end of a page whose text continues in the next page. Clients decode
 * each event by itself, so they cannot join the parts of a character.
 */
function withWholeCharacters(page: Page): Page | undefined {
  const { values, next, isClosed } = page;
  if (isClosed) return page;
  let count = unfinishedCharacterAt(values, values.length);
  if (count === undefined) return page;
  // The record that is left out may begin within a character, too.
  while (isContinuation(values[count]![0])) {
    const earlier = unfinishedCharacterAt(values, count);
    if (earlier === undefined) break;
    count = earlier;
  }
  if (count === 0) {
    const heldBytes = values.reduce((sum, { length }) => sum + length, 0);
    return values.length > 1 && heldBytes > heldBytesMax ? page : undefined;
  }
  const heldOffset = page.sparse?.offsets[count] ?? next - (values.length - count);
  return { ...page, values: values.slice(0, count), next: heldOffset, isAtEnd: false };
}

/**
 * Each line of the text needs its own `data:`. Otherwise the text after a line break could pretend
 * to be another event. Clients remove one space at the start of a line.
 */
function dataLines(page: Page, isAfterReturn: boolean): string {
  const body = bodyOf(page);
  if (!isText(page.contentType)) return `\ndata:${body.toString('base64')}`;
  // The carriage return of a CRLF was sent as a line break already.
  const start = isAfterReturn && body[0] === lineFeed ? 1 : 0;
  return `\n${body.toString('utf8', start)}`.replaceAll(/(?:\r\n?|\n)( ?)/g, '\ndata:$1$1');
}

/**
 * Checks whether the text of the first `count` records ends within a UTF-8 sequence.
 *
 * @returns the index of the record in which that sequence begins; otherwise undefined
 */
function unfinishedCharacterAt(values: readonly Uint8Array[], count: number): number | undefined {
  let foundBytes = 0;
  for (let index = count - 1; index >= 0; index -= 1) {
    const value = values[index]!;
    for (let at = value.length - 1; at >= 0; at -= 1) {
      foundBytes += 1;
      if (!isContinuation(value[at])) return foundBytes < characterBytes(value[at]!) ? index : undefined;
      if (foundBytes === 3) return undefined;
    }
  }
  return undefined;
}

/** Length of the UTF-8 sequence that begins with a byte (RFC 3629); 1 for an invalid byte. */
function characterBytes(first: number): number {
  if (first < 0xc2 || first > 0xf4) return 1;
  return first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
}

/** Whether a byte can only follow another byte of the same character. */
function isContinuation(byte: number | undefined): boolean {
  return byte !== undefined && byte >= 0x80 && byte < 0xc0;
}
