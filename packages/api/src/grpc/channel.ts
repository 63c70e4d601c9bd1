import { TaskLimit } from '@commitlog/runtime';
import { type ChannelCredentials, Client } from '@grpc/grpc-js';
import type { ServiceDefinition } from '../service.js';
import { type Caller, clientOf, type FramedRouter, type ServiceClient } from './client.js';
import { boundConnections, shareConnections } from './connector.js';
import { ClientConnections } from './framed-calls/client-connections.js';
import { channelOptions, defaultDeadline, type Limits, limitsOf } from './limits.js';
import type { CallObserver } from './observer.js';

/** Further calls wait in order. Node.js ends a connection on which 10,000 wait for a stream. */
const unaryCallsMax = 4096;

export interface ChannelInit {
  /** `host:port`, or another target for which a resolver is registered. */
  readonly target: string;
  /** Default: `limitsDefault`. */
  readonly limits?: Partial<Limits>;
  /** Deadline of unary calls that set none. Default: 10,000 ms. */
  readonly deadlineMs?: number;
  /**
   * A connection with open calls is replaced when it has received no data for this time, not even
   * the answer to a ping. Default: 5,000 ms.
   */
  readonly silentMsMax?: number;
  /** How much longer a connection may be silent now, because servers are busy. Default: 0. */
  readonly silenceGraceMs?: () => number;
  /** Further options of grpc-js. */
  readonly options?: Readonly<Record<string, string | number>>;
}

export interface ChannelComponents {
  readonly credentials: ChannelCredentials;
  readonly observers?: readonly CallObserver[];
  readonly routeOf?: FramedRouter;
  /**
   * Use the connections of this channel. It must have the same credentials, limits and options, and
   * must be closed later.
   */
  readonly connectionsOf?: ApiChannel;
}

/**
 * A connection to a server. It opens with the first call, and again after it was lost. Connections
 * are direct: variables such as `https_proxy` have no effect.
 */
export class ApiChannel {
  readonly #caller: Caller;
  readonly #closing = new AbortController();
  readonly #errors: Map<string, unknown>;
  readonly #ownsConnections: boolean;
  readonly #clients: Map<ServiceDefinition, unknown> = new Map();

  /** @throws RangeError for limits or a deadline out of range */
  constructor(init: ChannelInit, { credentials, observers = [], routeOf, connectionsOf }: ChannelComponents) {
    const limits = limitsOf(init.limits);
    const options = { ...channelOptions(limits), ...init.options };
    // Even without retries, their buffer would end a write before its bytes are sent.
    if (options['grpc.enable_retries'] === 0) options['grpc.retry_buffer_size'] = 0;
    const grpc = new Client(init.target, credentials, options);
    this.#errors = connectionsOf === undefined ? new Map() : connectionsOf.#errors;
    this.#ownsConnections = connectionsOf === undefined;
    const silence = { silentMsMax: init.silentMsMax ?? 5000, silenceGraceMs: init.silenceGraceMs };
    const framed =
      connectionsOf === undefined
        ? new ClientConnections({ limits, silence }, credentials)
        : connectionsOf.#caller.framed;
    if (connectionsOf !== undefined) shareConnections(grpc, connectionsOf.#caller.grpc);
    else {
      boundConnections(grpc, {
        ...silence,
        signal: this.#closing.signal,
        isSecure: credentials._isSecure(),
        errors: this.#errors,
        // grpc-js reports the resolved address, while frames may go to the target by its name.
        onConnected: (address, close) => {
          const ends = [address, init.target].map((name) => framed.onConnected(name, close));
          return () => {
            for (const end of ends) end();
          };
        },
        isAwaited: (address) => framed.isConnecting(address) || framed.isConnecting(init.target),
      });
    }
    this.#caller = {
      grpc,
      framed,
      routeOf,
      observers,
      target: init.target,
      deadlineMs: defaultDeadline(init.deadlineMs),
      unaryCalls: connectionsOf === undefined ? new TaskLimit(unaryCallsMax) : connectionsOf.#caller.unaryCalls,
      isClosed: false,
    };
  }

  /** The methods of a service, to call. */
  client<S extends ServiceDefinition>(service: S): ServiceClient<S> {
    return this.#clients.getOrInsertComputed(service, () => clientOf(service, this.#caller)) as ServiceClient<S>;
  }

  /**
   * Why the last attempt to connect failed, by `host:port`; without addresses that are connected. A
   * {@link TlsHandshakeError} means that further attempts will fail, too.
   */
  get connectionErrors(): ReadonlyMap<string, unknown> {
    return this.#errors;
  }

  /**
   * Connects now instead of with the first call.
   *
   * @throws Error if there is no connection within `timeoutMs`
   */
  connect(timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#caller.grpc.waitForReady(Date.now() + timeoutMs, (error) => (error ? reject(error) : resolve()));
    });
  }

  /**
   * Opens another connection to a server, for calls with `CallSettings.framedTo`. It carries
   * frames, which cost less for each message than gRPC. It ends with the gRPC connection.
   *
   * @param address `host:port`
   * @param lane internal, as `CallSettings.lane`
   * @returns whether it is open. Proxies and crowded servers refuse it
   */
  async connectFrames(address: string, lane?: string): Promise<boolean> {
    // A call must not wait for a second attempt to reach a server that is down.
    if (this.#caller.isClosed || this.#errors.has(address)) return false;
    return this.hasFrames(address, lane) || (await this.#caller.framed.connect(address, lane));
  }

  /** Whether the connection of {@link connectFrames} is open, and would take any call now. */
  hasFrames(address: string, lane?: string): boolean {
    return this.#caller.framed.to(address, lane)?.takesTimedCall ?? false;
  }

  /** Refuses new calls with `CANCELLED`. Open calls continue. */
  close(): void {
    this.#caller.isClosed = true;
    this.#caller.grpc.close();
    this.#closing.abort();
    if (this.#ownsConnections) this.#caller.framed.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
