import type { logV1 } from '@commitlog/api';
import type { Call, LogLocation } from '@commitlog/broker';
import { traitsOf } from '@commitlog/broker';

/** Where the clients of one listener reach a node, as `host:port`. */
export type AddressOf = (node: string) => string | undefined;

/** What one listener tells its clients about the cluster. */
export interface Listener {
  readonly addressOf: AddressOf;
  readonly zoneOf: (node: string) => string | undefined;
  readonly clusterId: string;
  /** The largest batch that the cluster accepts, in bytes. */
  readonly batchBytesMax: () => number;
}

export function callOf(log: string, logId?: string): Call {
  return { log, logId, elsewhere: traitsOf(log).isRoutedByClients ? 'redirect' : 'forward' };
}

/**
 * The nodes that clients can connect to: those whose address is known.
 *
 * @param isInSync only for a client that has asked for it
 */
export function serversOf(
  { nodes, leader, term }: LogLocation,
  { addressOf, zoneOf, clusterId, batchBytesMax }: Listener,
  isInSync?: (node: string) => boolean,
): logV1.GetServersResponse & { readonly batchBytesMax: number } {
  const servers = nodes.flatMap((id) => {
    const rpcAddr = addressOf(id);
    if (rpcAddr === undefined) return [];
    return [{ id, rpcAddr, isLeader: id === leader, zone: zoneOf(id), isInSync: isInSync?.(id) }];
  });
  return {
    servers,
    term: BigInt(term),
    batchBytesMax: batchBytesMax(),
    acceptsLz4: true,
    clusterId,
  };
}
