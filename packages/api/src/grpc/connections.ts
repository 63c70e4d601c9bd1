import type { Http2Server, ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { ConnectionLimit, type OnConnectionLimit } from '@commitlog/runtime';
import type { Limits } from './limits.js';

/** Time for a connection to close by itself after its peer has sent GOAWAY, in milliseconds. */
const goodbyeMs = 1000;
/** Reserve for operators when the clients' limit is reached. At most half of the nodes' limit. */
const operatorsMax = 16;

export interface ConnectionsComponents {
  /** Without it, all connections count as clients'. */
  readonly callers?: Callers | undefined;
  /** Default: a limit of `connectionsMax`. */
  readonly clients?: ConnectionLimit | undefined;
  readonly onLimit?: OnConnectionLimit | undefined;
}

/** Recognizes the certificates of callers that clients must not lock out. */
export interface Callers {
  isNode(certificate: PeerCertificate): boolean;
  isOperator(certificate: PeerCertificate): boolean;
}

/**
 * The open connections of a server, including those whose TLS handshake is not complete. grpc-js
 * keeps such a list only for channelz.
 */
export class Connections {
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #with: ConnectionsComponents;
  /** A connection counts here until its certificate is known, and then as one of the next three. */
  readonly #handshakes: ConnectionLimit;
  readonly #clients: ConnectionLimit;
  readonly #nodes: ConnectionLimit;
  readonly #operators: ConnectionLimit;
  readonly #spare = new Set<Socket>();
  #isDraining = false;

  constructor(
    { connectionsMax, nodeConnectionsMax }: Pick<Limits, 'connectionsMax' | 'nodeConnectionsMax'>,
    components: ConnectionsComponents = {},
  ) {
    this.#with = components;
    this.#clients = components.clients ?? new ConnectionLimit({ connectionsMax });
    this.#nodes = new ConnectionLimit({ connectionsMax: nodeConnectionsMax });
    this.#operators = new ConnectionLimit({
      connectionsMax: Math.min(operatorsMax, Math.floor(nodeConnectionsMax / 2)),
    });
    this.#handshakes = new ConnectionLimit({
      connectionsMax: this.#clients.connectionsMax + nodeConnectionsMax,
      isOldestStale: true,
    });
  }

  /** Tracks the connections that the server accepts. */
  watch(server: Http2Server): void {
    // Node's own listener for secure connections runs first and creates the session.
    let made: ServerHttp2Session | undefined;
    server.on('connection', (socket: Socket) => {
      if (this.#isDraining || !this.#admit(socket)) socket.destroy();
      else keepWhileOpen(this.#sockets, socket);
    });
    server.on('session', (session: ServerHttp2Session) => {
      if (this.#isDraining) session.close();
      else keepWhileOpen(this.#sessions, session);
      made = session;
      this.#closeSpare(session.socket);
    });
    server.on('secureConnection', (socket: TLSSocket) => {
      if (made !== undefined) cutAfterGoodbye(made, socket);
      made = undefined;
      if (!socket.destroyed && !this.#admitCaller(socket)) socket.destroy();
    });
  }

  /**
   * Accepts an extra connection of a client, which can also do without it. Such connections use
   * only the first half of each limit, and give way, so that they never lock out another client.
   *
   * @returns false if the caller must close it
   */
  takeSpare(socket: Socket): boolean {
    if (this.#isCrowded || this.#isCrowdedAt(socket) || this.#isDraining) return false;
    keepWhileOpen(this.#spare, socket);
    return true;
  }

  /** A spare connection no longer gives way. */
  keep(socket: Socket): void {
    this.#spare.delete(socket);
  }

  get #isCrowded(): boolean {
    return this.#sockets.size > this.#clients.connectionsMax / 2;
  }

  #isCrowdedAt(socket: Socket): boolean {
    return this.#clients.countAt(socket) > this.#clients.perAddressMax / 2;
  }

  #closeSpare(newcomer: Socket): void {
    const isRival = ({ remoteAddress }: Socket): boolean => remoteAddress === newcomer.remoteAddress;
    const ofAddress = this.#isCrowdedAt(newcomer) ? [...this.#spare].find(isRival) : undefined;
    const [oldest] = this.#spare;
    const spare = ofAddress ?? (this.#isCrowded ? oldest : undefined);
    if (spare === undefined) return;
    this.#spare.delete(spare);
    this.#clients.release(spare);
    spare.destroy();
  }

  /** TLS handshakes may use the part of both limits that established connections leave. */
  #admit(socket: Socket): boolean {
    const { callers, onLimit } = this.#with;
    if (callers === undefined) return this.#clients.admit(socket, onLimit);
    const established = this.#clients.size + this.#nodes.size + this.#operators.size;
    return this.#handshakes.admit(socket, onLimit, this.#handshakes.connectionsMax - established);
  }

  /** Nodes and operators have their own limits, so that clients cannot lock them out. */
  #admitCaller(socket: TLSSocket): boolean {
    const { callers, onLimit } = this.#with;
    if (callers === undefined) return true;
    this.#handshakes.release(socket);
    const certificate = socket.getPeerCertificate();
    if (callers.isNode(certificate)) return this.#nodes.admit(socket, onLimit);
    const mayUseReserve = !this.#clients.hasRoomFor(socket) && callers.isOperator(certificate);
    return (mayUseReserve && this.#operators.admit(socket)) || this.#clients.admit(socket, onLimit);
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
 * Closes the socket once the peer has sent GOAWAY and its last stream has ended. Node.js keeps the
 * file descriptor until the peer closes its side, which may never happen.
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
