import type { NodeLiveness } from '@commitlog/cluster';
import { type Clock, type Random, randomBelow } from '@commitlog/runtime';
import type { NodeState, Nodes } from './placement.js';

export interface NodeStatesInit {
  /** How long a node must have been down before its replicas are replaced, in ms. */
  readonly graceMs: number;
}

export interface NodeStatesComponents {
  /** The nodes of the cluster, including those that are down. */
  readonly members: () => Iterable<string>;
  readonly removed: () => ReadonlySet<string>;
  /** Nodes whose replicas move to other nodes. */
  readonly draining: () => ReadonlySet<string>;
  readonly liveness: Pick<NodeLiveness, 'isAlive'>;
  /** Whether a node's disk is full. Default: false. */
  readonly isFull?: (node: string) => boolean;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * Knows for how long each node has been down. Call {@link NodeStates.current} regularly: a node
 * that returns between two calls and fails again counts as down all the time.
 */
export class NodeStates {
  readonly #graceMs: number;
  readonly #with: NodeStatesComponents;
  readonly #downSinceMs: Map<string, number> = new Map();
  /** The same for nodes that are no members. */
  readonly #absentSinceMs: Map<string, number> = new Map();

  constructor({ graceMs }: NodeStatesInit, components: NodeStatesComponents) {
    this.#graceMs = graceMs;
    this.#with = components;
  }

  /** The nodes in random order, which spreads the replicas. */
  current(): Nodes {
    const { members, removed, draining, isFull, random } = this.#with;
    const states = new Map<string, NodeState>();
    for (const node of removed()) states.set(node, 'removed');
    const present = new Set([...members()].filter((node) => !states.has(node)));
    for (const node of this.#downSinceMs.keys()) if (!present.has(node)) this.#downSinceMs.delete(node);
    for (const node of shuffled([...present], random)) {
      const state = this.#stateOf(node, this.#downSinceMs);
      // No need to wait until a drained node returns.
      const drained = state === 'up' ? 'draining' : 'gone';
      if (draining().has(node)) states.set(node, drained);
      else states.set(node, state === 'up' && isFull?.(node) ? 'full' : state);
    }
    return states;
  }

  /**
   * Which of these nodes, which are no members, have been down for the grace period. Call this
   * regularly too, with all such nodes. One that is up may be a member that this node does not know
   * yet, because its copy of `default` is behind.
   */
  goneAmong(absent: ReadonlySet<string>): readonly string[] {
    for (const node of this.#absentSinceMs.keys()) if (!absent.has(node)) this.#absentSinceMs.delete(node);
    return [...absent].filter((node) => this.#stateOf(node, this.#absentSinceMs) === 'gone');
  }

  #stateOf(node: string, downSinceMs: Map<string, number>): NodeState {
    if (this.#with.liveness.isAlive(node)) {
      downSinceMs.delete(node);
      return 'up';
    }
    const nowMs = this.#with.clock.monotonicMs();
    const sinceMs = downSinceMs.get(node) ?? nowMs;
    downSinceMs.set(node, sinceMs);
    return nowMs - sinceMs >= this.#graceMs ? 'gone' : 'down';
  }
}

function shuffled(nodes: string[], random: Random): readonly string[] {
  for (let at = nodes.length - 1; at > 0; at -= 1) {
    const other = randomBelow(random, at + 1);
    [nodes[at], nodes[other]] = [nodes[other]!, nodes[at]!];
  }
  return nodes;
}
