import { type MemberId, membersOf, nodeOf, type RaftGroup } from '@commitlog/raft';
import type { DiskBudget } from './disk-budget.js';
import type { DiskSpace } from './disk-space.js';

/** The free space of a group's voters. */
export interface FreeSpace {
  /** What appends can take: on this member's disk, and on those of a quorum. */
  readonly quorumBytes: number;
  /** The same for the fullest disk. */
  readonly leastBytes: number;
}

/** What a node's budget knows, arranged by the members of one Raft group. It measures nothing. */
export class MemberDisks {
  readonly #group: Pick<RaftGroup, 'status'>;
  readonly #budget: Pick<DiskBudget, 'diskOf'>;

  constructor(group: Pick<RaftGroup, 'status'>, budget: Pick<DiskBudget, 'diskOf'>) {
    this.#group = group;
    this.#budget = budget;
  }

  /** The nodes of the other members. */
  get peers(): readonly string[] {
    const { self, configuration } = this.#group.status;
    return Array.from(membersOf(configuration.configuration), nodeOf).filter((node) => node !== nodeOf(self));
  }

  /** The nodes of the other voters, except silent ones. */
  get heard(): readonly string[] {
    const { self, configuration } = this.#group.status;
    return configuration.configuration.voters.filter((voter) => voter !== self && !this.isSilent(voter)).map(nodeOf);
  }

  get own(): DiskSpace {
    return this.#budget.diskOf();
  }

  get all(): readonly DiskSpace[] {
    return [this.own, ...this.peers.map((node) => this.of(node))];
  }

  /** Whether this member's disk or those of a quorum are full. */
  get isFull(): boolean {
    return this.#group.status.isRefusingData;
  }

  get free(): FreeSpace {
    const { self, configuration, members, isStorageRefusing } = this.#group.status;
    const bytesOf = (voter: MemberId): number =>
      members.some(({ member, isFull }) => member === voter && isFull) ? 0 : this.of(nodeOf(voter)).freeBytes;
    const own = isStorageRefusing ? 0 : this.own.freeBytes;
    const others = configuration.configuration.voters.filter((voter) => voter !== self).map(bytesOf);
    const descending = [own, ...others].sort((one, other) => (one === other ? 0 : other - one));
    return {
      quorumBytes: Math.min(own, descending[Math.floor(descending.length / 2)]!),
      leastBytes: descending.at(-1)!,
    };
  }

  of(node: string): DiskSpace {
    return this.#budget.diskOf(node);
  }

  /**
   * The quorum must include this member. A silent member cannot stand in for another one.
   *
   * @param leftOut nodes that do not count
   */
  holdsForQuorum(holds: (disk: DiskSpace) => boolean, leftOut: readonly string[] = []): boolean {
    const { voters } = this.#group.status.configuration.configuration;
    const { heard } = this;
    const fit = heard.filter((node) => !leftOut.includes(node) && holds(this.of(node)));
    return holds(this.own) && (fit.length === heard.length || 2 * (fit.length + 1) > voters.length);
  }

  isSilent(voter: string): boolean {
    const { members } = this.#group.status;
    return members.some(({ member, isLost, steadyMs }) => member === voter && (isLost || steadyMs === 0));
  }
}
