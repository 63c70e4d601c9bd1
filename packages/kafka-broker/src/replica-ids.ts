import { abortedAfter } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';

export interface ReplicaIdsComponents {
  /** Returns the broker id of a node, and chooses it at the first call. */
  readonly brokerIdOf: (node: string, signal: AbortSignal) => Promise<number>;
  readonly clock: Clock;
}

/** How long Metadata waits for the store to choose an id. */
const waitMsMax = 1000;
const retryMs = 5000;

/**
 * The broker ids of nodes that announce none. Metadata names replicas by these ids, so a node needs
 * one also without a listener for Kafka's clients.
 */
export class ReplicaIds {
  readonly #with: ReplicaIdsComponents;
  readonly #ids: Map<string, Promise<number | undefined>> = new Map();

  constructor(components: ReplicaIdsComponents) {
    this.#with = components;
  }

  /** @param nodes all nodes that need an id now. Others are forgotten */
  async of(nodes: readonly string[]): Promise<ReadonlyMap<string, number | undefined>> {
    for (const node of this.#ids.keys()) if (!nodes.includes(node)) this.#ids.delete(node);
    for (const node of nodes) if (!this.#ids.has(node)) this.#ids.set(node, this.#find(node));
    return new Map(await Promise.all(nodes.map(async (node) => [node, await this.#ids.get(node)] as const)));
  }

  async #find(node: string): Promise<number | undefined> {
    const { brokerIdOf, clock } = this.#with;
    try {
      return await brokerIdOf(node, abortedAfter(clock, waitMsMax));
    } catch {
      // The store has no leader or no space. Clients need their Metadata nevertheless.
      clock.after(retryMs, () => this.#ids.delete(node));
      return undefined;
    }
  }
}
