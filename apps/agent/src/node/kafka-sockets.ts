import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { ServerTls } from '@commitlog/auth/server';
import { useCrc32c } from '@commitlog/kafka';
import type { Address } from '@commitlog/runtime';
import type { KafkaServerInit, KafkaSockets } from '../kafka/sockets.js';
import { fastChecksums } from './fast-crc.js';

/** Without `allowHalfOpen`, a producer with acks=0 loses its last appends when it disconnects. */
const options = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 };
/** A JVM that starts on a busy machine needs over 5 s for its first handshake. */
const handshakeTimeout = 15_000;

/** The sockets of this machine. Also makes Kafka's checksums fast, if that is possible here. */
export function kafkaSockets(): KafkaSockets {
  try {
    useCrc32c(fastChecksums().crc32c);
  } catch {
    // The start of the node has logged that.
  }
  return {
    async listen(init) {
      const { at, tls, onSocket, connectionsMax, onConnectionLimit } = init;
      const handshakes = new Map<string, Socket>();
      const server =
        tls === undefined
          ? createServer(options, (stream) => onSocket({ stream, from: addressOf(stream), certificate: undefined }))
          : secureServer(tls, init, handshakes);
      server.maxConnections = connectionsMax;
      server.on('drop', () => onConnectionLimit?.(connectionsMax));
      await once(server.listen(at.port, at.host), 'listening');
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
  { onSocket, onRefused }: KafkaServerInit,
  handshakes: Map<string, Socket>,
): Server {
  const keyOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort}`;
  const secure = { ...options, ...tls.contextOptions, handshakeTimeout, requestCert: true, rejectUnauthorized: false };
  const server = createTlsServer(secure, (stream) => {
    handshakes.delete(keyOf(stream));
    const from = addressOf(stream);
    const presented = stream.getPeerCertificate();
    const certificate = presented?.raw === undefined ? undefined : presented;
    if (certificate !== undefined && !stream.authorized) {
      onRefused(from, `its certificate is not trusted: ${String(stream.authorizationError)}`);
      stream.destroy();
    } else if (certificate !== undefined) tls.watch(stream);
    if (!stream.destroyed) onSocket({ stream, from, certificate });
  });
  server.on('connection', (socket: Socket) => {
    const key = keyOf(socket);
    handshakes.set(key, socket);
    socket.once('close', () => handshakes.get(key) === socket && handshakes.delete(key));
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    // Probes of a port connect and leave.
    if (error.code !== 'ECONNRESET') {
      onRefused(addressOf(socket), `expected TLS 1.3, and the handshake has failed: ${error.code ?? error.message}`);
    }
    socket.destroy();
  });
  server.once('listening', () => {
    const renew = (): void => server.setSecureContext(tls.contextOptions);
    server.once('close', tls.onChange(renew));
    renew();
  });
  return server;
}

function addressOf({ remoteAddress: host = '', remotePort: port = 0 }: Socket): Address {
  return { host, port };
}
