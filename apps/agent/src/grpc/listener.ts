import type { LeaderHint, logV1 } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import type { Call, LogLocation } from '@commitlog/broker';
import { traitsOf } from '@commitlog/broker/internal';

/** A server of the cluster, as `GetServers` returns it. */
export interface ClusterServer extends LeaderHint {
  readonly isLeader: boolean;
}

/** Where the clients of one listener reach a node, as `host:port`. */
export type AddressOf = (node: string) => string | undefined;

/** What one listener tells its clients about the cluster. */
export interface Listener {
  readonly addressOf: AddressOf;
  readonly clusterId: string;
  readonly features: Features;
  /** The largest batch that the cluster accepts, in bytes. */
  readonly batchBytesMax: () => number;
}

export function callOf(log: string, logId?: string): Call {
  return { log, logId, elsewhere: traitsOf(log).isRoutedByClients ? 'redirect' : 'forward' };
}

/** The nodes that clients can connect to: those whose address is known. */
export function serversOf(
  { nodes, leader, term }: LogLocation,
  { addressOf, clusterId, features, batchBytesMax }: Listener,
): logV1.GetServersResponse & { readonly batchBytesMax: number } {
  const servers = nodes.flatMap((id) => {
    const rpcAddr = addressOf(id);
    return rpcAddr === undefined ? [] : [{ id, rpcAddr, isLeader: id === leader }];
  });
  return {
    servers,
    term: BigInt(term),
    batchBytesMax: batchBytesMax(),
    acceptsLz4: features.has('compression'),
    clusterId,
  };
}
