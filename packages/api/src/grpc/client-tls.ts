import { isIP, type Socket } from 'node:net';
import {
  checkServerIdentity,
  connect,
  createSecureContext,
  type DetailedPeerCertificate,
  type SecureContext,
  TLSSocket,
} from 'node:tls';
import { TaskLimit } from '@commitlog/runtime';
import { ChannelCredentials } from '@grpc/grpc-js';
import { warn } from './failures.js';
import { requireInternals } from './internals.js';
import { checkMaterial, type TlsMaterial, TlsMaterialError } from './tls-material.js';

export interface ClientTlsInit {
  /**
   * Interval at which the certificates are loaded again, in milliseconds. Default: 60,000. 0: only
   * by {@link ClientTls.reload}.
   */
  readonly reloadMs?: number;
  /**
   * Checks a server in addition to its host name and CA, for example its node id, or whether its
   * certificate was revoked. Called at every handshake, and regularly for open connections.
   *
   * @param certificate includes the certificates of its issuers
   * @returns an error, which closes the connection, or `undefined`
   */
  readonly checkServerIdentity?: (host: string, certificate: DetailedPeerCertificate) => Error | undefined;
  /**
   * Interval at which open connections are checked, in milliseconds. Default: 10,000. 0: only by
   * {@link ClientTls.recheck}.
   */
  readonly recheckMs?: number;
  /** Called when certificates cannot be loaded or used. The previous ones stay in use. */
  readonly onRefused?: (error: Error) => void;
}

/** The server of a connection. With TLS 1.3, it cannot show another certificate later. */
interface Server {
  /** The verified host name. */
  readonly host: string;
  /** Kept, because asking OpenSSL for it takes a millisecond. */
  readonly certificate: DetailedPeerCertificate;
}

/**
 * TLS 1.3 for any number of channels. Certificates can be replaced at any time: new connections use
 * the new ones, and open connections continue.
 */
export class ClientTls extends ChannelCredentials {
  readonly #load: () => Promise<TlsMaterial>;
  readonly #init: ClientTlsInit;
  #context: SecureContext;
  readonly #reloads = new TaskLimit(1);
  readonly #timers: NodeJS.Timeout[] = [];
  /** Open connections, and the server of each. */
  readonly #connections = new Map<TLSSocket, Server>();

  private constructor(load: () => Promise<TlsMaterial>, init: ClientTlsInit, first: TlsMaterial) {
    super();
    this.#load = load;
    this.#init = init;
    this.#context = contextOf(first);
    const credentials = this.#credentials(() => {});
    requireInternals('the credentials of grpc-js', credentials, {
      _isSecure: 'function',
      _createSecureConnector: 'function',
    });
    const { reloadMs = 60_000, recheckMs = 10_000, onRefused = () => {} } = init;
    if (reloadMs > 0) this.#every(reloadMs, () => void this.reload().catch(onRefused).catch(warn));
    if (recheckMs > 0 && init.checkServerIdentity !== undefined) this.#every(recheckMs, () => this.recheck());
  }

  /** @throws TlsMaterialError if the certificates cannot be used; errors of `load` */
  static async open(load: () => Promise<TlsMaterial>, init: ClientTlsInit = {}): Promise<ClientTls> {
    return new ClientTls(load, init, await load());
  }

  /** @throws TlsMaterialError, or errors of `load`. The previous certificates stay in use */
  reload(): Promise<void> {
    // In sequence, so that the latest files win.
    return this.#reloads.run(async () => {
      this.#context = contextOf(await this.#load());
    });
  }

  /** Checks the server of every open connection, and closes those that fail. */
  recheck(): void {
    for (const [socket, { host, certificate }] of this.#connections) {
      if (socket.destroyed) continue;
      if (this.#problemOf(host, certificate) !== undefined) socket.destroy();
    }
  }

  /**
   * Makes the TLS handshake for another protocol than gRPC, with the same checks.
   *
   * @throws Error if the handshake fails, or the socket closes
   */
  secure(socket: Socket, { host, protocol }: { readonly host: string; readonly protocol: string }): Promise<TLSSocket> {
    return new Promise((resolve, reject) => {
      const secure = connect({
        ...{ socket, host, secureContext: this.#context, ALPNProtocols: [protocol] },
        // Also with NODE_TLS_REJECT_UNAUTHORIZED=0.
        rejectUnauthorized: true,
        // RFC 6066 section 3 forbids an IP address.
        servername: isIP(host) === 0 ? host : '',
        checkServerIdentity: (_host, shown) => {
          const certificate = shown as DetailedPeerCertificate;
          this.#watch(secure, { host, certificate });
          return this.#problemOf(host, certificate);
        },
      });
      secure.once('secureConnect', () => resolve(secure));
      secure.on('error', reject);
      secure.once('close', () => reject(new Error('the connection has closed during the TLS handshake')));
    });
  }

  /** Stops the timers. */
  close(): void {
    for (const timer of this.#timers) clearInterval(timer);
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  /**
   * grpc-js creates one connector for many connections. Each connection uses the current
   * certificates.
   */
  override _createSecureConnector(
    ...args: Parameters<ChannelCredentials['_createSecureConnector']>
  ): ReturnType<ChannelCredentials['_createSecureConnector']> {
    const first = this.#credentials(() => {})._createSecureConnector(...args);
    return {
      connect: async (socket) => {
        let server: Server | undefined;
        const credentials = this.#credentials((shown) => {
          server = shown;
        });
        const connector = credentials._createSecureConnector(...args);
        nameNoAddress(connector);
        const connected = await connector.connect(socket);
        if (connected.socket instanceof TLSSocket) {
          // Node does not call the check if a TLS session is resumed, which grpc-js never does.
          const certificate = server?.certificate ?? connected.socket.getPeerCertificate(true);
          this.#watch(connected.socket, { host: server?.host ?? '', certificate });
        }
        return connected;
      },
      waitForReady: () => first.waitForReady(),
      getCallCredentials: () => first.getCallCredentials(),
      destroy: () => first.destroy(),
    };
  }

  /** Credentials for one connection. @param onServer called with the server to verify */
  #credentials(onServer: (server: Server) => void): ChannelCredentials {
    return ChannelCredentials.createFromSecureContext(this.#context, {
      checkServerIdentity: (host, shown) => {
        // Node passes a detailed certificate (_tls_wrap.js, onConnectSecure).
        const certificate = shown as DetailedPeerCertificate;
        onServer({ host, certificate });
        return this.#problemOf(host, certificate);
      },
    });
  }

  /** Node does not catch errors here: they would end the process. */
  #problemOf(host: string, shown: DetailedPeerCertificate): Error | undefined {
    try {
      return checkServerIdentity(host, shown) ?? this.#init.checkServerIdentity?.(host, shown);
    } catch (error) {
      return new Error(
        `the server's certificate could not be checked: ${error instanceof Error ? error.message : error}`,
      );
    }
  }

  #watch(socket: TLSSocket, server: Server): void {
    this.#connections.set(socket, server);
    socket.once('close', () => this.#connections.delete(socket));
  }

  #every(ms: number, act: () => void): void {
    this.#timers.push(setInterval(act, ms).unref());
  }
}

/**
 * grpc-js sends the host as server name even if it is an IP address. RFC 6066 section 3 forbids
 * that, and Node refuses to connect. Without a server name, Node still checks the certificate for
 * the host.
 */
export function nameNoAddress(connector: object): void {
  const { connectionOptions } = connector as { connectionOptions?: { servername?: string } };
  if (connectionOptions !== undefined && isIP(connectionOptions.servername ?? '') !== 0)
    connectionOptions.servername = '';
}

function contextOf(material: TlsMaterial): SecureContext {
  const { ca, cert, key } = checkMaterial(material, Date.now());
  try {
    return createSecureContext({ ca, cert, key, minVersion: 'TLSv1.3' });
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new TlsMaterialError('certificates', `OpenSSL refuses the certificates: ${why}`, error);
  }
}
