import type { SystemStore } from '@commitlog/cluster';
import { TestStore } from '@commitlog/cluster/test/system/test-store.js';
import type { KvStoreSettings } from '@commitlog/kv';
import { SystemCatalog } from '../../src/catalog.js';
import type { Nodes, Zones } from '../../src/placement/placement.js';
import type { CatalogEntry, LogSettings } from '../../src/records/catalog-types.js';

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
  /** Whether all nodes know the records of partitioned logs. */
  isPartitioning = true;
  allowsMoreLogs = true;
  hasTopics = true;
  hasHyphenParts = true;
  hasArchives = true;
  hasRestores = true;
  hasRestoredLetters = true;
  isFull = false;
  requireBucket: () => Promise<void> = async () => {};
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
      isPartitioning: () => this.isPartitioning,
      hasHyphenParts: () => this.hasHyphenParts,
      hasMoreLogs: () => this.allowsMoreLogs,
      hasTopics: () => this.hasTopics,
      hasArchives: () => this.hasArchives,
      hasRestores: () => this.hasRestores,
      hasRestoredLetters: () => this.hasRestoredLetters,
      isFull: () => this.isFull,
      requireBucket: () => this.requireBucket(),
    });
  }

  static override async open(seed: string, settings: Partial<KvStoreSettings> = {}): Promise<TestSystem> {
    return new TestSystem(await TestStore.open(seed, settings));
  }
}
