import type { Catalog, CatalogEntry, CatalogLog, LogSettings, PartitionedLog } from '@commitlog/catalog';
import { partitionedNameOf } from '@commitlog/catalog';
import { withCatalog } from '../calls/catalog-errors.js';
import { traitsOf } from '../calls/log-traits.js';
import { type LogName, namesIn, type Permissions } from '../calls/permissions.js';
import { createSchedule, requireOnTarget } from './schedule-targets.js';

/** What a name stands for: the partitions of a partitioned log, or one log. */
export interface NamedLogs extends LogName {
  /** A new log with an old name has another id. */
  readonly id: string;
  readonly settings: LogSettings;
  /** The names of the logs, by partition. */
  readonly logs: readonly string[];
  readonly partitioned?: PartitionedLog;
}

/**
 * `known` reads this node's copy of the catalog. `current` has every change that was answered
 * before the call. `confirmed` is `known`, but `current` before a name is called unknown.
 */
export type Freshness = 'known' | 'confirmed' | 'current';

/** The record of the catalog that has a name. */
export type NameOwner = CatalogLog | PartitionedLog;

/** Tells one caller what names stand for, as far as it may know that. Throws ApiError. */
export class NameResolver {
  readonly #permissions: Permissions;
  readonly #catalog: Catalog;

  constructor(permissions: Permissions, catalog: Catalog) {
    this.#permissions = permissions;
    this.#catalog = catalog;
  }

  /** @returns `undefined` also without a permission for the name or one of its logs */
  async find(name: string, freshness: Freshness = 'known'): Promise<NamedLogs | undefined> {
    const owner = await this.ownerOf(name, freshness);
    return owner && [name, owner].some((each) => this.#permissions.may('any', each)) ? named(owner) : undefined;
  }

  /** As {@link find}, but a denial is thrown and audited, and a producer creates a schedule log. */
  async resolve(name: string, freshness: Freshness): Promise<NamedLogs | undefined> {
    const owner =
      (await this.ownerOf(name, freshness)) ?? (await createSchedule(name, this.#permissions, this.#catalog))?.log;
    try {
      this.#permissions.requireKnown(name, owner);
    } catch (error) {
      this.#permissions.audit('consume', name);
      throw error;
    }
    return owner && named(owner);
  }

  /** As {@link resolve}, by an id. */
  async resolveId(id: string): Promise<NamedLogs | undefined> {
    const owner = await lookUp('confirmed', async (options) => {
      const partitioned = await this.#catalog.partitioned.findById(id, options);
      if (partitioned !== undefined) return partitioned;
      const entry = await this.#catalog.findById(id);
      const present = entry && (await this.#catalog.find(entry.log.name));
      return present?.log.id === id ? present.log : undefined;
    });
    if (owner === undefined || this.#permissions.may('any', owner)) return owner && named(owner);
    // Clients of Kafka know no such name, so a denial would only reveal that the log exists.
    if (owner.name.includes('/')) return undefined;
    this.#permissions.audit('consume', namesIn(owner)[0]!);
    throw this.#permissions.denied(`not use the log with the id ${id}`, {});
  }

  /** All names without a slash, as the current catalog has them. */
  topLevel(): Promise<readonly NamedLogs[]> {
    return withCatalog(async () => {
      const owners: NameOwner[] = [];
      for await (const log of this.#catalog.partitioned.list()) owners.push(log);
      for (let from = {}, hasMore = true; hasMore;) {
        const page = await this.#catalog.list(from);
        owners.push(...page.logs);
        const last = page.logs.at(-1)?.name;
        hasMore = page.hasMore && last !== undefined;
        // Skip the other names in the same folder, such as thousands of partitions.
        from = { after: last?.replace(/\/.*/, '/\x7f') };
      }
      const wanted = owners.filter(({ name }) => !name.includes('/'));
      return this.#permissions.filter('any', wanted).map(named);
    });
  }

  /** One log with its replicas, in this node's copy. With `of`, only a partition of that log. */
  async entryOf(log: string, of?: PartitionedLog): Promise<CatalogEntry | undefined> {
    const entry = this.#permissions.may('any', log) ? await withCatalog(() => this.#catalog.find(log)) : undefined;
    return of === undefined || entry?.log.partition?.of === of.id ? entry : undefined;
  }

  /**
   * Checks that the caller may add a log to a transaction, which then holds back its readers.
   *
   * @returns the name of the log
   */
  async requireProducer(log: string): Promise<string> {
    const name = this.#permissions.require('produce', log);
    await requireOnTarget('produce', name, this.#permissions, this.#catalog);
    return name;
  }

  /** The id of a log whose records the caller may read, for a cursor in it. Audits a denial. */
  async readableIdOf(log: string): Promise<string | undefined> {
    return await this.describableIdOf(this.#permissions.require('consume', log));
  }

  /** As {@link readableIdOf}, for a caller that only looks at the cursor. */
  async describableIdOf(log: string): Promise<string | undefined> {
    this.#permissions.requireOffsets(log);
    const entry = await lookUp('confirmed', (options) => this.#catalog.find(log, options));
    if (entry !== undefined) await this.#permissions.requireSourceOf(entry.log, this.#catalog);
    return entry?.log.id;
  }

  async deadLettersOf({ id }: CatalogLog): Promise<readonly CatalogLog[]> {
    return this.#permissions.filter('any', await withCatalog(() => this.#catalog.findDeadLetters(id)));
  }

  /** The name of a partition's log. It needs no permission, because it is a part of `log`. */
  async parentOf(log: string): Promise<string | undefined> {
    const entry = await withCatalog(() => this.#catalog.find(log));
    return entry && partitionedNameOf(entry.log);
  }

  /** Checks no permission. */
  ownerOf(name: string, freshness: Freshness): Promise<NameOwner | undefined> {
    return lookUp(freshness, async (options) => {
      const partitioned = traitsOf(name).fixed ? undefined : await this.#catalog.partitioned.find(name, options);
      // That call has made this node's copy current.
      return partitioned ?? (await this.#catalog.find(name))?.log;
    });
  }
}

export function isPartitioned(owner: NameOwner | undefined): owner is PartitionedLog {
  return owner !== undefined && 'count' in owner;
}

/** The catalog returns the same record until it changes, and a log may have 1,000 partitions. */
const namedByOwner = new WeakMap<NameOwner, NamedLogs>();

function named(owner: NameOwner): NamedLogs {
  let known = namedByOwner.get(owner);
  if (known === undefined) {
    const { name, id, settings } = owner;
    const logs = namesIn(owner);
    known = { name, id, settings, logs, ...(isPartitioned(owner) && { count: owner.count, partitioned: owner }) };
    namedByOwner.set(owner, known);
  }
  return known;
}

function lookUp<T>(
  freshness: Freshness,
  find: (options: { readonly isCurrent: boolean }) => Promise<T | undefined>,
): Promise<T | undefined> {
  return withCatalog(async () => {
    const found = await find({ isCurrent: freshness === 'current' });
    return found === undefined && freshness === 'confirmed' ? await find({ isCurrent: true }) : found;
  });
}
