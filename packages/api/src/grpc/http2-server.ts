import type { Http2Server, IncomingHttpHeaders, ServerHttp2Session, ServerOptions, Settings } from 'node:http2';
import type { ListenOptions } from 'node:net';
import { type PeerCertificate, type TLSSocket, Server as TlsServer } from 'node:tls';
import { listenBacklog } from '@commitlog/runtime';
import { paceHandshakes } from '@commitlog/runtime/internal';
import { type ServerOptions as GrpcServerOptions, Server, type ServerCredentials } from '@grpc/grpc-js';
import { requireCallInternals } from './base-call.js';
import type { Connections } from './connections.js';
import { requireInternals } from './internals.js';
import { type Limits, serverOptions, timerMsMax } from './limits.js';
import { type FramedProtocols, routeProtocols } from './protocols.js';

/**
 * A grpc-js server with limits for which grpc-js has no options. This file uses two members of
 * grpc-js 1.14.7 that are not part of its API: `commonServerOptions` and `createHttp2Server`. Its
 * test checks the settings on the wire, and fails when either changes.
 */
interface Internals {
  commonServerOptions: ServerOptions;
  createHttp2Server(credentials: ServerCredentials): Http2Server;
}

export interface GrpcServerComponents {
  readonly interceptors: NonNullable<GrpcServerOptions['interceptors']>;
  /** Tracks the server's connections. */
  readonly connections: Connections;
  readonly protocols: FramedProtocols;
  /**
   * Receives errors of the listening socket, such as a lack of file descriptors, and exceptions of
   * listeners.
   */
  readonly onError: (error: Error) => void;
}

/** @throws Error if grpc-js lacks a member that the limits need */
export function createGrpcServer(limits: Required<Limits>, components: GrpcServerComponents): Server {
  const { interceptors, connections, protocols, onError } = components;
  const server = new Server({ ...serverOptions(limits), interceptors });
  requireInternals('a server of grpc-js', server, { commonServerOptions: 'object', createHttp2Server: 'function' });
  requireCallInternals();
  const internals = server as unknown as Internals;
  internals.commonServerOptions = {
    ...internals.commonServerOptions,
    // For clients that complete TLS but do not speak HTTP/2.
    unknownProtocolTimeout: limits.prefaceMs,
    maxHeaderListPairs: limits.headersMax,
    settings: settingsOf(limits),
    // By default, Node.js ends a connection on which over 33 calls per second are cancelled, and
    // one from a node carries the calls of all its clients. `Workload` limits cancelled calls.
    streamResetBurst: 100_000,
    streamResetRate: 100_000,
  };
  const create = internals.createHttp2Server.bind(server);
  internals.createHttp2Server = (credentials) => {
    const http2Server = create(credentials);
    // Without a listener, an error of the socket would end the process.
    http2Server.on('error', onError);
    contain(http2Server, onError);
    raiseBacklog(http2Server);
    if (http2Server instanceof TlsServer) paceHandshakes(http2Server, limits.prefaceMs, setImmediate);
    routeProtocols(http2Server, limits.prefaceMs, protocols);
    http2Server.on('secureConnection', rememberCertificate);
    connections.watch(http2Server);
    // Runs before the listener of grpc-js, which reads the header.
    http2Server.prependListener('stream', (_stream, headers) => clampTimeout(headers));
    http2Server.on('session', (session: ServerHttp2Session) => {
      session.setLocalWindowSize(limits.connectionWindowBytes);
      cutWhenSilent(session, limits.prefaceMs);
    });
    return http2Server;
  };
  return server;
}

/**
 * Limits an exception of a listener to the connection or call of the event. Otherwise it would end
 * the process: grpc-js throws when a call arrives on a connection that has just closed.
 */
function contain(server: Http2Server, onError: (error: Error) => void): void {
  const emit = server.emit.bind(server) as (event: string | symbol, ...args: unknown[]) => boolean;
  server.emit = (event: string | symbol, ...args: unknown[]): boolean => {
    try {
      return emit(event, ...args);
    } catch (error) {
      onError(error as Error);
      (args[0] as { destroy?: () => void } | undefined)?.destroy?.();
      return true;
    }
  };
}

/** grpc-js calls `listen` itself, with an address and a callback. */
function raiseBacklog(server: Http2Server): void {
  const listen = server.listen.bind(server);
  server.listen = ((address: ListenOptions, onListening: () => void) =>
    listen({ ...address, backlog: listenBacklog }, onListening)) as Http2Server['listen'];
}

/**
 * Caches the peer's certificate, which every call reads: parsing it takes longer than most of the
 * other work for a call. It does not change during a connection (RFC 8446 §4.6).
 */
function rememberCertificate(socket: TLSSocket): void {
  const read = socket.getPeerCertificate.bind(socket) as (isDetailed?: boolean) => PeerCertificate;
  let remembered: PeerCertificate | undefined;
  const remember = (isDetailed?: boolean): PeerCertificate => {
    // Node returns no certificate for a closed socket, which grpc-js does not expect. The empty
    // object identifies no caller, so the call is refused.
    if (socket.destroyed) return {} as PeerCertificate;
    if (isDetailed) return read(true);
    remembered ??= read();
    return remembered;
  };
  socket.getPeerCertificate = remember as TLSSocket['getPeerCertificate'];
}

function settingsOf(limits: Limits): Settings {
  return {
    maxConcurrentStreams: limits.streamsMax,
    initialWindowSize: limits.streamWindowBytes,
    maxHeaderListSize: limits.headerBytesMax,
  };
}

const timeoutUnitsMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000 };

/** grpc-js stores the timeout in 32 bits of milliseconds, so a longer one would expire at once. */
function clampTimeout(headers: IncomingHttpHeaders): void {
  const [, value, unit = ''] = /^(\d{1,8})([HMS])$/.exec(`${headers['grpc-timeout']}`) ?? [];
  if (Number(value) * (timeoutUnitsMs[unit] ?? 0) > timerMsMax)
    headers['grpc-timeout'] = `${Math.floor(timerMsMax / 1000)}S`;
}

/** Closes connections that do not start to speak HTTP/2. */
function cutWhenSilent(session: ServerHttp2Session, prefaceMs: number): void {
  const timer = setTimeout(() => session.destroy(), prefaceMs).unref();
  session.once('remoteSettings', () => clearTimeout(timer));
  session.once('close', () => clearTimeout(timer));
}
