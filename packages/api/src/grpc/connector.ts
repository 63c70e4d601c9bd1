import { type ClientHttp2Session, type ClientHttp2Stream, constants } from 'node:http2';
import type { Socket } from 'node:net';
import { type Client, experimental } from '@grpc/grpc-js';
import { nameNoAddress } from './client-tls.js';
import { dial } from './dial.js';
import { requireInternals } from './internals.js';
import { closeWhenSilent, type SilenceLimit } from './silence.js';
import { explained, tlsRequired, usesTls } from './tls-handshake-error.js';

/** Time limit for the TLS and HTTP/2 handshakes. Both take under 1 s, even on a busy machine. */
export const handshakeMsMax = 5000;

/**
 * Members of grpc-js 1.14.7 that this file uses although they are not in its API.
 * internals.integration.test.ts fails when they change.
 */
interface Internals {
  readonly internalChannel: {
    readonly target: unknown;
    subchannelPool: SubchannelPool;
  };
}

interface SubchannelPool {
  /** Connections are shared by calls with equal arguments. */
  getOrCreateSubchannel(target: unknown, ...args: readonly unknown[]): { connector: Connector | BoundedConnector };
  unrefUnusedSubchannels(): void;
}

interface Connector {
  /** Calls `tcpConnect`, then makes the TLS and HTTP/2 handshakes. */
  connect(
    address: experimental.SubchannelAddress,
    secureConnector: object,
    ...rest: readonly unknown[]
  ): Promise<Transport>;
  tcpConnect(address: experimental.SubchannelAddress): Promise<Socket>;
  shutdown(): void;
}

interface Transport {
  readonly session: ClientHttp2Session;
  readonly activeCalls: ReadonlySet<unknown>;
  /** Ends all calls with UNAVAILABLE, and closes the connection. */
  handleDisconnect(): void;
}

export interface BoundsInit extends SilenceLimit {
  /** Ends connection attempts. */
  readonly signal: AbortSignal;
  /** Whether the client uses TLS. */
  readonly isSecure: boolean;
  /** Why the last attempt to connect to an address failed, by `host:port`. */
  readonly errors: Map<string, unknown>;
  /** Called with `host:port`. Returns a function to call when that connection has closed. */
  readonly onConnected: (address: string, close: () => void) => () => void;
  /** Whether calls wait for this server elsewhere, so that its silence counts. */
  readonly isAwaited: (address: string) => boolean;
}

/**
 * Makes a client notice quickly that its server cannot be reached, and that it can be reached
 * again. Without this, an attempt to connect has no time limit, and TCP waits longer and longer
 * before it repeats a lost packet. Connections are direct: `http_proxy` and similar variables have
 * no effect.
 *
 * The client must have its own subchannel pool (`grpc.use_local_subchannel_pool`).
 */
export function boundConnections(client: Client, init: BoundsInit): void {
  const pool = internalsOf(client).subchannelPool;
  const getOrCreate = pool.getOrCreateSubchannel.bind(pool);
  pool.getOrCreateSubchannel = (...args) => {
    const subchannel = getOrCreate(...args);
    if (subchannel.connector instanceof BoundedConnector) return subchannel;
    subchannel.connector = new BoundedConnector(subchannel.connector, init);
    return subchannel;
  };
}

/**
 * Makes a client use the connections of another one, which must have the same credentials and
 * options, and must be closed later.
 */
export function shareConnections(client: Client, other: Client): void {
  const { subchannelPool: pool, target } = internalsOf(other);
  internalsOf(client).subchannelPool = {
    getOrCreateSubchannel: (_target, ...args) => pool.getOrCreateSubchannel(target, ...args),
    unrefUnusedSubchannels: () => pool.unrefUnusedSubchannels(),
  };
}

function internalsOf(client: Client): Internals['internalChannel'] {
  requireInternals('a channel of grpc-js', client.getChannel(), {
    'internalChannel.target': 'object',
    'internalChannel.subchannelPool.getOrCreateSubchannel': 'function',
    'internalChannel.subchannelPool.unrefUnusedSubchannels': 'function',
  });
  return (client.getChannel() as unknown as Internals).internalChannel;
}

class BoundedConnector {
  readonly #connector: Connector;
  readonly #init: BoundsInit;

  constructor(connector: Connector, init: BoundsInit) {
    this.#connector = connector;
    this.#init = init;
  }

  async connect(...args: Parameters<Connector['connect']>): Promise<Transport> {
    const { errors, isSecure, signal } = this.#init;
    const address = experimental.subchannelAddressToString(args[0]);
    nameNoAddress(args[1]);
    let connection: Socket | undefined;
    const attempt = Object.create(this.#connector) as Connector;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      attempt.tcpConnect = async (address) => {
        const socket = await dial(address, signal);
        connection = socket;
        timer = setTimeout(() => {
          socket.destroy();
          reject(new Error(`no TLS and HTTP/2 handshake within ${handshakeMsMax} ms`));
        }, handshakeMsMax);
        return socket;
      };
    });
    try {
      const transport = await Promise.race([attempt.connect(...args), late]);
      watch(address, transport, this.#init);
      errors.delete(address);
      return transport;
    } catch (error) {
      const why = isSecure ? explained(error) : await this.#explainedPlain(error, args[0], connection);
      errors.set(address, why);
      throw why;
    } finally {
      clearTimeout(timer);
    }
  }

  shutdown(): void {
    this.#connector.shutdown();
  }

  /** Finds out whether a server that has closed a connection without an answer expects TLS. */
  async #explainedPlain(
    error: unknown,
    address: experimental.SubchannelAddress,
    connection: Socket | undefined,
  ): Promise<unknown> {
    if (connection === undefined || connection.bytesRead > 0) return error;
    try {
      return (await usesTls(await dial(address, this.#init.signal))) ? tlsRequired(error) : error;
    } catch {
      return error;
    }
  }
}

function watch(address: string, transport: Transport, init: BoundsInit): void {
  const { session, activeCalls } = transport;
  const { socket } = session;
  const close = (): void => transport.handleDisconnect();
  closeWhenRefusing(session, close);
  const stopWatching = closeWhenSilent(init, {
    expectsData: () => !session.destroyed && (activeCalls.size > 0 || init.isAwaited(address)),
    bytesRead: () => (session.destroyed ? 0 : socket.bytesRead),
    ping: () => session.ping(() => {}),
    close,
  });
  session.once('close', stopWatching).once('close', init.onConnected(address, close));
}

/**
 * Either side of HTTP/2 refuses streams with `ENHANCE_YOUR_CALM` once the memory that it counts for
 * the connection is used up. A leak in that count makes this permanent, so later calls need a new
 * connection.
 */
function closeWhenRefusing(session: ClientHttp2Session, close: () => void): void {
  const request = session.request.bind(session);
  function onClose(this: ClientHttp2Stream): void {
    if (this.rstCode === constants.NGHTTP2_ENHANCE_YOUR_CALM) close();
  }
  session.request = (headers, options) => request(headers, options).once('close', onClose);
}
