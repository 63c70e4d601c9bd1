import type { Http2Server, ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import type { Limits } from './limits.js';

/** Time for a connection to close by itself after its peer has sent GOAWAY, in milliseconds. */
const goodbyeMs = 1000;

/**
 * The open connections of a server, including those whose TLS handshake is not complete. grpc-js
 * keeps such a list only for channelz.
 */
export class Connections {
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #limits: Pick<Limits, 'connectionsMax' | 'nodeConnectionsMax'>;
  readonly #isNode: ((certificate: PeerCertificate) => boolean) | undefined;
  readonly #onLimit: (limit: number) => void;
  /** Connections of nodes whose TLS handshake is complete. */
  readonly #ofNodes = new Set<Socket>();
  readonly #ofClients = new Set<Socket>();
  readonly #spare = new Set<Socket>();
  #isDraining = false;

  /**
   * @param isNode whether a certificate is that of a node; without it, all connections count as
   * clients'
   * @param onLimit called for each connection that exceeds a limit
   */
  constructor(
    limits: Pick<Limits, 'connectionsMax' | 'nodeConnectionsMax'>,
    isNode?: (certificate: PeerCertificate) => boolean,
    onLimit: (limit: number) => void = () => {},
  ) {
    this.#limits = limits;
    this.#isNode = isNode;
    this.#onLimit = onLimit;
  }

  /** Tracks the connections that the server accepts. */
  watch(server: Http2Server): void {
    const { connectionsMax, nodeConnectionsMax } = this.#limits;
    server.maxConnections = this.#isNode === undefined ? connectionsMax : connectionsMax + nodeConnectionsMax;
    server.on('drop', () => this.#onLimit(server.maxConnections));
    // Node's own listener for secure connections runs first and creates the session.
    let made: ServerHttp2Session | undefined;
    server.on('connection', (socket: Socket) => {
      if (this.#isDraining) socket.destroy();
      else keepWhileOpen(this.#sockets, socket);
    });
    server.on('session', (session: ServerHttp2Session) => {
      if (this.#isDraining) session.close();
      else keepWhileOpen(this.#sessions, session);
      made = session;
      if (this.#isCrowded) this.#closeSpare();
    });
    server.on('secureConnection', (socket: TLSSocket) => {
      if (made !== undefined) cutAfterGoodbye(made, socket);
      made = undefined;
      this.#takeRoom(socket);
    });
  }

  /**
   * Accepts a second connection of a client, which can also do without it. Such connections use
   * only the first half of the limit, and give way, so that they never lock out another client.
   *
   * @returns false if the caller must close it
   */
  takeSpare(socket: Socket): boolean {
    if (this.#isCrowded || this.#isDraining) return false;
    keepWhileOpen(this.#spare, socket);
    return true;
  }

  get #isCrowded(): boolean {
    return this.#sockets.size > this.#limits.connectionsMax / 2;
  }

  #closeSpare(): void {
    const [oldest] = this.#spare;
    if (oldest === undefined) return;
    this.#spare.delete(oldest);
    oldest.destroy();
  }

  /**
   * Clients and nodes have separate limits, so that clients cannot lock out the cluster's own
   * nodes. During the TLS handshake a connection counts towards the sum of both.
   */
  #takeRoom(socket: TLSSocket): void {
    if (this.#isNode === undefined || socket.destroyed) return;
    const { connectionsMax, nodeConnectionsMax } = this.#limits;
    const isNode = this.#isNode(socket.getPeerCertificate());
    const [room, max] = isNode ? [this.#ofNodes, nodeConnectionsMax] : [this.#ofClients, connectionsMax];
    if (room.size >= max) {
      socket.destroy();
      this.#onLimit(max);
    } else keepWhileOpen(room, socket);
  }

  /** Refuses new connections, and closes each open one when its calls have ended. */
  drain(): void {
    this.#isDraining = true;
    for (const session of this.#sessions) session.close();
  }

  /** Closes the remaining connections. */
  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}

function keepWhileOpen<T extends { once(event: 'close', listener: () => void): unknown }>(all: Set<T>, one: T): void {
  all.add(one);
  one.once('close', () => all.delete(one));
}

/**
 * Closes the socket once the peer has sent GOAWAY and its last stream has ended. In Node 20.20 such
 * a session can stay in the closing state, with its file descriptor, even after `destroy`.
 */
function cutAfterGoodbye(session: ServerHttp2Session, socket: Socket): void {
  let streams = 0;
  let hasLeft = false;
  const cutWhenDone = (): void => {
    if (!hasLeft || streams > 0) return;
    setTimeout(() => {
      if (streams === 0) socket.destroy();
    }, goodbyeMs).unref();
  };
  session.on('stream', (stream) => {
    streams += 1;
    stream.once('close', () => {
      streams -= 1;
      cutWhenDone();
    });
  });
  session.once('goaway', () => {
    hasLeft = true;
    cutWhenDone();
  });
}
