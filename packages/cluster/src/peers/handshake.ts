import { peerProtocol, type peerV1 } from '@commitlog/api/peer';
import type { StorageIds } from '../identity/data-directory.js';

/** How a node identifies itself to its peers. */
export interface PeerIdentity extends StorageIds {
  /** Empty until the node belongs to a cluster. */
  readonly clusterId: string;
  readonly nodeId: string;
  /** Whether only an operator may raise the protocol number. Default: false. */
  readonly finalizesManually?: boolean | undefined;
}

/**
 * The first message of a node to a peer. Until it belongs to a cluster, a node can talk to every
 * release.
 */
export function handshakeOf({ clusterId, nodeId, storageId }: PeerIdentity): peerV1.Handshake {
  const { min, max } = peerProtocol;
  return { protocolMin: min, protocolMax: max, clusterId, nodeId, storageId, toNodeId: '', toStorageId: '' };
}

/**
 * The handshake of a member. Nodes that do not know the protocol number of the cluster are refused,
 * and the number may rise while this node runs: copy the handshake only when it is sent.
 *
 * @param protocol returns the number that the cluster uses
 */
export function memberHandshake(identity: PeerIdentity, protocol: () => number): peerV1.Handshake {
  const { defaultStorageId, systemStorageId, finalizesManually } = identity;
  const handshake = { ...handshakeOf(identity), defaultStorageId, systemStorageId, finalizesManually };
  return Object.defineProperty(handshake, 'protocolMin', { get: protocol, enumerable: true });
}
