import { ApiError, partitionName, requireLogName } from '@commitlog/api';
import type {
  Catalog,
  ChangeOptions,
  LogSettings,
  NameOptions,
  OpenedPartitions,
  PartitionedCatalog,
  PartitionedEntry,
  PartitionedLog,
  WantedPartitions,
} from '@commitlog/catalog';
import { partitionNames } from '@commitlog/catalog/internal';
import type { Caller } from './calls/call.js';
import { withCatalog } from './calls/catalog-errors.js';
import { deletedPartitions, namesWithDeadLetters } from './calls/deleted-logs.js';
import { type Action, anyAction, type Permissions } from './calls/permissions.js';
import { missingPartitioned } from './routing/missing-log.js';

type Naming = Pick<NameOptions, 'isForced'>;
type Condition = Pick<ChangeOptions, 'unchangedSince'>;
type Partitions = Pick<PartitionedLog, 'name' | 'count'>;

export interface PageOptions {
  readonly prefix: string;
  /** The `next` of the previous page, or empty. */
  readonly after: string;
  /** At most 1,000. 0 means 100. */
  readonly limit: number;
  /** Lists the deleted logs instead. */
  readonly isDeleted: boolean;
}

/** Number of logs on a page, by default and at most. */
export const pageLogs = { default: 100, max: 1000 } as const;

/**
 * Manages partitioned logs for one caller. Their permissions are those of the partitions: a change
 * needs `admin` for all of them, and a description any permission for one. Throws ApiError.
 */
export class PartitionedAdministration {
  readonly #caller: Caller;
  readonly #permissions: Permissions;
  readonly #catalog: Catalog;

  constructor(caller: Caller, permissions: Permissions, catalog: Catalog) {
    this.#caller = caller;
    this.#permissions = permissions;
    this.#catalog = catalog;
  }

  /** For routing by key. It checks no permission: the call to the partition does. */
  find(name: string, options?: { readonly isCurrent?: boolean }): Promise<PartitionedLog | undefined> {
    return withCatalog(() => this.#catalog.partitioned.find(name, options));
  }

  /** Checks a permission for all partitions. Audits a denial. */
  require(action: Action, { name, count }: Partitions): void {
    const log = partitionNames(name, count).find((each) => !this.#caller.mayUse(each, [action]));
    if (log === undefined) return;
    this.#caller.mayUse(log, [action], true);
    throw this.#denied(`not ${action} on log "${log}"`, name, { action, log, partitions: String(count) });
  }

  /** Opens the partitions with any permission, or creates them with `admin`. */
  async open(log: string, wanted: WantedPartitions, naming: Naming = {}): Promise<OpenedPartitions> {
    const partitions = { name: requireLogName(log), count: wanted.count };
    const { name } = partitions;
    const options = { ...naming, signal: this.#caller.signal, onCreate: () => this.require('admin', partitions) };
    return await withCatalog(async () => {
      // First, so that the answer does not tell whether the logs exist.
      if (!this.#mayKnow(partitions)) throw this.#unusable(name);
      return await this.#catalog.partitioned.open(name, wanted, options);
    }, name);
  }

  /** Makes existing logs a partitioned log. */
  async adopt(log: string, wanted: Pick<WantedPartitions, 'count' | 'hash'>): Promise<PartitionedLog> {
    const name = requireLogName(log);
    return await withCatalog(async () => {
      this.require('admin', { name, count: wanted.count });
      return await this.#catalog.partitioned.adopt(name, wanted, { signal: this.#caller.signal });
    }, name);
  }

  /** A log as the current catalog has it. Pass `revision` to a change as `unchangedSince`. */
  async describe(log: string): Promise<PartitionedEntry & { readonly revision: bigint }> {
    const name = requireLogName(log);
    return await withCatalog(async () => {
      // First, so that the description has all changes up to this revision.
      const revision = BigInt(await this.#catalog.revision());
      const { partitioned, logs } = await this.#resolve(name);
      return { partitioned, logs, revision };
    }, name);
  }

  /** One page of the logs that the caller may use. `next` is empty on the last page. */
  list({
    limit,
    ...filter
  }: PageOptions): Promise<{ readonly logs: readonly PartitionedLog[]; readonly next: string }> {
    const wanted = limit === 0 ? pageLogs.default : Math.min(limit, pageLogs.max);
    return withCatalog(async () => {
      const logs: PartitionedLog[] = [];
      for await (const log of this.#catalog.partitioned.list(filter)) {
        this.#caller.signal.throwIfAborted();
        if (this.#mayKnow(log)) logs.push(log);
        if (logs.length === wanted) return { logs, next: filter.isDeleted ? `${log.name} ${log.id}` : log.name };
      }
      return { logs, next: '' };
    });
  }

  change(log: string, settings: Partial<LogSettings>, condition: Condition = {}): Promise<PartitionedLog> {
    const options = { ...condition, signal: this.#caller.signal };
    return withCatalog(
      async () => await this.#catalog.partitioned.change(await this.#administered(log), settings, options),
      log,
    );
  }

  delete(log: string, condition: Condition = {}): ReturnType<PartitionedCatalog['delete']> {
    const options = { ...condition, signal: this.#caller.signal };
    return withCatalog(async () => await this.#catalog.partitioned.delete(await this.#administered(log), options), log);
  }

  /** Restores the partitioned log with this name that was deleted last. */
  async undelete(log: string, newName?: string, naming: Naming = {}): Promise<PartitionedLog> {
    const name = requireLogName(newName ?? log);
    return await withCatalog(async () => {
      const deleted = await this.#deleted(log);
      const { id, count } = deleted;
      this.require('admin', { name, count });
      if (name !== deleted.name) {
        this.#permissions.requireRenaming(partitionNames(deleted.name, count));
        const partitions = await deletedPartitions(deleted, this.#catalog);
        this.#permissions.requireRenaming(await namesWithDeadLetters(partitions, this.#catalog));
      }
      return await this.#catalog.partitioned.undelete(id, name, { ...naming, signal: this.#caller.signal });
    }, name);
  }

  /** Erases a deleted log now. */
  purge(log: string, id: string): Promise<PartitionedLog> {
    return withCatalog(async () => {
      await this.#deleted(log, id);
      return await this.#catalog.partitioned.purge(id, { signal: this.#caller.signal });
    }, log);
  }

  /** @returns the id of a log that the caller may change */
  async #administered(log: string): Promise<string> {
    const { partitioned } = await this.#resolve(requireLogName(log));
    this.require('admin', partitioned);
    return partitioned.id;
  }

  async #resolve(name: string): Promise<PartitionedEntry> {
    const entry = await this.#catalog.partitioned.resolve(name, { signal: this.#caller.signal });
    this.#requireKnown(name, entry?.partitioned);
    if (entry === undefined) throw await missingPartitioned(name, this.#caller, this.#catalog);
    return entry;
  }

  /** A deleted log that the caller may change. Default of `id`: the one that was deleted last. */
  async #deleted(log: string, id?: string): Promise<PartitionedLog> {
    const name = requireLogName(log);
    let found: PartitionedLog | undefined;
    for await (const each of this.#catalog.partitioned.list({ prefix: `${name} `, isDeleted: true })) {
      if (id === undefined ? each.deletedMs! > (found?.deletedMs ?? -1) : each.id === id) found = each;
    }
    this.#requireKnown(name, found);
    if (found === undefined) {
      const which = id === undefined ? '' : ` with the id ${JSON.stringify(id.slice(0, 64))}`;
      const message = `no partitioned log "${name}"${which} was deleted within the last 24 hours, or it is purged`;
      throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
    }
    this.require('admin', found);
    return found;
  }

  /** Only a caller with a permission for the name or a partition learns whether the log exists. */
  #requireKnown(name: string, found: Partitions | undefined): void {
    if (this.#mayKnow(found ?? { name, count: 1 })) return;
    if (!this.#caller.mayUse(name, anyAction)) throw this.#unusable(name);
    if (found !== undefined) throw this.#unusable(name, { partitions: String(found.count) });
  }

  #mayKnow({ name, count }: Partitions): boolean {
    return partitionNames(name, count).some((each) => this.#caller.mayUse(each, anyAction));
  }

  #unusable(name: string, metadata: Readonly<Record<string, string>> = {}): ApiError {
    const log = partitionName(name, 0);
    return this.#denied(`not use log "${log}"`, name, { log, ...metadata });
  }

  #denied(what: string, name: string, metadata: Readonly<Record<string, string>>): ApiError {
    return this.#permissions.denied(`${what}: ${partitionPermissionsText(name)}`, metadata);
  }
}

/** Ends a denial for a partitioned log. */
export function partitionPermissionsText(name: string): string {
  return `a partitioned log has the denials of its name and the permissions of its partitions, so a rule must name "${name}/*"`;
}
