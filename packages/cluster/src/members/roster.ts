import type { Member as GossipMember } from '@commitlog/membership';
import { type MemberId, memberId, nodeOf } from '@commitlog/raft';
import type { Clock, Logger } from '@commitlog/runtime';
import { addressText, parseAddress } from '../address.js';
import { type NodeGroup, type StorageIds, storageIdIn } from '../identity/data-directory.js';
import type { KnownNode } from './reconcile.js';

/** Tags that a node publishes by gossip. They are hints: only handshakes prove what a node is. */
export const tagNames: {
  readonly address: string;
  readonly external: string;
  readonly storage: string;
  readonly protocol: string;
  readonly manual: string;
  readonly full: string;
  readonly kafka: string;
} = {
  address: 'rpc',
  external: 'ext',
  storage: 'disk',
  protocol: 'protocol',
  manual: 'manual',
  full: 'full',
  kafka: 'kafka',
};

export interface RosterComponents {
  /** All members that gossip knows, including this node; empty before gossip has started. */
  readonly gossip: () => readonly GossipMember[];
  /** A member by node id. Called for every packet of Raft. */
  readonly gossipOf: (node: string) => GossipMember | undefined;
  /** Where a node was before this one's last restart. */
  readonly savedAddressOf?: (node: string) => string | undefined;
  /**
   * Asks a node at its address which disk it runs on; rejects unless its certificate proves that it
   * is that node.
   */
  readonly prove: (node: string, address: string) => Promise<StorageIds>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Interval at which the log repeats that a node cannot prove its identity. */
const warnEveryMs = 30_000;

/**
 * The known nodes. A node runs on the disk that it announces by gossip. A group accepts that disk
 * if it is a member already, or if a handshake over mutual TLS has just confirmed it.
 */
export class Roster {
  readonly #self: string;
  readonly #group: NodeGroup;
  readonly #with: RosterComponents;
  /** The result of the last handshake with each node, unless it has failed. */
  readonly #proved: Map<string, MemberId> = new Map();
  /** The valid address that each node last published. */
  readonly #addresses: Map<string, string> = new Map();
  readonly #failedSinceMs: Map<string, number> = new Map();
  /** When the log last reported each node that cannot prove its identity. */
  readonly #warnedMs: Map<string, number> = new Map();

  constructor(
    { self, group = 'default' }: { readonly self: MemberId; readonly group?: NodeGroup },
    components: RosterComponents,
  ) {
    this.#with = components;
    this.#self = nodeOf(self);
    this.#group = group;
  }

  /**
   * Address for clients and nodes, as the node itself publishes it. If gossip does not know the
   * node, this is the last known address, or `undefined`.
   */
  addressOf(node: string): string | undefined {
    const member = this.#with.gossipOf(node);
    // Gossip forgets a failed node after a day. It may still return, and must then hear its peers.
    if (member === undefined) return this.#addresses.get(node) ?? this.#with.savedAddressOf?.(node);
    const told = member.tags[tagNames.address];
    // Raft asks for each packet, and the check of an address takes longer than the rest.
    const known = this.#addresses.get(node);
    if (known !== undefined && known === told) return known;
    const address = rpcAddressOf(member);
    if (address === told) this.#addresses.set(node, address);
    return address;
  }

  /**
   * Address for clients outside the nodes' network; `undefined` if the node has none, or gossip has
   * not seen it.
   */
  externalAddressOf(node: string): string | undefined {
    const told = this.#with.gossipOf(node)?.tags[tagNames.external];
    return typeof told === 'string' && parseAddress(told) !== undefined ? told : undefined;
  }

  /**
   * Makes a handshake with each living node that announces a disk which is not a member. An earlier
   * handshake is not enough to add a disk: another leader may have replaced that disk since then.
   *
   * @param members members of a group. They need no handshake, which would delay the first appends
   *   of a new leader
   * @param removed ids of nodes that will not be added, so that one handshake is enough
   */
  async refresh(members: Iterable<MemberId> = [], removed: ReadonlySet<string> = new Set()): Promise<void> {
    this.#watchFailures();
    const { gossip, prove, logger, clock } = this.#with;
    const current = new Set(members);
    // These nodes get no handshake now, but may be alive again when `known` is called.
    for (const { name, status } of gossip()) if (status !== 'alive') this.#proved.delete(name);
    const unproved = gossip().filter((member) => {
      if (member.status !== 'alive' || member.name === this.#self || current.has(announcedBy(member, this.#group)))
        return false;
      return !(removed.has(member.name) && this.#isProved(member));
    });
    await Promise.all(
      unproved.map(async (member) => {
        const { name } = member;
        try {
          const storageId = storageIdIn(this.#group, await prove(name, rpcAddressOf(member)));
          this.#warnedMs.delete(name);
          this.#proved.set(name, memberId(name, storageId));
        } catch (error) {
          this.#proved.delete(name);
          const nowMs = clock.monotonicMs();
          if (nowMs - (this.#warnedMs.get(name) ?? Number.NEGATIVE_INFINITY) < warnEveryMs) return;
          this.#warnedMs.set(name, nowMs);
          const why = (error as Error).message;
          logger.warn({ node: name, error }, `node "${name}" cannot become a member until it proves who it is: ${why}`);
        }
      }),
    );
  }

  /**
   * By node id: the nodes whose announced disk is a member, or was confirmed by {@link refresh}.
   *
   * @param members members of a group. Those that are down are known, too, although they may have
   *   failed before this node started, so that gossip has never seen them
   */
  known(members: Iterable<MemberId> = []): Map<string, KnownNode> {
    const current = new Set(members);
    const known = new Map<string, KnownNode>();
    for (const gossiped of this.#with.gossip()) {
      const member = announcedBy(gossiped, this.#group);
      if (!current.has(member) && !this.#isProved(gossiped)) continue;
      known.set(gossiped.name, { member, failedSinceMs: this.#failedSinceMs.get(gossiped.name) });
    }
    for (const member of current) {
      const node = nodeOf(member);
      const isDown = isGone(this.#with.gossipOf(node));
      if (isDown && !known.has(node)) known.set(node, { member, failedSinceMs: this.#failedSince(node) });
    }
    return known;
  }

  /**
   * Forgets since when nodes were down that are back. Call this regularly while {@link refresh} is
   * not called: otherwise the next outage of a node counts from the start of the previous one.
   */
  forgetEndedFailures(): void {
    for (const node of this.#failedSinceMs.keys()) {
      if (!isGone(this.#with.gossipOf(node))) this.#failedSinceMs.delete(node);
    }
  }

  /** Only living nodes get handshakes, so the proofs of others may be outdated. */
  #isProved(member: GossipMember): boolean {
    return member.status === 'alive' && this.#proved.get(member.name) === announcedBy(member, this.#group);
  }

  #watchFailures(): void {
    this.forgetEndedFailures();
    for (const member of this.#with.gossip()) if (isGone(member)) this.#failedSince(member.name);
  }

  /** Since when this node knows that another one is down. */
  #failedSince(node: string): number {
    return this.#failedSinceMs.getOrInsert(node, this.#with.clock.monotonicMs());
  }
}

/** The member that a node claims to be. Not checked by `memberId`: gossip may contain any text. */
function announcedBy(member: GossipMember, group: NodeGroup): MemberId {
  return `${member.name}@${storageHintOf(member, group)}` as MemberId;
}

/** Whether a node has failed or left, or gossip has not seen it. */
export function isGone(member: GossipMember | undefined): boolean {
  return member === undefined || member.status === 'failed' || member.status === 'left';
}

/**
 * Where to connect to a node: the address that it publishes, or the one that gossip has found.
 * Anything but `host:port` is ignored, because gRPC accepts other forms and throws for some.
 */
export function rpcAddressOf({ tags, address: found }: GossipMember): string {
  const told = tags[tagNames.address];
  return typeof told === 'string' && parseAddress(told) !== undefined ? told : addressText(found);
}

/** The tags for a node's disk. A member that was replaced has a tag with the name of its group. */
export function storageTags({ storageId, defaultStorageId, systemStorageId }: StorageIds): Record<string, string> {
  return {
    [tagNames.storage]: storageId,
    ...(defaultStorageId && { default: defaultStorageId }),
    ...(systemStorageId && { system: systemStorageId }),
  };
}

/**
 * The storage id that a node claims for its member of a group or, without a group, for its disk.
 * Empty if it publishes none.
 */
export function storageHintOf({ tags }: GossipMember, group?: NodeGroup): string {
  return String((group && tags[group]) ?? tags[tagNames.storage] ?? '');
}

/** Whether a node reports a full disk. */
export function isDiskFull(member: GossipMember | undefined): boolean {
  return member?.tags[tagNames.full] === true;
}

/**
 * The highest protocol number that a node claims to know. Returns 0 for a node that gossip has not
 * seen, or that claims none.
 */
export function protocolHintOf(member: GossipMember | undefined): number {
  return Number(member?.tags[tagNames.protocol] ?? 0);
}
