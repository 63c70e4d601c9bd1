import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { HttpError, retryAfter } from './http-error.js';

/** Maximum number of waiting requests of all connections. Each holds up to 64 KiB of its body. */
const waitingMax = 1000;

interface Connection {
  /** The response of the request that has begun last. */
  current: FastifyReply['raw'];
  /** Number of later requests. */
  waiting: number;
}

/**
 * Begins each HTTP/1.1 request once the earlier ones of its connection are answered.
 *
 * Node.js runs pipelined requests concurrently, which could reorder appends (RFC 9112 §9.3.2). And
 * if the connection is lost, their responses emit no `close`, so they would keep their resources.
 */
export function runPipelinedInOrder(server: FastifyInstance): void {
  const connections = new WeakMap<object, Connection>();
  let waiting = 0;

  const add = (socket: FastifyRequest['socket'], current: FastifyReply['raw']): Connection => {
    const connection = { current, waiting: 0 };
    connections.set(socket, connection);
    socket.once('close', () => {
      waiting -= connection.waiting;
    });
    return connection;
  };

  server.addHook('onRequest', ({ raw: request }, { raw: response }, done) => {
    if (request.httpVersionMajor !== 1) return done();
    const { socket } = request;
    const connection = connections.get(socket) ?? add(socket, response);
    const begin = (): void => {
      connection.current = response;
      done();
    };
    if (response.socket !== null) return begin();
    // Without pipelining, too, a request can arrive before Node.js has finished the last response.
    if (waiting >= waitingMax && connection.waiting > 0) {
      request.resume();
      return done(tooManyWaiting());
    }
    waiting += 1;
    connection.waiting += 1;
    response.once('socket', () => {
      if (!socket.writable) return;
      waiting -= 1;
      connection.waiting -= 1;
      begin();
    });
  });

  // The client would take the refusal of a malformed request for the answer to the running one.
  server.server.prependListener('clientError', (_error, socket) => {
    const current = connections.get(socket)?.current;
    if (current?.req.complete && !current.writableEnded) socket.destroy();
  });
}

function tooManyWaiting(): HttpError {
  const message = `${waitingMax} pipelined requests are waiting: wait for responses before sending more`;
  return new HttpError(429, message, { ...retryAfter(1000), connection: 'close' });
}
