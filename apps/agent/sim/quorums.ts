import { type MemberId, nodeOf, type RaftGroup } from '@commitlog/raft';
import type { World } from '@commitlog/simulation/cluster';
import type { ObservedHost } from './observed-host.js';

export interface QuorumsComponents {
  readonly world: World;
  /** The hosts of the running nodes. */
  readonly hosts: () => readonly ObservedHost[];
  /** Whether a group may delete its data, because its log was purged or its move was given up. */
  readonly mayBeGone: (group: string) => boolean;
}

/**
 * Knows which members have lost their data, and which ones can lose it without harm: a group keeps
 * its records as long as a majority of its voters does.
 */
export class Quorums {
  readonly #with: QuorumsComponents;
  /** The members that have taken part in each group, and still have their data. */
  readonly #groups: Map<string, Set<MemberId>> = new Map();
  /** The voters when each group last had a leader. A founder votes before it takes part. */
  readonly #voters: Map<string, readonly MemberId[]> = new Map();
  readonly #lost: Set<MemberId> = new Set();
  /** As `group member`, because the members of `default` and `system` may have the same id. */
  readonly #damaged: Set<string> = new Set();
  /** Nodes that never return. A group may have a founder there that has never taken part. */
  readonly #ended: Set<string> = new Set();

  constructor(components: QuorumsComponents) {
    this.#with = components;
  }

  /** A member takes part in its group. If it has lost its data, it must never do so again. */
  opened(group: string, member: MemberId): void {
    if (this.#isLost(group, member)) {
      this.#with.world.violated('lost members stay away', `${member} has returned to group ${group}`);
    }
    const members = this.#groups.get(group) ?? new Set();
    this.#groups.set(group, members.add(member));
  }

  /** A node deletes the data of a member, which must not vote any more. */
  deleted(member: MemberId): void {
    const leaders = this.#leaders();
    for (const [id, members] of this.#groups) {
      // Before it has taken part, the creation of a replica may be repeated.
      if (!members.delete(member) || this.#with.mayBeGone(id)) continue;
      const { voters = [], outgoing = [] } = leaders.get(id)?.status.configuration.configuration ?? {};
      if (!voters.includes(member) && !outgoing.includes(member)) continue;
      this.#with.world.violated('voters keep their data', `${member} votes in group ${id}, and was deleted`);
    }
  }

  /** Whether every group that has one of these members keeps a majority without them. */
  canLose(isLost: (member: MemberId) => boolean): boolean {
    const leaders = this.#leaders();
    for (const [id, members] of this.#groups) {
      const leader = leaders.get(id);
      if (leader === undefined) {
        if (members.size > 0 && [...members, ...(this.#voters.get(id) ?? [])].some(isLost)) return false;
        continue;
      }
      const { configuration, commitIndex } = leader.status;
      const { voters, outgoing } = configuration.configuration;
      this.#voters.set(id, voters);
      if (![...voters, ...outgoing].some(isLost)) continue;
      if (outgoing.length > 0 || configuration.index > commitIndex) return false;
      const left = voters.filter(
        (voter) => !this.#isLost(id, voter) && !this.#ended.has(nodeOf(voter)) && !isLost(voter),
      );
      if (left.length * 2 <= voters.length) return false;
    }
    return true;
  }

  /** The data of these members is gone. */
  lose(isLost: (member: MemberId) => boolean): void {
    for (const members of this.#groups.values()) {
      for (const member of [...members].filter(isLost)) {
        members.delete(member);
        this.#lost.add(member);
      }
    }
  }

  /** The data of a member is gone in this group only. */
  damage(group: string, member: MemberId): void {
    this.#groups.get(group)?.delete(member);
    this.#damaged.add(`${group} ${member}`);
  }

  #isLost(group: string, member: MemberId): boolean {
    return this.#lost.has(member) || this.#damaged.has(`${group} ${member}`);
  }

  /** A node never returns. */
  end(node: string): void {
    this.#ended.add(node);
    this.lose(isOn(node));
  }

  /**
   * The leader of each open group. `undefined` if there is none, or if a member knows a later term:
   * then another leader may have changed the members.
   */
  #leaders(): ReadonlyMap<string, RaftGroup | undefined> {
    const found = new Map<string, { leader: RaftGroup | undefined; term: number }>();
    for (const { groups } of this.#with.hosts()) {
      for (const [id, group] of groups) {
        const { term } = group.status;
        const known = found.get(id);
        if (known === undefined || term > known.term) found.set(id, { leader: leading(group), term });
        else if (term === known.term) known.leader ??= leading(group);
      }
    }
    return new Map([...found].map(([id, { leader }]) => [id, leader]));
  }
}

/** The members on a node. */
export function isOn(node: string): (member: MemberId) => boolean {
  return (member) => nodeOf(member) === node;
}

function leading(group: RaftGroup): RaftGroup | undefined {
  return group.isLeader ? group : undefined;
}
