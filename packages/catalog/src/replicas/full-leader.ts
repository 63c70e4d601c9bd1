import type { Group } from '@commitlog/cluster';
import { nodeOf } from '@commitlog/raft';
import { type Random, randomBelow } from '@commitlog/runtime';
import type { Nodes } from '../placement/placement.js';

interface FullLeaderComponents {
  readonly nodes: Nodes;
  /** A node whose state is `draining` may be full, too. */
  readonly isFull?: ((node: string) => boolean) | undefined;
  readonly random: Random;
}

/**
 * Gives away the leaderships of a node whose disk is too full to follow the catalog. Only a log's
 * leader can open a producer or confirm a growth, and it needs the current catalog for both. Raft
 * does not do this by itself: a sleeping group rarely checks its disk, and the space may be enough
 * for a log. Call this regularly, because a transfer may fail.
 */
export function leaveToNodesWithSpace(groups: readonly Group[], { nodes, isFull, random }: FullLeaderComponents): void {
  const hasSpace = (node: string): boolean =>
    nodes.get(node) === 'up' || (nodes.get(node) === 'draining' && !isFull?.(node));
  for (const { member } of groups) {
    if (!member.isLeader) continue;
    const { voters } = member.status.configuration.configuration;
    const others = member.status.members.filter((each) => each.member !== member.self && voters.includes(each.member));
    const withSpace = others.filter((each) => each.isCaughtUp && !each.isFull && hasSpace(nodeOf(each.member)));
    // Without a quorum that has space, Raft wants a full leader, so that a trim can be committed.
    if (2 * withSpace.length <= voters.length) continue;
    void member.transfer(withSpace[randomBelow(random, withSpace.length)]!.member);
  }
}
