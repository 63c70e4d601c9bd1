import {
  type ApiChannel,
  ApiError,
  type CallSettings,
  type Handlers,
  pathOf,
  permissionOf,
  type ServiceClient,
  type ServiceDefinition,
} from '@commitlog/api';
import type { Sometimes } from '@commitlog/simulation';
import type { World, WorldPlan } from '@commitlog/simulation/cluster';
import { Call, type CallComponents, type CallInit, cancelled } from './call.js';
import type { Endpoint } from './connection.js';

export interface ChannelsPlan extends WorldPlan {
  /** Probability that a connection between nodes breaks after a message. */
  readonly breakRate: number;
}

export const clusterName = 'simulated';
/** As in `ApiChannel`. */
const unaryTimeoutMs = 10_000;

/** Stands for the `ApiServer` of a process. It allows every call. */
export class Server {
  readonly endpoint: Endpoint;
  readonly served: Set<Call> = new Set();
  readonly #services = new Map<ServiceDefinition, object>();

  constructor(endpoint: Endpoint) {
    this.endpoint = endpoint;
  }

  serve<S extends ServiceDefinition>(service: S, handlers: Handlers<S>): void {
    this.#services.set(service, handlers);
  }

  handle(service: ServiceDefinition, key: string, args: Parameters<CallComponents['handler']>): unknown {
    if (this.#services.size === 0) throw new ApiError('UNAVAILABLE', `${this.endpoint.node} refuses connections`);
    const handlers = this.#services.get(service) as Record<string, CallComponents['handler']> | undefined;
    if (handlers === undefined) throw new Error(`simulated nodes do not serve ${service.fullName}`);
    return handlers[key]!(...args);
  }

  stop(): void {
    this.#services.clear();
    for (const call of this.served) call.abort(new ApiError('STOPPING', `${this.endpoint.node} stops`));
  }
}

/** Stands for gRPC: takes the calls of nodes and clients to the handlers of a node. */
export class Channels {
  readonly #world: World<ChannelsPlan>;
  readonly #sometimes: Pick<Sometimes, 'reached'>;
  readonly #servers = new Map<string, Server>();
  /** The default client. The links of clients are never cut. */
  readonly #outside: Endpoint;

  constructor(world: World<ChannelsPlan>, sometimes: Pick<Sometimes, 'reached'>) {
    this.#world = world;
    this.#sometimes = sometimes;
    this.#outside = { node: 'client', clock: world.clock, isDead: false, isClient: true };
  }

  /** Replaces the server of the node's previous process. */
  listen(endpoint: Endpoint): Server {
    const server = new Server(endpoint);
    this.#servers.set(endpoint.node, server);
    return server;
  }

  /** The calls that a node is handling. */
  servedBy(node: string): readonly Call[] {
    return [...(this.#servers.get(node)?.served ?? [])];
  }

  /** @param target a node's id, with or without a port @param from default: a client */
  open(target: string, from: Endpoint = this.#outside): ApiChannel {
    const node = target.split(':')[0]!;
    let isClosed = false;
    const methodOf = (service: ServiceDefinition, key: string) => {
      const { requestStream, responseStream } = service.methods[key]!;
      const begin = (request: unknown, settings: CallSettings = {}): Call => {
        if (isClosed || settings.signal?.aborted) throw cancelled(settings.signal);
        return this.#begin({ from, node, service, key }, request, settings);
      };
      if (requestStream) return (settings?: CallSettings) => begin(undefined, settings);
      if (responseStream) return begin;
      return async (request: unknown, settings?: CallSettings) =>
        (
          await begin(request, { timeoutMs: unaryTimeoutMs, ...settings })
            [Symbol.asyncIterator]()
            .next()
        ).value;
    };
    const clients = new Map<ServiceDefinition, object>();
    const channel: Pick<ApiChannel, 'client' | 'close' | 'hasFrames' | 'connectFrames'> = {
      hasFrames: () => false,
      connectFrames: async () => false,
      client: <S extends ServiceDefinition>(service: S) => {
        const client =
          clients.get(service) ??
          Object.fromEntries(Object.keys(service.methods).map((key) => [key, methodOf(service, key)]));
        clients.set(service, client);
        return client as ServiceClient<S>;
      },
      close: () => {
        isClosed = true;
      },
    };
    // Nodes use no other member.
    return channel as ApiChannel;
  }

  #begin({ from, node, service, key }: Route, request: unknown, settings: CallSettings): Call {
    const world = this.#world;
    const known = this.#servers.get(node);
    // Without a process, the machine refuses the connection.
    const server = known?.endpoint.isDead === false ? known : new Server({ ...this.#outside, node });
    const method = service.methods[key]!;
    const isOutside = from.isClient === true;
    const [times = '0', forwardedFor] = settings.metadata?.['commitlog-forwarded']?.split(' ') ?? [];
    const isOfClient = isOutside || (forwardedFor !== undefined && permissionOf(method) !== 'node');
    const caller: CallInit['caller'] = {
      method: pathOf(service, method),
      timesForwarded: Number(times),
      principal: isOfClient
        ? { kind: 'client', subject: decodeURIComponent(forwardedFor ?? from.node) }
        : { kind: 'node', cluster: clusterName, nodeId: from.node },
    };
    const isForwarded = isOfClient && !isOutside;
    const components: CallComponents = {
      ...{ world, client: from, server: server.endpoint, served: server.served },
      handler: (...args) => {
        const answer = server.handle(service, key, args);
        if (isForwarded) this.#sometimes.reached(`a call was forwarded ${times === '1' ? 'once' : 'twice'}`);
        return answer;
      },
      onBroken: () => {
        world.trace('call broken', { from: from.node, to: node, method: caller.method });
        if (isForwarded && method.responseStream) this.#sometimes.reached('a forwarded stream broke');
      },
    };
    return new Call(
      { method, caller, breakRate: isOutside ? 0 : world.plan.breakRate, ...settings },
      components,
      request,
    );
  }
}

interface Route {
  readonly from: Endpoint;
  readonly node: string;
  readonly service: ServiceDefinition;
  /** Of the method in the service. */
  readonly key: string;
}
