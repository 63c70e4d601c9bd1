import { type ApiChannel, ApiError } from '@commitlog/api';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import type { NodeState, Nodes, Zones } from '@commitlog/catalog';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { Channels } from './network/channels.js';
import { Gossip } from './network/gossip.js';
import { RaftLinks } from './network/raft-links.js';
import { type Fate, SimulatedNode } from './node.js';
import type { Plan } from './plan.js';
import { Quorums } from './quorums.js';

export interface FleetComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  /** Whether a group may delete the data of its voters. Default: while no node serves it. */
  readonly mayBeGone?: (group: string) => boolean;
  readonly onStarted: (node: SimulatedNode) => void;
}

/** All nodes that have ever belonged to the cluster. */
export class Fleet {
  readonly nodes: SimulatedNode[] = [];
  readonly gossip: Gossip;
  readonly quorums: Quorums;
  readonly channels: Channels;
  readonly raftLinks: RaftLinks;
  readonly bucket: SimulatedBucket;
  /** A change applies to the bucket's next request. */
  readonly bucketSettings: { latencyMs: number; readonly pageSize: number } = { latencyMs: 10, pageSize: 3 };
  readonly #cluster = { id: 'c'.repeat(32) };
  readonly #with: FleetComponents;

  constructor(components: FleetComponents) {
    const { world, mayBeGone = (group) => !this.serves(group) } = components;
    this.#with = components;
    this.gossip = new Gossip(world, () => this.nodes);
    this.bucket = new SimulatedBucket(this.bucketSettings, world);
    this.raftLinks = new RaftLinks(world.clock);
    this.channels = new Channels(world, components.sometimes);
    const hosts = () => this.nodes.flatMap(({ service }) => service?.host ?? []);
    this.quorums = new Quorums({ world, hosts, mayBeGone });
  }

  /** The running nodes that store logs, or give them away. */
  get members(): readonly SimulatedNode[] {
    return this.nodes.filter(({ fate, service }) => isMember(fate) && service !== undefined);
  }

  /** The nodes that should run at the end. */
  get expected(): readonly SimulatedNode[] {
    return this.nodes.filter(({ fate }) => isMember(fate));
  }

  /** The states that placement should see once all nodes run that should. */
  get states(): Nodes {
    const states: Readonly<Record<Fate, NodeState>> = {
      member: 'up',
      drained: 'draining',
      dead: 'gone',
      removed: 'removed',
    };
    return new Map(this.nodes.map(({ node, fate }) => [node, states[fate]]));
  }

  get zones(): Zones {
    return new Map(this.nodes.flatMap(({ node, zone }) => (zone === undefined ? [] : [[node, zone]])));
  }

  find(name: string): SimulatedNode | undefined {
    return this.nodes.find(({ node }) => node === name);
  }

  /** Tries until a node answers. The caller limits the time. */
  async onAnyNode<T>(call: (channel: ApiChannel) => Promise<T>): Promise<T> {
    const { world } = this.#with;
    for (;;) {
      try {
        return await call(world.random.pick(this.nodes).channel);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
      }
      await world.wait(100);
    }
  }

  /** Starts a new node. The first one creates the cluster. */
  async add(): Promise<void> {
    const { world } = this.#with;
    const at = this.nodes.length;
    const node = new SimulatedNode(
      {
        node: 'abcdefghi'[at]!,
        isFounder: at === 0,
        zone: world.plan.zones === 0 ? undefined : `${1 + (at % world.plan.zones)}`,
      },
      {
        ...this.#with,
        gossip: this.gossip,
        channels: this.channels,
        raftLinks: this.raftLinks,
        cluster: this.#cluster,
        quorums: this.quorums,
        bucket: this.bucket,
      },
    );
    this.nodes.push(node);
    await this.start(node);
  }

  /** A disk may be too full even for a start. Then an operator frees space. */
  async start(node: SimulatedNode): Promise<void> {
    node.startsAtMs = undefined;
    if ((await node.start()) === 'started') return this.#with.onStarted(node);
    node.disk.capacityBytes = Number.POSITIVE_INFINITY;
    const again = await node.start();
    if (again !== 'started') this.#with.world.violated('a node starts', `${node.node} was full, then ${again}`);
    else this.#with.onStarted(node);
  }

  /** The group of a move serves nothing until the move ends, so the move can be given up. */
  serves(group: string): boolean {
    const served = this.nodes.flatMap(({ service }) => [...(service?.logs.replicas.groups() ?? [])]);
    return served.some(([, { member }]) => member.id === group);
  }

  describe(): string {
    return JSON.stringify(
      this.nodes.map(({ node, fate, service }) => ({
        ...{ node, fate, isRunning: service !== undefined, groups: service?.host.groups.size },
        default: service?.member.status.configuration.configuration,
        system: service?.system.opened?.member.status.configuration.configuration,
      })),
    );
  }
}

/** For a call that is not repeated, and that a fault may interrupt. */
export function ignoreRefusal(error: unknown): void {
  if (!(error instanceof ApiError)) throw error;
}

function isMember(fate: Fate): boolean {
  return fate === 'member' || fate === 'drained';
}
