import { once } from 'node:events';
import { createConnection, createServer, type Socket } from 'node:net';
import { isError } from '../is-error.js';
import type { Address, ByteStream, Streams } from '../network.js';
import { untilAborted } from '../until-aborted.js';

/** TCP. */
export const nodeStreams: Streams = {
  async listen(local, accept) {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      accept(new NodeStream(socket, { host: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 }));
    });
    server.listen(local.port, local.host);
    await once(server, 'listening');
    // After listening has started, an error concerns one connection that could not be accepted, for
    // example for lack of descriptors.
    server.on('error', () => {});
    const bound = server.address();
    if (bound === null || typeof bound === 'string') throw new Error(`expected a TCP address, got ${bound}`);
    return {
      local: { host: bound.address, port: bound.port },
      // Do not wait for the callback of `close`: it waits for the open connections, which belong to
      // the caller.
      close: async () => void server.close(),
    };
  },

  async connect(remote, { timeoutMs, signal }) {
    signal?.throwIfAborted();
    // `AbortSignal.timeout` accepts only whole numbers of 32 bits.
    const waitMs = Math.min(Math.ceil(timeoutMs), 2 ** 31 - 1);
    const socket = createConnection({ host: remote.host, port: remote.port, allowHalfOpen: true, noDelay: true });
    try {
      await untilAborted(once(socket, 'connect', { signal: AbortSignal.timeout(waitMs) }), signal);
    } catch (error) {
      socket.on('error', () => {}).destroy();
      if (signal?.aborted || !isError(error) || error.name !== 'AbortError') throw error;
      const late = new Error(`no connection to ${remote.host}:${remote.port} within ${timeoutMs} ms`, { cause: error });
      throw Object.assign(late, { code: 'ETIMEDOUT' });
    }
    return new NodeStream(socket, remote);
  },
};

class NodeStream implements ByteStream {
  readonly remote: Address;
  readonly #socket: Socket;

  constructor(socket: Socket, remote: Address) {
    this.#socket = socket;
    this.remote = remote;
    // Errors are thrown to the reader and the writer. Without a listener they would end the
    // process.
    socket.on('error', () => {});
  }

  get incoming(): AsyncIterable<Uint8Array> {
    // By default the iterator destroys the socket when the peer has ended its side, which would
    // prevent an answer.
    return this.#socket.iterator({ destroyOnReturn: false });
  }

  async write(bytes: Uint8Array): Promise<void> {
    if (!this.#socket.writable) throw this.#brokenError();
    // Wait for the callback, after which the kernel has the bytes. `drain` comes earlier.
    await new Promise<void>((done) => this.#socket.write(bytes, () => done()));
    // Node reports no error for a write that this side's `destroy` has interrupted.
    if (this.#socket.destroyed) throw this.#brokenError();
  }

  async end(): Promise<void> {
    if (this.#socket.destroyed || this.#socket.writableEnded) return;
    await new Promise<void>((done) => this.#socket.end(done));
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #brokenError(): Error {
    const cause = this.#socket.errored;
    const why = cause === null ? 'it is closed' : cause.message;
    const error = new Error(`the connection to ${this.remote.host}:${this.remote.port} takes no more bytes: ${why}`, {
      cause,
    });
    return Object.assign(error, { code: 'EPIPE' });
  }
}
