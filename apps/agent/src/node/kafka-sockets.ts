import { constants } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type SecureContextOptions } from 'node:tls';
import type { ServerTls } from '@commitlog/auth/server';
import { type Address, ConnectionLimit, listenBacklog } from '@commitlog/runtime';
import { paceHandshakes } from '@commitlog/runtime/internal';
import type { KafkaServerInit, KafkaSockets } from '../kafka/sockets.js';

/** Without `allowHalfOpen`, a producer with acks=0 loses its last appends when it disconnects. */
const options = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 };
/** A JVM that starts on a busy machine needs over 5 s for its first handshake. */
const handshakeTimeout = 15_000;
/** Those of TLS 1.3, and those of 1.2 with forward secrecy and AEAD (RFC 9325 §4.2). */
const ciphers =
  'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256:ECDHE+AESGCM:ECDHE+CHACHA20';

/** The sockets of this machine. */
export function kafkaSockets(): KafkaSockets {
  return {
    async listen(init) {
      const { at, tls, onSocket, connectionsMax, onConnectionLimit } = init;
      const { connections = new ConnectionLimit({ connectionsMax }) } = init;
      const handshakes = new Map<string, Socket>();
      const server = tls === undefined ? createServer(options) : secureServer(tls, init, handshakes);
      server.on('connection', (stream: Socket) => {
        if (!connections.admit(stream, onConnectionLimit)) stream.destroy();
        else if (tls === undefined) onSocket({ stream, from: addressOf(stream), certificate: undefined });
      });
      await once(server.listen({ host: at.host, port: at.port, backlog: listenBacklog }), 'listening');
      // A connection that cannot be accepted, for lack of file descriptors, must not end the node.
      server.on('error', () => {});
      return {
        port: (server.address() as AddressInfo).port,
        close() {
          server.close();
          for (const socket of handshakes.values()) socket.destroy();
        },
      };
    },
  };
}

/** Asks for a certificate, and accepts clients without one: they can still present a token. */
function secureServer(
  tls: ServerTls,
  { allowsTls12 = false, onSocket, onRefused }: KafkaServerInit,
  handshakes: Map<string, Socket>,
): Server {
  const keyOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort}`;
  const context = (): SecureContextOptions => (allowsTls12 ? withTls12(tls.contextOptions) : tls.contextOptions);
  const secure = { ...options, ...context(), handshakeTimeout, requestCert: true, rejectUnauthorized: false };
  const server = createTlsServer(secure, (stream) => {
    handshakes.delete(keyOf(stream));
    const from = addressOf(stream);
    const presented = stream.getPeerCertificate();
    const certificate = presented?.raw === undefined ? undefined : presented;
    const trust = new AbortController();
    if (certificate !== undefined && !stream.authorized) {
      onRefused(from, `its certificate is not trusted: ${String(stream.authorizationError)}`);
      trust.abort();
    } else if (certificate !== undefined) tls.watch(stream, () => trust.abort());
    if (trust.signal.aborted) stream.destroy();
    if (!stream.destroyed) onSocket({ stream, from, certificate, distrusted: trust.signal });
  });
  paceHandshakes(server, handshakeTimeout, setImmediate);
  server.on('connection', (socket: Socket) => {
    const key = keyOf(socket);
    handshakes.set(key, socket);
    socket.once('close', () => handshakes.get(key) === socket && handshakes.delete(key));
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    // Probes of a port connect and leave.
    if (error.code !== 'ECONNRESET') onRefused(addressOf(socket), handshakeProblem(error, allowsTls12));
    socket.destroy();
  });
  server.once('listening', () => {
    const renew = (): void => server.setSecureContext(context());
    server.once('close', tls.onChange(renew));
    renew();
  });
  return server;
}

function withTls12(context: SecureContextOptions): SecureContextOptions {
  // In a renegotiation, a client could replace the certificate that was checked.
  const secureOptions = (context.secureOptions ?? 0) | constants.SSL_OP_NO_RENEGOTIATION;
  return { ...context, minVersion: 'TLSv1.2', ciphers, secureOptions };
}

function handshakeProblem({ code, message }: NodeJS.ErrnoException, allowsTls12: boolean): string {
  const problem = `expected TLS ${allowsTls12 ? '1.2 or 1.3' : '1.3'}, and the handshake has failed: ${code ?? message}`;
  const maySettingHelp = !allowsTls12 && code === 'ERR_SSL_UNSUPPORTED_PROTOCOL';
  return maySettingHelp ? `${problem}. For a client with TLS 1.2, set kafka.allow-tls12` : problem;
}

function addressOf({ remoteAddress: host = '', remotePort: port = 0 }: Socket): Address {
  return { host, port };
}
