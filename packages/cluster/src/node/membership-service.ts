import { ApiError, type Handlers } from '@commitlog/api';
import { checkHandshake, type membershipV1, type peerV1 } from '@commitlog/api/peer';
import type { Clock, Logger } from '@commitlog/runtime';
import { changeOf, type GossipKeys } from '../members/gossip-keys.js';

type Definition = typeof membershipV1.MembershipServiceDefinition;

export interface MembershipServiceComponents {
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
  readonly gossip: Handlers<Definition>['gossip'];
  readonly gossipKeys: Pick<GossipKeys, 'here'>;
  /** Removes a node: see `Removals.remove`. */
  readonly remove: (node: string, signal: AbortSignal) => Promise<void>;
  /** Called when another node reports that it goes into quarantine. */
  readonly onQuarantined?: (node: string) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The service for requests between nodes, except those of Raft. */
export function membershipService(components: MembershipServiceComponents): Handlers<Definition> {
  const { self, gossip, gossipKeys, remove, onQuarantined, clock, logger } = components;
  let refused: string | undefined;
  return {
    identify: ({ handshake }, { principal }) => {
      try {
        // A node that wants to join belongs to no cluster yet.
        checkHandshake(handshake, { self, principal, mayBeNew: true });
      } catch (error) {
        const isTooOld = error instanceof ApiError && error.code === 'PROTOCOL_MISMATCH';
        // A node of an old release repeats its request, and does not log the reason: log it once
        // here.
        if (isTooOld && refused !== handshake!.nodeId) logger.warn({ error }, 'refused a node that wants to join');
        if (isTooOld) refused = handshake!.nodeId;
        throw error;
      }
      if (handshake!.isQuarantined && handshake!.clusterId !== '') onQuarantined?.(handshake!.nodeId);
      return { handshake: { ...self, toNodeId: handshake!.nodeId }, timeMs: clock.wallMs() };
    },
    gossip,
    keyring: async (request, { principal }) => {
      checkHandshake(request.handshake, { self, principal });
      const { ids, encrypting } = await gossipKeys.here(changeOf(request));
      return { keyIds: [...ids], sealingKeyId: encrypting };
    },
    leave: async ({ handshake }, { principal, signal }) => {
      checkHandshake(handshake, { self, principal });
      await remove(handshake!.nodeId, signal);
      return {};
    },
  };
}
