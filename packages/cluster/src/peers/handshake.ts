import { peerProtocol, type peerV1 } from '@commitlog/api/peer';
import { AgentError } from '../errors.js';
import type { StorageIds } from '../identity/data-directory.js';

/** How a node identifies itself to its peers. */
export interface PeerIdentity extends StorageIds {
  /** Empty until the node belongs to a cluster. */
  readonly clusterId: string;
  readonly nodeId: string;
  /** Whether only an operator may raise the protocol number. Default: false. */
  readonly finalizesManually?: boolean | undefined;
}

/** The first message of a node to a peer, with all protocol numbers of this release. */
export function handshakeOf({ clusterId, nodeId, storageId }: PeerIdentity): peerV1.Handshake {
  const { min, max } = peerProtocol;
  return { protocolMin: min, protocolMax: max, clusterId, nodeId, storageId, toNodeId: '', toStorageId: '' };
}

/**
 * The handshake with which a node asks for the number of a cluster before it takes part. Every
 * release answers it, also one that this node cannot work with.
 */
export function questionOf(identity: PeerIdentity): peerV1.Handshake {
  return { ...handshakeOf(identity), protocolMin: 1 };
}

/** @param member the answer of a node whose cluster uses a lower number than this release knows */
export function olderClusterError({ nodeId, protocolMin }: peerV1.Handshake): AgentError {
  const found = `node "${nodeId}" runs with protocol number ${protocolMin}, and this release needs at least ${peerProtocol.min}`;
  const todo =
    'upgrade all nodes to release 0.5.0 and run `commitlog cluster finalize` first, or stop all nodes before you start any with this release';
  return new AgentError('older-cluster', `${found}: ${todo}. See docs/upgrade.md`);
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
