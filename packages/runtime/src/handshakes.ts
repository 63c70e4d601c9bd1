/** The part of a socket that {@link paceHandshakes} uses. */
interface WaitingSocket {
  readonly destroyed: boolean;
  readonly bytesRead: number;
  on(event: 'data' | 'end' | 'error', listener: (chunk: Uint8Array) => void): this;
  off(event: 'data' | 'end', listener: (chunk: Uint8Array) => void): this;
  setTimeout(ms: number, onTimeout?: () => void): this;
  pause(): this;
  unshift(chunk: Uint8Array): void;
  destroy(): unknown;
}

interface TlsServer {
  listeners(event: 'connection'): unknown[];
  on(event: 'connection', listener: (socket: WaitingSocket) => void): unknown;
  removeAllListeners(event: 'connection'): unknown;
}

/** Number of handshakes that begin in one turn of the event loop. Each takes 1 to 2 ms. */
const perTurn = 4;
/** A connection that waits is not read beyond this. A ClientHello has about 2 KiB. */
const helloBytesMax = 16 * 1024;

/**
 * Spreads the handshakes of a TLS server over turns of the event loop. Node.js answers every
 * ClientHello that has arrived before it does anything else, which takes seconds after a burst.
 *
 * The newest connection goes first. In the order of arrival, a long queue would serve only clients
 * that are about to give up, and each new client would wait for the whole burst.
 *
 * @param server its listeners for connections, which begin TLS, run later from now on
 * @param silentMsMax time for the first bytes of a connection
 * @param defer runs a function after the current turn
 */
export function paceHandshakes(server: TlsServer, silentMsMax: number, defer: (work: () => void) => unknown): void {
  const listeners = server.listeners('connection') as ((socket: WaitingSocket) => void)[];
  const waiting: (() => void)[] = [];
  let isDue = false;
  const beginSome = (): void => {
    for (const begin of waiting.splice(-perTurn)) begin();
    isDue = waiting.length > 0;
    if (isDue) defer(beginSome);
  };
  server.removeAllListeners('connection');
  server.on('connection', (socket) => {
    const chunks: Uint8Array[] = [];
    const close = (): void => void socket.destroy();
    const begin = (): void => {
      if (socket.destroyed) return;
      socket.off('data', keep).off('end', close).pause();
      while (chunks.length > 0) socket.unshift(chunks.pop()!);
      for (const listener of listeners) listener.call(server, socket);
    };
    // Reading on shows whether the client leaves, and then its handshake costs nothing.
    const keep = (chunk: Uint8Array): void => {
      if (socket.bytesRead > helloBytesMax) socket.pause();
      if (chunks.push(chunk) > 1) return;
      socket.setTimeout(0, close);
      waiting.push(begin);
      if (!isDue) defer(beginSome);
      isDue = true;
    };
    socket.setTimeout(silentMsMax, close).on('data', keep).on('error', close).on('end', close);
  });
}
