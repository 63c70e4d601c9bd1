import type { Http2Server } from 'node:http2';
import type { Socket } from 'node:net';
import { TLSSocket, Server as TlsServer } from 'node:tls';
import { callsPreface, callsProtocol } from './framed-calls/call-frames.js';
import { framesProtocol } from './frames.js';
import { requireInternals } from './internals.js';

interface Protocol {
  accept(socket: Socket): void;
}

/** The protocols that share the port of gRPC. */
export interface FramedProtocols {
  readonly calls: Protocol;
  readonly nodes: Protocol | undefined;
}

/** Passes each connection to its protocol: by ALPN, or by its first byte without TLS. */
export function routeProtocols(server: Http2Server, prefaceMs: number, { calls, nodes }: FramedProtocols): void {
  const event = server instanceof TlsServer ? 'secureConnection' : 'connection';
  // Node's own listener, which begins HTTP/2.
  const listener = server.listeners(event)[0] as (socket: Socket) => void;
  requireInternals('an HTTP/2 server of Node.js', { listener }, { listener: 'function' });
  const route = (socket: Socket, isCalls: boolean, isNodes: boolean): void => {
    if (isCalls) calls.accept(socket);
    else if (isNodes && nodes !== undefined) nodes.accept(socket);
    else {
      listener.call(server, socket);
      // Node.js passes buffered data to the new session in the next tick, and throws if that has
      // ended meanwhile, for example after an exception of a listener.
      if (!socket.writable) socket.read();
    }
  };
  server.removeListener(event, listener);
  server.prependListener(event, (socket: Socket) => {
    if (socket instanceof TLSSocket) {
      route(socket, socket.alpnProtocol === callsProtocol, socket.alpnProtocol === framesProtocol);
      return;
    }
    onFirstData(socket, prefaceMs, (data) => {
      // HTTP/2 begins with a `P`, and a node's frame with the highest byte of its length.
      const isCalls = data[0] === callsPreface[0];
      socket.unshift(isCalls ? data.subarray(1) : data);
      route(socket, isCalls, data[0] === 0);
    });
  });
}

/** Pauses the socket after its first data. Closes a socket that sends none. */
function onFirstData(socket: Socket, msMax: number, onData: (data: Buffer) => void): void {
  const close = (): void => void socket.destroy();
  const timer = setTimeout(close, msMax).unref();
  socket.on('error', close).once('end', close);
  socket.once('close', () => clearTimeout(timer));
  socket.once('data', (data: Buffer) => {
    clearTimeout(timer);
    socket.off('end', close).pause();
    onData(data);
  });
}
