import { type Clock, Pace } from '@commitlog/runtime';
import type { FastifyReply } from 'fastify';
import type { Authorize, Visit, Visitor } from './access.js';
import { StreamError } from './errors.js';
import { HttpError } from './http-error.js';
import { onRequestEnd } from './request-end.js';
import type { Caller } from './stream-store.js';

/** The client of a request. Its permissions are not checked yet. */
export interface Admitted {
  readonly visitor: Visitor;
  readonly caller: Caller;
  /** Runs `work` when the request is over: at once if it is already. */
  readonly atEnd: (work: () => void) => void;
}

/**
 * An error made in advance: a stack trace for each request costs time. It has a status, so that it
 * is not reported as a failure of the server.
 */
export const clientGone: HttpError = new HttpError(400, 'the client has closed the connection');

/** The response to the error of a store that checks the permissions itself. */
export function storeRefusalOf(error: unknown, gone: AbortSignal): unknown {
  if (gone.aborted) return clientGone;
  const isDenied = error instanceof StreamError && error.code === 'forbidden';
  return isDenied ? new HttpError(401, error.message, { 'www-authenticate': 'Bearer' }) : error;
}

/** Number of reads that begin in one turn of the event loop. Each takes up to a millisecond. */
const readsPerTurn = 32;

/**
 * Makes the reads of a burst wait before their authorization, so that the server serves others
 * meanwhile. Thousands of browsers come back together after a restart.
 */
export function pacingReads(authorize: Authorize, clock: Clock): Authorize {
  const pace = new Pace({ clock }, readsPerTurn);
  return (visit) => (visit.method === 'GET' ? pace.next().then(() => authorize(visit)) : authorize(visit));
}

/**
 * @param gone is aborted if the client goes before it has the response
 * @throws HttpError if `authorize` refuses the request
 */
export async function admit(
  reply: FastifyReply,
  headers: Visit['headers'],
  gone: AbortController,
  components: { readonly authorize: Authorize },
): Promise<Admitted> {
  const { method, ip: remoteAddress } = reply.request;
  let isOver = false;
  const ends: (() => void)[] = [];
  const atEnd = (work: () => void): void => {
    if (isOver) work();
    else ends.push(work);
  };
  onRequestEnd(reply, (isAnswered) => {
    isOver = true;
    for (const end of ends) end();
    if (!isAnswered) gone.abort(clientGone);
  });
  const visitor = await components.authorize({ method, headers, remoteAddress });
  if ('status' in visitor) throw new HttpError(visitor.status, visitor.reason, visitor.headers);
  atEnd(() => visitor.done());
  return { visitor, caller: { subject: visitor.subject, signal: gone.signal, visitor }, atEnd };
}
