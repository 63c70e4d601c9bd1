import type { SystemStore } from '@commitlog/cluster';
import type { Operation, ReadOptions } from '@commitlog/kv';
import { ownCopy } from '../records/catalog-records.js';

export interface HoldsComponents {
  readonly store: SystemStore;
  /** The nodes with replicas that are in quarantine or set aside, as far as this one knows. */
  readonly nodesToRescue: () => readonly string[];
  readonly isRemoved: (node: string) => boolean;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Followed by the id of a node. The value is empty. */
const prefix = 'archive/holds/';

/**
 * A replica that is in quarantine or set aside may refer to the only copy of some records. So its
 * node has a hold, which stops all deletions of objects, also while that node is down. Any node
 * adds a hold, because a node in quarantine does not run. Only the node itself knows when it ends.
 */
export class Holds {
  readonly #node: string;
  readonly #with: HoldsComponents;
  #nodes: readonly string[] = [];
  /** Whether this node needed its hold at the last update. */
  #wasNeeded = true;

  constructor(node: string, components: HoldsComponents) {
    this.#node = node;
    this.#with = components;
  }

  /** The nodes that had a hold at the last update. */
  get nodes(): readonly string[] {
    return this.#nodes;
  }

  /** Whether no node has a hold. */
  async areReleased({ isCurrent }: { readonly isCurrent: boolean }): Promise<boolean> {
    return (await this.#read(isCurrent ? {} : ownCopy)).length === 0;
  }

  /** Call this regularly on each node. */
  async update(): Promise<void> {
    const { store, nodesToRescue, isRemoved, signal } = this.#with;
    this.#nodes = await this.#read(ownCopy);
    const needed = nodesToRescue();
    const isNeeded = needed.includes(this.#node);
    // It takes two updates, because a replica leaves the quarantine shortly before it is set aside.
    const isOwnOver = !isNeeded && !this.#wasNeeded;
    this.#wasNeeded = isNeeded;
    const added = needed.filter((node) => !this.#nodes.includes(node) && !isRemoved(node));
    const ended = this.#nodes.filter((node) => (node === this.#node ? isOwnOver : isRemoved(node)));
    const operations = [
      ...added.map((node): Operation => ({ kind: 'put', key: `${prefix}${node}`, value: Buffer.alloc(0) })),
      ...ended.map((node): Operation => ({ kind: 'delete', key: `${prefix}${node}` })),
    ];
    if (operations.length > 0) await store.transact({ do: operations }, { signal });
  }

  async #read(options: Pick<ReadOptions, 'consistency'>): Promise<readonly string[]> {
    const { store, signal } = this.#with;
    const { entries } = await store.range({ prefix, signal, ...options });
    return entries.map(({ key }) => key.slice(prefix.length));
  }
}
