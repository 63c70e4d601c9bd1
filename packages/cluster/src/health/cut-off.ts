/** What a node knows about its links. All elements are ids of nodes. */
export interface Links {
  readonly voters: readonly string[];
  /** The known leaders of `default` and of the system group. */
  readonly leaders: readonly string[];
  /** Nodes that have confirmed no heartbeat for ten election timeouts. */
  readonly unreachable: readonly string[];
}

/**
 * Whether a node reaches neither a leader nor a majority of the voters. It cannot tell whether
 * these are down, or work without it. An election or the restart of a minority is not enough.
 */
export function isCutOff({ voters, leaders, unreachable }: Links): boolean {
  // Over a link that works in one direction, a node still hears its leader.
  if (leaders.some((leader) => !unreachable.includes(leader))) return false;
  const lost = voters.filter((voter) => unreachable.includes(voter)).length;
  return lost > 0 && 2 * lost >= voters.length;
}
