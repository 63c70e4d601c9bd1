import { type MemberId, nodeOf, type RaftGroup } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';

export interface VoterDisksComponents {
  readonly group: Pick<RaftGroup, 'status'>;
  readonly clock: Clock;
  /** See `LogStorage.measure`. */
  readonly measure: () => Promise<{ readonly freeBytes: number; readonly reserveBytes: number }>;
  /** See `ReplicatedLogComponents.freeBytesOn`. */
  readonly freeBytesOn: ((node: string) => Promise<number | undefined>) | undefined;
}

/** The free space of a group's voters. */
export interface FreeSpace {
  /** What appends can take: on this member's disk, and on those of a quorum. */
  readonly quorumBytes: number;
  /** The same for the fullest disk. */
  readonly leastBytes: number;
  /** What copies can take on this member's disk, including its reserve. */
  readonly forCopiesBytes: number;
}

/** How often a leader asks the other nodes. `idle` is for a log that does not grow. */
const askEveryMs = { urgent: 1000, growing: 10_000, idle: 600_000 } as const;

/**
 * Estimates the free space of all voters. They write the same entries, so between two questions
 * their disks are assumed to change as this member's does.
 */
export class VoterDisks {
  readonly #with: VoterDisksComponents;
  /** How much more free space each node had than this one. */
  #differences: ReadonlyMap<string, number> = new Map();
  #asked = { atMs: Number.NEGATIVE_INFINITY, lastIndex: 0 };

  constructor(components: VoterDisksComponents) {
    this.#with = components;
  }

  /**
   * Does not wait for other nodes. `ownBytes` is the free space of this member's disk.
   *
   * @param options.isUrgent whether a disk may be full within seconds
   */
  async measure({
    isUrgent = false,
  }: {
    readonly isUrgent?: boolean;
  } = {}): Promise<FreeSpace & { readonly ownBytes: number }> {
    const { group, measure } = this.#with;
    const { freeBytes, reserveBytes } = await measure();
    const { self, role, configuration, members, isStorageRefusing } = group.status;
    const others = configuration.configuration.voters.filter((voter) => voter !== self);
    if (role === 'leader' && Number.isFinite(freeBytes)) void this.#ask(others.map(nodeOf), freeBytes, isUrgent);
    const estimateOf = (voter: MemberId): number =>
      members.some(({ member, isFull }) => member === voter && isFull)
        ? 0
        : Math.max(0, freeBytes + (this.#differences.get(nodeOf(voter)) ?? 0));
    const own = isStorageRefusing ? 0 : freeBytes;
    const descending = [own, ...others.map(estimateOf)].sort((one, other) => other - one);
    return {
      quorumBytes: Math.min(own, descending[Math.floor(descending.length / 2)]!),
      leastBytes: descending.at(-1)!,
      forCopiesBytes: freeBytes + reserveBytes,
      ownBytes: freeBytes,
    };
  }

  async #ask(nodes: readonly string[], ownBytes: number, isUrgent: boolean): Promise<void> {
    const { group, clock, freeBytesOn } = this.#with;
    const [atMs, { lastIndex }] = [clock.monotonicMs(), group.status];
    const activity = lastIndex === this.#asked.lastIndex ? 'idle' : 'growing';
    if (atMs - this.#asked.atMs < askEveryMs[isUrgent ? 'urgent' : activity]) return;
    this.#asked = { atMs, lastIndex };
    const answers = nodes.map(async (node) => [node, ((await freeBytesOn?.(node)) ?? ownBytes) - ownBytes] as const);
    this.#differences = new Map(await Promise.all(answers));
  }
}
