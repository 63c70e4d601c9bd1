import type { FastifyReply, FastifyRequest, RawReplyDefaultExpression, RawServerBase } from 'fastify';
import { eventsPath, schedulesPath, streamPaths, valuesPath } from './requests.js';

/** A request that is over, for metrics. */
export interface EndedRequest {
  /** `follow` is a long poll or server-sent events. `other` is any other page. */
  readonly operation: 'create' | 'append' | 'read' | 'follow' | 'describe' | 'delete' | 'other';
  /** 499, as in nginx, if the client has gone before the response began. */
  readonly status: number;
  /** From the arrival of the headers until the response is sent. */
  readonly durationMs: number;
}

/** Calls `listener` once: when the response is sent, or when the client has gone before that. */
export function onRequestEnd({ raw }: FastifyReply, listener: (isAnswered: boolean) => void): void {
  const response = raw as RawReplyDefaultExpression<RawServerBase>;
  if (!('stream' in response)) {
    response.once('close', () => listener(response.writableFinished));
    return;
  }
  const { stream } = response;
  // After a reset, an HTTP/2 response claims to be finished, and that of a HEAD emits no `close`.
  stream.once('close', () => listener(stream.headersSent && !stream.aborted));
}

export function endedRequest({ request, raw }: FastifyReply, durationMs: number): EndedRequest {
  return { operation: operationOf(request), status: raw.headersSent ? raw.statusCode : 499, durationMs };
}

const operations: ReadonlyMap<string, EndedRequest['operation']> = new Map([
  ['PUT', 'create'],
  ['POST', 'append'],
  ['GET', 'read'],
  ['HEAD', 'describe'],
  ['DELETE', 'delete'],
]);

export function operationOf({ method, url, query }: FastifyRequest): EndedRequest['operation'] {
  if (method === 'GET' && url.startsWith(eventsPath)) return 'follow';
  if (method === 'GET' && url.startsWith(valuesPath)) return 'read';
  if (url.startsWith(schedulesPath) && ['GET', 'PUT', 'POST', 'DELETE'].includes(method))
    return method === 'GET' ? 'read' : 'append';
  if (!streamPaths.some((path) => url.startsWith(path))) return 'other';
  if (method === 'GET' && (query as { readonly live?: unknown }).live !== undefined) return 'follow';
  return operations.get(method) ?? 'other';
}
