import { adminV1, healthName } from '@commitlog/api';

/** A node, as commands print it. */
export interface ShownMember {
  readonly nodeId: string;
  /** `host:port`; empty if unknown. */
  readonly address: string;
  readonly role: 'voter' | 'learner' | 'removed' | 'none';
  /** The node's state according to gossip; `unknown` if gossip has never seen the node. */
  readonly health: 'alive' | 'suspect' | 'failed' | 'left' | 'unknown';
  readonly isLeader: boolean;
  /** The node runs with another data directory, so this member does not return. */
  readonly isDataLost: boolean;
  /** Identifies the node's data directory; empty if unknown. */
  readonly storageId: string;
  /**
   * The highest index that the node is known to have on disk. Only the leader knows it: `null` from
   * other nodes.
   */
  readonly matchIndex: number | null;
  /** The node's setting `zone`. */
  readonly zone: string | null;
}

export function shownMember(member: adminV1.Member): ShownMember {
  const { nodeId, address, role, health, isLeader, isDataLost, storageId, matchIndex, zone = null } = member;
  return {
    nodeId,
    address,
    role: roleOf(role),
    health: healthName(health),
    isLeader,
    isDataLost,
    storageId,
    matchIndex: matchIndex === undefined ? null : Number(matchIndex),
    zone,
  };
}

const { Role } = adminV1;

function roleOf(role: adminV1.Role): ShownMember['role'] {
  switch (role) {
    case Role.VOTER:
      return 'voter';
    case Role.LEARNER:
      return 'learner';
    case Role.REMOVED:
      return 'removed';
    case Role.UNSPECIFIED:
    case Role.UNRECOGNIZED:
      return 'none';
  }
}
