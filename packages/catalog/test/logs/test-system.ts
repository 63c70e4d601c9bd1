import type { SystemStore } from '@commitlog/cluster';
import { TestStore } from '@commitlog/cluster/test/system/test-store.js';
import type { KvStoreSettings } from '@commitlog/kv';
import { SystemCatalog } from '../../src/catalog.js';
import type { Nodes, Zones } from '../../src/placement/placement.js';
import type { CatalogEntry, LogSettings } from '../../src/records/catalog-types.js';
import { isPending, type PendingSeal } from '../../src/records/pending-seals.js';

export const defaultEntry: CatalogEntry = {
  log: {
    ...{ id: 'default', name: 'default', group: 'default', state: 'active', createdMs: 0 },
    settings: { replicas: 3, retention: {} },
  },
  replicas: [],
};

/** A catalog in a store in virtual time. */
export class TestSystem extends TestStore {
  /** Nodes that can get replicas. */
  nodes: Nodes = new Map([
    ['a', 'up'],
    ['b', 'up'],
    ['c', 'up'],
  ]);
  zones: Zones = new Map();
  /** Size up to which logs share a Raft group. */
  smallBytesMax = 0;
  isFull = false;
  requireBucket: () => Promise<void> = async () => {};
  /** Without running replicas, there is nothing to seal, so only the pending seal is removed. */
  completeSeal = async (seal: PendingSeal): Promise<boolean> => {
    await this.store.transact({ if: [isPending(seal)], do: [{ kind: 'delete', key: seal.key }] });
    return true;
  };
  readonly catalog: SystemCatalog = this.catalogOn(this.store);

  catalogOn(store: SystemStore, newLogRetention?: LogSettings['retention']): SystemCatalog {
    const { clock, random } = this;
    // Catalogs with the same label draw the same ids.
    const label = newLogRetention === undefined ? 'catalog' : `catalog ${JSON.stringify(newLogRetention)}`;
    return new SystemCatalog({
      ...{ store, clock, random: random.fork(label) },
      ...{ defaultEntry: () => defaultEntry, nodes: () => this.nodes, zones: () => this.zones },
      newLogRetention,
      isSharing: () => this.smallBytesMax > 0,
      completeSeal: (seal) => this.completeSeal(seal),
      isFull: () => this.isFull,
      requireBucket: () => this.requireBucket(),
    });
  }

  static override async open(seed: string, settings: Partial<KvStoreSettings> = {}): Promise<TestSystem> {
    return new TestSystem(await TestStore.open(seed, settings));
  }
}
