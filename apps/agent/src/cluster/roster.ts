import type { Member as GossipMember } from '@commitlog/membership';
import { type MemberId, memberId, nodeOf } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import { address, addressText } from '../configuration/kinds.js';
import type { Logger } from '../observability/logger.js';
import type { KnownNode } from '../voters/reconcile.js';

/** Tags that a node publishes by gossip. They are hints: only handshakes prove what a node is. */
export const tagNames: {
  readonly address: string;
  readonly external: string;
  readonly storage: string;
  readonly protocol: string;
} = {
  address: 'rpc',
  external: 'ext',
  storage: 'disk',
  protocol: 'protocol',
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
  readonly prove: (node: string, address: string) => Promise<{ readonly storageId: string }>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Interval at which the log repeats that a node cannot prove its identity. */
const warnEveryMs = 30_000;

/** The disk that a node has proved, and the gossip tag that led to the check. */
interface Proved {
  readonly hint: string;
  readonly member: MemberId;
}

/** The known nodes: by gossip, and by the identities that they have proved over mutual TLS. */
export class Roster {
  readonly #self: string;
  readonly #with: RosterComponents;
  readonly #proved: Map<string, Proved> = new Map();
  /** The valid address that each node last published. */
  readonly #addresses: Map<string, string> = new Map();
  readonly #failedSinceMs: Map<string, number> = new Map();
  /** When the log last reported each node that cannot prove its identity. */
  readonly #warnedMs: Map<string, number> = new Map();

  constructor({ self }: { readonly self: MemberId }, components: RosterComponents) {
    this.#with = components;
    this.#self = self.slice(0, self.lastIndexOf('@'));
    this.#proved.set(this.#self, { hint: '', member: self });
  }

  /**
   * Address for clients and nodes, as the node itself publishes it. Until gossip has seen the node,
   * this is the last known address, or `undefined`.
   */
  addressOf(node: string): string | undefined {
    const member = this.#with.gossipOf(node);
    if (member === undefined) return this.#with.savedAddressOf?.(node);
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
    return typeof told === 'string' && address.safeParse(told).success ? told : undefined;
  }

  /**
   * Makes a handshake with each living node that gossip has announced and whose disk is not proved
   * yet. Nodes that do not answer are tried again by the next call.
   *
   * @param members members of a group. Those that announce the disk with which they were added need
   *   no handshake, which would delay the first appends of a new leader
   */
  async refresh(members: Iterable<MemberId> = []): Promise<void> {
    this.#watchFailures();
    const accepted = new Set([...members].filter((member) => this.#isAccepted(member)).map(nodeOf));
    const { prove, logger, clock } = this.#with;
    const unproved = this.#with
      .gossip()
      .filter((member) => member.status === 'alive' && !accepted.has(member.name) && this.#isToBeProved(member));
    await Promise.all(
      unproved.map(async (member) => {
        const { name } = member;
        try {
          const { storageId } = await prove(name, rpcAddressOf(member));
          this.#warnedMs.delete(name);
          this.#proved.set(name, { hint: storageHintOf(member), member: memberId(name, storageId) });
        } catch (error) {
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
   * By node id: the nodes that have proved their identity and that gossip still knows.
   *
   * @param members members of a group. Those that need no handshake are known, too. So are those
   *   that are down, although they may have failed before this node started, so that gossip has
   *   never seen them
   */
  known(members: Iterable<MemberId> = []): Map<string, KnownNode> {
    const known = new Map<string, KnownNode>();
    for (const gossiped of this.#with.gossip()) {
      const { name } = gossiped;
      const proved = this.#proved.get(name);
      // If the node announces another disk now, another leader may have replaced the proved one.
      if (proved === undefined || this.#isToBeProved(gossiped)) continue;
      known.set(name, { member: proved.member, failedSinceMs: this.#failedSinceMs.get(name) });
    }
    for (const member of members) {
      const node = nodeOf(member);
      if (this.#isAccepted(member)) known.set(node, { member, failedSinceMs: this.#failedSinceMs.get(node) });
      const isDown = isGone(this.#with.gossipOf(node));
      if (isDown && !known.has(node)) known.set(node, { member, failedSinceMs: this.#failedSince(node) });
    }
    return known;
  }

  /**
   * Whether a member announces the disk with which it was added. Gossip may be outdated, so this
   * never replaces the result of a handshake, and counts only for the member's own group.
   */
  #isAccepted(member: MemberId): boolean {
    const node = nodeOf(member);
    const gossiped = this.#with.gossipOf(node);
    return gossiped !== undefined && !this.#proved.has(node) && member === `${node}@${storageHintOf(gossiped)}`;
  }

  #isToBeProved(member: GossipMember): boolean {
    return member.name !== this.#self && this.#proved.get(member.name)?.hint !== storageHintOf(member);
  }

  #watchFailures(): void {
    for (const member of this.#with.gossip()) {
      if (isGone(member)) this.#failedSince(member.name);
      else this.#failedSinceMs.delete(member.name);
    }
  }

  /** Since when this node knows that another one is down. */
  #failedSince(node: string): number {
    const sinceMs = this.#failedSinceMs.get(node) ?? this.#with.clock.monotonicMs();
    this.#failedSinceMs.set(node, sinceMs);
    return sinceMs;
  }
}

function isGone(member: GossipMember | undefined): boolean {
  return member === undefined || member.status === 'failed' || member.status === 'left';
}

/**
 * Where to connect to a node: the address that it publishes, or the one that gossip has found.
 * Anything but `host:port` is ignored, because gRPC accepts other forms and throws for some.
 */
export function rpcAddressOf({ tags, address: found }: GossipMember): string {
  const told = tags[tagNames.address];
  return typeof told === 'string' && address.safeParse(told).success ? told : addressText(found);
}

/** The disk that a node claims to run on; empty if it publishes none. */
export function storageHintOf({ tags }: GossipMember): string {
  return String(tags[tagNames.storage] ?? '');
}

/**
 * The highest protocol number that a node claims to know. The first release publishes none, which
 * means 1. Returns 0 for a node that gossip has not seen.
 */
export function protocolHintOf(member: GossipMember | undefined): number {
  return member === undefined ? 0 : Number(member.tags[tagNames.protocol] ?? 1);
}
