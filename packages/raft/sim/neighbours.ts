import type { EventQueue, SeededRandom } from '@commitlog/simulation';
import { emptyConfiguration, type Input, membersOf, type NodeView, nodeOf, type RaftCore } from '../src/core/index.js';
import { Neighbours, type NodeHeartbeat } from '../src/driver/neighbours.js';

/** The single group of the simulation. */
const group = 'g';

/** A node of the simulation, as far as its heartbeats need it. */
interface HeartbeatNode {
  readonly name: string;
  readonly settings: { readonly electionTimeoutMs: number };
  readonly init: { readonly tickMs: number };
  readonly core: RaftCore | null;
  command(input: Input): void;
  receiveHeartbeat(from: string, heartbeat: NodeHeartbeat): void;
}

/** Sends a node's heartbeat to another node. */
export type SendHeartbeat = (from: string, to: string, heartbeat: NodeHeartbeat) => void;

/** The heartbeats of one process, with which its group may sleep. Does the work of the host. */
export class NodeHeartbeats {
  /** Whether the process has many other groups that are awake. */
  readonly isCrowded: boolean;
  readonly #node: HeartbeatNode;
  readonly #send: SendHeartbeat;
  readonly #neighbours: Neighbours;
  #ticks = 0;

  constructor(node: HeartbeatNode, components: { readonly random: SeededRandom; readonly send: SendHeartbeat }) {
    this.isCrowded = components.random.fork('crowded').chance(0.4);
    this.#node = node;
    this.#send = components.send;
    this.#neighbours = new Neighbours(
      { electionTimeoutMs: node.settings.electionTimeoutMs, tickMs: node.init.tickMs },
      {
        random: components.random,
        events: {
          lost: (other) => this.#lost(other),
          restarted: (other) => this.#restarted(other),
          changed: (other) => this.#changed(other),
          left: (other) => {
            node.core?.noteLost(other);
            this.#restarted(other);
            this.#changed(other);
          },
        },
      },
    );
  }

  /** Returns the nodes that are heard at present. */
  tick(): ReadonlySet<string> {
    this.#neighbours.tick();
    if (this.#ticks % 2 === 0) {
      for (const [to, heartbeat] of this.#neighbours.heartbeats(this.#otherNodes)) {
        this.#send(this.#node.name, to, heartbeat);
      }
    }
    this.#ticks += 1;
    return this.#neighbours.heard;
  }

  /** The node has no other group whose writes could show that its disk works. */
  get view(): NodeView {
    const ranMs = this.#ticks * this.#node.init.tickMs;
    return { ranMs, alive: this.#neighbours.alive, diskSilentMs: Number.POSITIVE_INFINITY };
  }

  receive(from: string, heartbeat: NodeHeartbeat): void {
    this.#neighbours.receive(from, heartbeat);
  }

  leave(nodes: readonly string[]): void {
    for (const node of nodes) this.#neighbours.leave(group, node);
  }

  get #otherNodes(): ReadonlySet<string> {
    // A report of this tick may have ended the process.
    const { configuration } = this.#node.core?.configuration ?? { configuration: emptyConfiguration };
    const nodes = new Set([...membersOf(configuration)].map(nodeOf));
    nodes.delete(this.#node.name);
    return nodes;
  }

  #lost(other: string): void {
    const leader = this.#node.core?.leader ?? null;
    if (leader !== null && nodeOf(leader) === other) this.#node.command({ kind: 'peer-lost', member: leader });
  }

  #restarted(other: string): void {
    const { core } = this.#node;
    if (core?.isAsleep === true) this.#lost(other);
    else if (core?.leader != null && nodeOf(core.leader) === other) core.stayAwake();
  }

  #changed(other: string): void {
    const { core } = this.#node;
    core?.hear(this.#neighbours.heard);
    if (core?.isAsleep === true && core.isLeader && this.#otherNodes.has(other)) this.#node.command({ kind: 'wake' });
  }
}

/** Carries heartbeats between nodes. They are lost, doubled and delayed like messages. */
export function heartbeatNetwork(components: {
  readonly events: EventQueue;
  readonly random: SeededRandom;
  readonly node: (name: string) => HeartbeatNode;
  readonly network: {
    readonly quality: {
      readonly delayMsMax: number;
      readonly drop: number;
      readonly duplicate: number;
      readonly late: number;
      readonly lateMsMax: number;
    };
    isCut(from: string, to: string): boolean;
  };
}): SendHeartbeat {
  const { events, random, node, network } = components;
  const deliver = (from: string, to: HeartbeatNode, heartbeat: NodeHeartbeat): void => {
    const { delayMsMax, late, lateMsMax } = network.quality;
    const delayMs = random.chance(late) ? lateMsMax : delayMsMax;
    events.after((delayMs * (1 + random.below(1000))) / 1000, () => to.receiveHeartbeat(from, heartbeat));
  };
  return (from, to, heartbeat) => {
    const { drop, duplicate } = network.quality;
    if (network.isCut(from, to) || random.chance(drop)) return;
    deliver(from, node(to), heartbeat);
    if (random.chance(duplicate)) deliver(from, node(to), heartbeat);
  };
}
