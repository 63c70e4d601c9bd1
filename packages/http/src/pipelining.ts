import type { FastifyReply, FastifyRequest, HookHandlerDoneFunction } from 'fastify';
import { HttpError, retryAfter } from './http-error.js';

/** Node.js goes on reading requests until their responses fill its buffer. */
const waitingMax = 1000;

/** Number of waiting requests, by connection. */
const waiting = new WeakMap<object, number>();

/**
 * A hook that begins an HTTP/1.1 request once the earlier ones of its connection are answered.
 *
 * Node.js runs pipelined requests concurrently, which could reorder appends (RFC 9112 §9.3.2). And
 * if the connection is lost, their responses emit no `close`, so they would keep their resources.
 */
export function awaitEarlierRequests(
  { raw: { socket } }: FastifyRequest,
  reply: FastifyReply,
  done: HookHandlerDoneFunction,
): void {
  if (reply.raw.socket !== null) {
    done();
    return;
  }
  const count = waiting.get(socket) ?? 0;
  if (count >= waitingMax) {
    const message = `more than ${waitingMax} requests wait on this connection: wait for responses before sending more`;
    done(new HttpError(429, message, { ...retryAfter(1000), connection: 'close' }));
    return;
  }
  waiting.set(socket, count + 1);
  reply.raw.once('socket', () => {
    waiting.set(socket, waiting.get(socket)! - 1);
    if (socket.writable) done();
  });
}
