import { type Limits, limitsDefault } from '@commitlog/api';
import type { LimitUse } from '@commitlog/cluster';
import { type Clock, ConnectionLimit, type Logger, type OnConnectionLimit } from '@commitlog/runtime';
import type { SettingPath } from './configuration/settings.js';

/**
 * Reserved file descriptors: 64 for files of the log, 64 for the admin address, and 64 for the data
 * directory, connections to other nodes and Node.js itself.
 */
const reserved = 192;
const clientsMax = 4096;
const nodesMax = 1024;
const httpClientsMax = 10_000;
export const adminConnectionsMax = 64;
const warnEveryMs = 60_000;
/** Number of addresses that a warning names. */
const holdersMax = 3;

export type ConnectionLimits = Pick<Limits, 'connectionsMax' | 'nodeConnectionsMax'>;

/**
 * Divides the process's file descriptors between connections, after the reserve for the log.
 * Without a free descriptor the log could not begin its next segment.
 *
 * @param descriptorsMax `ulimit -n`
 * @param servers number of gRPC servers. The limit for clients applies to each
 */
export function connectionLimitsOf(descriptorsMax: number, servers = 1): ConnectionLimits {
  const left = Math.max(descriptorsMax - reserved, 16);
  const nodeConnectionsMax = Math.min(nodesMax, Math.floor(left / 4));
  return {
    connectionsMax: Math.min(clientsMax, Math.floor((left - nodeConnectionsMax) / servers)),
    nodeConnectionsMax,
  };
}

export type DescriptorShares = Readonly<
  Record<'httpConnectionsMax' | 'kafkaConnectionsMax' | 'grpcDescriptorsMax', number>
>;

/**
 * After the reserve, HTTP gets half of the descriptors, Kafka half of the rest, and gRPC the
 * others. `kafkaConnectionsMax` applies to each of Kafka's listeners.
 */
export function descriptorSharesOf(
  descriptorsMax: number,
  { hasHttp, kafkaListeners }: { readonly hasHttp: boolean; readonly kafkaListeners: number },
): DescriptorShares {
  // The gateway accepts a tenth more connections, to refuse them with a response.
  const httpConnectionsMax = Math.min(httpClientsMax, Math.max(Math.floor((descriptorsMax - reserved) / 2.2), 8));
  const left = hasHttp ? descriptorsMax - Math.ceil(httpConnectionsMax * 1.1) : descriptorsMax;
  const kafkaShare = Math.max((left - reserved) / 2, 8);
  const kafkaConnectionsMax = Math.min(clientsMax, Math.floor(kafkaShare / Math.max(kafkaListeners, 1)));
  return { httpConnectionsMax, kafkaConnectionsMax, grpcDescriptorsMax: left - kafkaListeners * kafkaConnectionsMax };
}

/**
 * Divides what clients may use between a server for the cluster's network, and one for clients
 * outside. Nodes do not use the second one, but operators get in on their limit.
 */
export function sharedLimitsOf(descriptorsMax: number): {
  readonly inside: Partial<Limits> & ConnectionLimits;
  readonly outside: Partial<Limits> & ConnectionLimits;
} {
  const { connectionsMax, nodeConnectionsMax } = connectionLimitsOf(descriptorsMax, 2);
  const each = {
    connectionsMax,
    callsMax: limitsDefault.callsMax / 2,
    largeMessagesBytesMax: limitsDefault.largeMessagesBytesMax / 2,
  };
  const outside = Math.min(32, Math.floor(nodeConnectionsMax / 4));
  return {
    inside: { ...each, nodeConnectionsMax: nodeConnectionsMax - outside },
    outside: { ...each, nodeConnectionsMax: outside },
  };
}

export interface ListenerLimitsComponents {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Limits the client connections of each listener of a node, and reports their holders. */
export class ListenerLimits {
  readonly #perAddressMax: number | undefined;
  readonly #with: ListenerLimitsComponents;
  readonly #opened = new Map<SettingPath, ConnectionLimit>();

  constructor({ perAddressMax }: { readonly perAddressMax: number | undefined }, components: ListenerLimitsComponents) {
    this.#perAddressMax = perAddressMax;
    this.#with = components;
  }

  /**
   * Returns the components for a listener's server. A refused client may see only a closed socket,
   * so the log must name the cause. It does so once a minute at most.
   *
   * @param listener the setting with the listener's address
   */
  open(
    listener: SettingPath,
    connectionsMax: number,
  ): { readonly connections: ConnectionLimit; readonly onConnectionLimit: OnConnectionLimit } {
    const { clock, logger } = this.#with;
    const connections = new ConnectionLimit({ connectionsMax, perAddressMax: this.#perAddressMax });
    this.#opened.set(listener, connections);
    let warnedMs = Number.NEGATIVE_INFINITY;
    let refusedTotal = 0;
    const onConnectionLimit: OnConnectionLimit = (limit, reached = connections) => {
      refusedTotal += 1;
      if (clock.monotonicMs() - warnedMs < warnEveryMs) return;
      warnedMs = clock.monotonicMs();
      const cause =
        limit === reached.perAddressMax
          ? `from an address that has reached connections.per-address, ${limit}`
          : `which has reached its limit of ${limit} connections`;
      logger.warn(
        { listener, limit, refusedTotal, holders: reached.largestHolders(holdersMax) },
        `refused a connection to the address in ${listener}, ${cause}. ${adviceOn(reached)}`,
      );
    };
    return { connections, onConnectionLimit };
  }

  limitUses(): LimitUse[] {
    return [...this.#opened].flatMap(([listener, connections]) => {
      const { size, connectionsMax, perAddressMax } = connections;
      const what = `connections to the address in ${listener}`;
      const advice = (): string => adviceOn(connections);
      const all = { what, used: size, max: connectionsMax, advice };
      if (perAddressMax >= connectionsMax) return [all];
      const used = connections.largestHolders(1)[0]?.connections ?? 0;
      return [all, { what: `${what} from one IP address`, used, max: perAddressMax, advice }];
    });
  }
}

function adviceOn(connections: ConnectionLimit): string {
  const holders = connections.largestHolders(holdersMax).map((each) => `${each.address} (${each.connections})`);
  const most = holders.length === 0 ? '' : `The most come from ${holders.join(', ')}. `;
  return `${most}Close unused clients, or see "Connections" in docs/limits.md.`;
}
