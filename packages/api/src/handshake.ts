import { ApiError } from './errors.js';
import type { Handshake } from './generated/commitlog/peer/v1/handshake.js';
import { anonymous, type Principal } from './grpc/security.js';

/** Both ends of a connection between nodes. */
export interface HandshakeSides {
  /** This node's own handshake. An empty cluster id: it belongs to no cluster yet. */
  readonly self: Handshake;
  /**
   * The identity in the peer's certificate: `context.principal`. Without certificates it is
   * `anonymous`, which matches any node.
   */
  readonly principal: Principal;
  /** Whether the peer may belong to no cluster yet. Default false. */
  readonly mayBeNew?: boolean;
}

/**
 * Checks a peer's handshake, before anything else that it sends is used.
 *
 * @returns the highest protocol number that both nodes know
 * @throws ApiError `INVALID_REQUEST` without a handshake; `PERMISSION_DENIED` when the certificate
 * belongs to another node; `WRONG_CLUSTER`; `WRONG_NODE` when the peer wanted to reach another
 * node; `PROTOCOL_MISMATCH` when one of the two nodes does not know the number that the cluster of
 * the other one uses
 */
export function checkHandshake(theirs: Handshake | undefined, sides: HandshakeSides): number {
  const { self, principal, mayBeNew = false } = sides;
  if (theirs === undefined || theirs.nodeId === '' || theirs.storageId === '') {
    throw new ApiError('INVALID_REQUEST', 'the first message must be a handshake with a node id and a storage id', {
      metadata: { field: 'handshake' },
    });
  }
  if (principal !== anonymous && !isNode(principal, theirs.nodeId)) {
    const whose = principal.kind === 'node' ? `node "${principal.nodeId}"` : `client "${principal.subject}"`;
    throw new ApiError(
      'PERMISSION_DENIED',
      `the certificate belongs to ${whose}, but the handshake names node "${theirs.nodeId}"`,
    );
  }
  const isNew = theirs.clusterId === '' || self.clusterId === '';
  if (isNew ? !mayBeNew : theirs.clusterId !== self.clusterId) {
    const text = `node "${self.nodeId}" belongs to cluster "${self.clusterId}", node "${theirs.nodeId}" to "${theirs.clusterId}"`;
    throw new ApiError('WRONG_CLUSTER', text);
  }
  const isMeant = theirs.toNodeId === '' || theirs.toNodeId === self.nodeId;
  const isMeantStorage = theirs.toStorageId === '' || theirs.toStorageId === self.storageId;
  if (!isMeant || !isMeantStorage) {
    const meant = `"${theirs.toNodeId}@${theirs.toStorageId}"`;
    throw new ApiError(
      'WRONG_NODE',
      `the caller expected ${meant}, but this node is "${self.nodeId}@${self.storageId}"`,
    );
  }
  if (theirs.protocolMax < self.protocolMin) throw tooOld(theirs, self);
  if (self.protocolMax < theirs.protocolMin) throw tooOld(self, theirs);
  return Math.min(theirs.protocolMax, self.protocolMax);
}

function tooOld(old: Handshake, other: Handshake): ApiError {
  const numbers = `knows protocol numbers up to ${old.protocolMax}, and the cluster of node "${other.nodeId}" uses ${other.protocolMin}`;
  const message = `node "${old.nodeId}" ${numbers}: start "${old.nodeId}" with a newer release`;
  return new ApiError('PROTOCOL_MISMATCH', message, { metadata: { node: old.nodeId } });
}

function isNode(principal: Principal, nodeId: string): boolean {
  return principal.kind === 'node' && principal.nodeId === nodeId;
}
