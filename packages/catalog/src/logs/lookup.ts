import { defaultLog, isStoredName } from '@commitlog/api';
import type { SystemStore } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';
import {
  currentRecord,
  decodeLog,
  entryOf,
  findStored,
  isExpired,
  isForksOnly,
  isHidden,
  keys,
  ownCopy,
  readCurrentLog,
  readEntry,
  type StoredLog,
  servedEntry,
  textOf,
} from '../records/catalog-records.js';
import type { CatalogEntry, CatalogLog, FindOptions } from '../records/catalog-types.js';
import { ReadCache } from '../records/read-cache.js';

export interface LookupComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  /** Describes `default`, which is not in the store. Without it, the name is only reserved. */
  readonly defaultEntry?: () => CatalogEntry;
}

/** After this time without an answer, the leader of the catalog may be out of reach. */
const inTouchMs = 1000;
/** Number of logs that are remembered by name. */
const recentMax = 10_000;

/** Finds logs. `Catalog` describes the methods. */
export class Lookup {
  readonly #with: LookupComponents;
  /** When the leader of the catalog last confirmed a read. */
  #confirmedMs = Number.NEGATIVE_INFINITY;
  /** The logs that were found last, by name. */
  readonly #recent: Map<string, StoredLog> = new Map();
  readonly #byName: ReadCache<CatalogEntry>;

  constructor(components: LookupComponents) {
    this.#with = components;
    this.#byName = new ReadCache(components.store);
  }

  async find(name: string, options: FindOptions = {}): Promise<CatalogEntry | undefined> {
    if (name === defaultLog) return this.#with.defaultEntry?.();
    const { isCurrent = false, asksLeader = false } = options;
    let entry = asksLeader ? await this.#askLeader(name) : undefined;
    entry ??= await this.#byName.read(name, { isCurrent }, () => this.#read(name, isCurrent));
    return this.#visible(entry, options);
  }

  cached(name: string): CatalogEntry | undefined {
    return this.#visible(this.#byName.get(name), {});
  }

  async findById(id: string): Promise<CatalogEntry | undefined> {
    const stored = await readEntry(this.#with.store, id, { isCurrent: false });
    return stored && (await servedEntry(this.#with.store, entryOf(stored)));
  }

  async findForks(sourceIds: readonly string[], limit: number): Promise<readonly CatalogLog[]> {
    const { store } = this.#with;
    const forks: CatalogLog[] = [];
    const sources = [...sourceIds];
    while (sources.length > 0 && forks.length < limit) {
      const prefix = keys.fork(sources.shift()!, '');
      const { entries } = await store.range({ prefix, limit: limit - forks.length, ...ownCopy });
      for (const id of entries.map(({ key }) => key.slice(prefix.length))) {
        const found = await store.get(keys.log(id), ownCopy);
        if (found !== undefined) forks.push(decodeLog(found));
        sources.push(id);
      }
    }
    return forks;
  }

  recent(name: string): CatalogLog | undefined {
    if (this.#with.clock.monotonicMs() - this.#confirmedMs >= inTouchMs) return undefined;
    const log = this.#recent.get(name)?.log;
    return log && this.#isInUse(log) ? log : undefined;
  }

  async isNamed({ id, name }: CatalogLog): Promise<boolean> {
    const found = await this.#with.store.get(keys.log(id));
    this.#confirmedMs = this.#with.clock.monotonicMs();
    const recent = this.#recent.get(name);
    const isUnchanged = recent?.log.id === id && recent.revision === found?.modRevision;
    if (!isUnchanged) this.#recent.delete(name);
    const log = isUnchanged ? recent.log : found && decodeLog(found);
    return log?.name === name && this.#isInUse(log);
  }

  #visible(
    entry: CatalogEntry | undefined,
    { hasForksOnly = false, hasExpired = hasForksOnly }: FindOptions,
  ): CatalogEntry | undefined {
    if (entry === undefined || (!hasForksOnly && isForksOnly(entry.log))) return undefined;
    return !hasExpired && isExpired(entry.log, this.#with.clock.wallMs()) ? undefined : entry;
  }

  async #read(name: string, isCurrent: boolean): Promise<CatalogEntry | undefined> {
    const { store } = this.#with;
    const stored = await findStored(store, name, { isCurrent });
    if (isCurrent) this.#remember(name, stored);
    return stored && (await servedEntry(store, entryOf(stored)));
  }

  /**
   * The log that has a name now, with the replicas that this node's copy knows. `undefined` if
   * there is no such log, or if the copy does not tell where it is stored.
   */
  async #askLeader(name: string): Promise<CatalogEntry | undefined> {
    const { store } = this.#with;
    // The store refuses a very long key.
    const id = isStoredName(name) ? await store.get(keys.name(name), currentRecord) : undefined;
    const log = id && (await readCurrentLog(store, textOf(id.value)))?.log;
    // It may have been deleted or renamed between the two reads.
    if (log?.name !== name || log.state !== 'active') return undefined;
    const known = await readEntry(store, log.id, { isCurrent: false });
    const entry = await servedEntry(store, { log, replicas: known === undefined ? [] : entryOf(known).replicas });
    return entry.replicas.length > 0 ? entry : undefined;
  }

  /** Keeps the result of a read that the leader of the catalog has confirmed. */
  #remember(name: string, found: StoredLog | undefined): void {
    this.#confirmedMs = this.#with.clock.monotonicMs();
    this.#recent.delete(name);
    if (found === undefined || !this.#isInUse(found.log)) return;
    if (this.#recent.size >= recentMax) this.#recent.clear();
    this.#recent.set(found.log.name, { log: found.log, revision: found.revision });
  }

  #isInUse(log: CatalogLog): boolean {
    return log.state === 'active' && !isHidden(log, this.#with.clock.wallMs());
  }
}
