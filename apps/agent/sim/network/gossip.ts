import { peerProtocol } from '@commitlog/api/peer';
import { Gossip as AgentGossip, type NodeAddresses, tagNames } from '@commitlog/cluster';
import { type StorageIds, storageTags } from '@commitlog/cluster/test/internals.js';
import type { Member } from '@commitlog/membership';
import type { World } from '@commitlog/simulation/cluster';

/** A node that takes part in gossip. */
export interface GossipNode {
  readonly node: string;
  /** The ids of its disk and members, while it runs. */
  readonly storageIds: StorageIds | undefined;
}

interface Known {
  storageIds: StorageIds;
  /** Since when the others have not reached it, on the world's clock. */
  silentSinceMs: number | undefined;
  /** The last description. Nodes ask for it with almost every call. */
  member?: Member;
}

const port = 7654;
const everyMs = 250;
/** Time after which a silent node counts as failed, in ms. */
const failedAfterMs = 2500;

/**
 * A model of gossip: every node learns at once that another one is there, and after a while that it
 * has failed.
 */
export class Gossip {
  /** The nodes whose links are cut, at least in one direction. */
  readonly cutOff: Set<string> = new Set();
  /** Whether each node has announced a full disk. */
  readonly fullDisks: Map<string, boolean> = new Map();
  readonly #world: World;
  readonly #nodes: () => readonly GossipNode[];
  readonly #known: Map<string, Known> = new Map();

  constructor(world: World, nodes: () => readonly GossipNode[]) {
    this.#world = world;
    this.#nodes = nodes;
  }

  start(): void {
    this.#look();
    this.#world.clock.after(everyMs, () => this.start());
  }

  /** All nodes, as one of them sees them. */
  membersFor(observer: string): readonly Member[] {
    return [...this.#known.keys()].map((node) => this.memberFor(observer, node)!);
  }

  memberFor(observer: string, node: string): Member | undefined {
    const known = this.#known.get(node);
    if (known === undefined) return undefined;
    // A node that is cut off hears of no other one.
    const isAlive = node === observer || !(this.#hasFailed(node) || this.#hasFailed(observer));
    const [status, isFull] = [isAlive ? 'alive' : 'failed', this.fullDisks.get(node) ?? false] as const;
    if (known.member?.status === status && known.member.tags[tagNames.full] === isFull) return known.member;
    known.member = {
      name: node,
      address: { host: node, port },
      tags: {
        [tagNames.address]: addressesOf(node).address,
        ...storageTags(known.storageIds),
        [tagNames.protocol]: `${peerProtocol.max}`,
        [tagNames.full]: isFull,
      },
      status,
      incarnation: 1,
    };
    return known.member;
  }

  #look(): void {
    for (const { node, storageIds } of this.#nodes()) {
      const known = this.#known.get(node);
      if (storageIds === undefined || this.cutOff.has(node)) {
        if (known !== undefined) known.silentSinceMs ??= this.#world.nowMs;
      } else if (known?.storageIds === storageIds) known.silentSinceMs = undefined;
      else this.#known.set(node, { storageIds, silentSinceMs: undefined });
    }
  }

  #hasFailed(node: string): boolean {
    const { silentSinceMs } = this.#known.get(node) ?? {};
    return silentSinceMs !== undefined && this.#world.nowMs - silentSinceMs >= failedAfterMs;
  }
}

/** The gossip of one process, answered by the model. */
export class NodeGossip extends AgentGossip {
  readonly #model: Gossip;
  readonly #node: string;

  constructor(model: Gossip, ...args: ConstructorParameters<typeof AgentGossip>) {
    super(...args);
    this.#model = model;
    this.#node = args[1].nodeId;
  }

  override async start(): Promise<void> {
    this.announceDisk(false);
  }

  override members(): readonly Member[] {
    return this.#model.membersFor(this.#node);
  }

  override member(name: string): Member | undefined {
    return this.#model.memberFor(this.#node, name);
  }

  override announceDisk(isFull: boolean): void {
    this.#model.fullDisks.set(this.#node, isFull);
  }
}

export function addressesOf(node: string): NodeAddresses {
  return { port, address: `${node}:${port}`, externalAddress: undefined };
}
