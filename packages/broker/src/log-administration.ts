import { ApiError, type logsV1, offsetOutOfRange, requireLogName } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import type { PartitionedEntry, PartitionedLog } from '@commitlog/catalog';
import {
  type Catalog,
  type CatalogEntry,
  CatalogError,
  type CatalogLog,
  type ChangeOptions,
  type DeletedLog,
  type LogPurpose,
  type LogSettings,
  type WantedGrowth,
} from '@commitlog/catalog';
import { copyAdvice, partitionedNameOf, partitionNames, startOf } from '@commitlog/catalog/internal';
import type { TrimOptions } from '@commitlog/replicated-log';
import type {
  Condition,
  Deletion,
  ListOptions,
  MeantLog,
  Naming,
  Page,
  PageOptions,
  PartitionedAdministration,
} from './calls/administration-types.js';
import type { Call, Caller } from './calls/call.js';
import { requireCatalog, withCatalog } from './calls/catalog-errors.js';
import {
  deletedPartitioned,
  deletedPartitions,
  lastDeleted,
  listedLogs,
  namesWithDeadLetters,
  placeOf,
} from './calls/deleted-logs.js';
import { traitsOf } from './calls/log-traits.js';
import type { Permissions } from './calls/permissions.js';
import { namesIn } from './calls/permissions.js';
import type { Compacting, CompactOptions, LogInfo } from './calls/read-types.js';
import type { LogReader } from './reads/log-reader.js';
import { needsUpgrade, withApiErrors } from './routing/errors.js';
import type { LogRouter } from './routing/log-router.js';
import { missingLog, missingPartitioned } from './routing/missing-log.js';
import { isPartitioned, type NameOwner } from './routing/name-resolver.js';
import type { Logs } from './routing/routes.js';

export interface LogAdministrationComponents {
  /** `undefined` until every node knows more than one log. */
  readonly logs: () => Pick<Logs, 'catalog'> | undefined;
  readonly features: Features;
  readonly router: Pick<LogRouter, 'read' | 'lead'>;
  readonly reader: Pick<LogReader, 'bounds'>;
}

/** Number of logs on a page, by default and at most. */
const pageLogs = { default: 100, max: 1000 } as const;
/** Attempts at a change that other changes of the log disturb. */
const attemptsMax = 100;
/** Number of forks that a description names. */
const forksMax = 100;
const idPattern = /^[\w-]{1,64}$/;

/**
 * Creates, describes, changes and deletes logs for one caller. A change needs the permission
 * `admin`, and a description any permission. The catalog checks the values. Throws ApiError.
 *
 * `update` and `remove` take a log of any kind. The other methods refuse the name of a partitioned
 * log, as released clients expect.
 */
export class LogAdministration {
  readonly #with: LogAdministrationComponents;
  readonly #caller: Caller;
  readonly #permissions: Permissions;

  /** @internal */
  constructor(caller: Caller, permissions: Permissions, components: LogAdministrationComponents) {
    this.#caller = caller;
    this.#permissions = permissions;
    this.#with = components;
  }

  /**
   * Changes the settings that `edit` returns. After a concurrent change, it is called again.
   * `compaction` makes the log a compacted one.
   */
  async update(log: MeantLog, edit: (settings: LogSettings) => Partial<LogSettings> | undefined): Promise<void> {
    await this.#whileUnchanged(log, async (owner, condition) => {
      const options = { ...condition, enablesCompaction: true };
      const settings = edit(owner.settings);
      if (settings === undefined) return;
      if (isPartitioned(owner)) await this.#catalog.partitioned.change(owner.id, settings, options);
      else await this.#catalog.change(owner.name, settings, options);
    });
  }

  /** Deletes a log, and never a later one with its name. */
  remove(log: MeantLog): Promise<Deletion> {
    return this.#whileUnchanged<Deletion>(log, (owner, options) =>
      isPartitioned(owner)
        ? this.#catalog.partitioned.delete(owner.id, options)
        : this.#catalog.delete(owner.name, options),
    );
  }

  /** The calls that take only partitioned logs. */
  get partitioned(): PartitionedAdministration {
    const { partitioned } = this.#catalog;
    const { signal } = this.#caller;
    const permissions = this.#permissions;
    const withName = <T>(log: string, work: (name: string) => Promise<T>): Promise<T> =>
      withCatalog(() => work(requireLogName(log)), log);
    const administeredId = async (name: string): Promise<string> => {
      const { partitioned: found } = await this.#partitionsOf(name);
      permissions.requireAll('admin', found);
      return found.id;
    };
    return {
      find: (name, options) => withCatalog(() => partitioned.find(name, options)),
      require: (action, log) => permissions.requireAll(action, log),
      open: (log, wanted, naming) =>
        withName(log, (name) => {
          const all = { name, count: wanted.count };
          // First, so that the answer does not tell whether the logs exist.
          if (!namesIn(all).some((each) => permissions.may('any', each))) throw permissions.unusable(name);
          return partitioned.open(name, wanted, {
            ...naming,
            signal,
            onCreate: () => permissions.requireAll('admin', all),
          });
        }),
      createForAppend: (log, wanted) =>
        withName(log, (name) => {
          permissions.requireAll('produce', { name, count: wanted.count });
          return partitioned.open(name, { ...wanted, isExclusive: true }, { signal });
        }),
      adopt: (log, wanted) =>
        withName(log, (name) => {
          permissions.requireAll('admin', { name, count: wanted.count });
          return partitioned.adopt(name, wanted, { signal });
        }),
      describe: (log) =>
        withName(log, async (name) => {
          const revision = BigInt(await this.#catalog.revision());
          return { ...(await this.#partitionsOf(name)), revision };
        }),
      list: (options) => this.#page(partitioned.list(options), options),
      change: (log, settings, condition) =>
        withName(log, async (name) =>
          partitioned.change(await administeredId(name), settings, { ...condition, signal }),
        ),
      grow: (log, wanted) => withName(log.name, (name) => this.#grow({ ...log, name }, wanted)),
      count: (log) =>
        withName(log, async (name) => {
          const found = await partitioned.find(name, { isCurrent: true });
          permissions.requireKnown(name, found);
          if (found === undefined) throw await missingPartitioned(name, this.#caller, this.#catalog);
          return found.count;
        }),
      delete: (log, condition) =>
        withName(log, async (name) => partitioned.delete(await administeredId(name), { ...condition, signal })),
      undelete: (log, newName, naming) =>
        withName(newName ?? log, async (name) => {
          const deleted = await this.#deletedPartitioned(requireLogName(log));
          permissions.requireAll('admin', { name, count: deleted.count });
          if (name !== deleted.name) await this.#requireRenaming(deleted);
          return await partitioned.undelete(deleted.id, name, { ...naming, signal });
        }),
      purge: (log, id) =>
        withName(log, async (name) => partitioned.purge((await this.#deletedPartitioned(name, id)).id, { signal })),
    };
  }

  /** Creates a log, or returns the one that has this name and these settings. */
  async create(
    log: string,
    settings: Partial<LogSettings> = {},
    purpose: LogPurpose = {},
    naming: Naming = {},
  ): Promise<CatalogLog> {
    const name = this.#permissions.require('admin', log);
    // Older nodes would accept records of another type.
    if (Object.keys(purpose).length > 0 && !this.#with.features.has('requests')) {
      throw needsUpgrade('types and times to live of logs');
    }
    const options = { ...naming, mayReplacePartition: true, signal: this.#caller.signal };
    return await withCatalog(() => this.#catalog.create(name, settings, purpose, options), name);
  }

  /** One page of the logs that the caller may use. */
  async list(options: ListOptions): Promise<Page<CatalogLog>> {
    return await this.#page(listedLogs({ ...options, limit: pageLogs.default }, this.#catalog), options);
  }

  /** A log as the current catalog has it. Pass `revision` to a change as `unchangedSince`. */
  async describe(log: string): Promise<CatalogEntry & { readonly revision: bigint | undefined }> {
    const name = this.#permissions.requireAny(log);
    return await this.#withLog(name, async (catalog) => {
      // First, so that the description has all changes up to this revision.
      const revision = traitsOf(name).fixed ? undefined : BigInt(await catalog.revision());
      const entry = await catalog.find(name, { isCurrent: true });
      if (entry === undefined) throw await missingLog(name, this.#caller, catalog);
      return { ...entry, revision };
    });
  }

  /**
   * The forks of those logs that the caller administers, in this node's copy of the catalog. They
   * read its records, so it learns their names without a permission for them.
   */
  async forksOf(
    logs: readonly (CatalogLog | undefined)[],
    limit: number = forksMax,
  ): Promise<logsV1.LogForks | undefined> {
    const sources = logs.flatMap((log) => (log && !traitsOf(log.name).fixed ? log : []));
    const ids = this.#permissions.filter('admin', sources).map(({ id }) => id);
    const forks = ids.length === 0 ? [] : await withCatalog(() => this.#catalog.findForks(ids, limit + 1));
    const names = forks.slice(0, limit).map(({ name }) => name);
    return names.length === 0 ? undefined : { names: names.sort(), hasMore: forks.length > limit };
  }

  /** Offsets and size of a log, as one of its replicas has them. */
  async info(call: Pick<Call, 'log' | 'elsewhere'>): Promise<LogInfo> {
    const name = this.#permissions.requireAny(call.log);
    return await this.#with.router.read<LogInfo>(name, this.#caller, {
      ...call,
      here: async (replica, { id, settings }) => ({
        ...replica.describe(),
        ...(settings.compaction && { isCompacted: true }),
        logId: traitsOf(name).fixed ? undefined : id,
        firstAppendTimeMs: await withApiErrors(replica.firstAppendTimeMs()),
        startOffset: replica.firstOffset,
        endOffset: replica.endOffset,
      }),
      there: (peer) => peer.info(name),
      empty: (log) => ({
        ...{ logId: log.id, startOffset: startOf(log), endOffset: startOf(log) },
        ...{ firstIndex: 0, commitIndex: 0, lastIndex: 0, bytes: 0, segments: 0, producers: 0 },
      }),
    });
  }

  async change(log: string, settings: Partial<LogSettings>, condition: Condition = {}): Promise<CatalogLog> {
    const name = this.#permissions.require('admin', log);
    const options = { ...condition, signal: this.#caller.signal };
    return await this.#withLog(name, (catalog) => catalog.change(name, settings, options));
  }

  /**
   * Removes the oldest records of a log, through the node that leads it.
   *
   * @param to offset of the first record to keep, or the present end
   * @param options `isExact` is ignored until all nodes know it
   * @returns offset of the first record that is left
   * @throws ApiError `OFFSET_OUT_OF_RANGE` if the log ends before this offset; `LOG_NOT_FOUND`
   */
  async trim(call: Omit<Call, 'entry'>, to: number | 'end', options: TrimOptions = {}): Promise<number> {
    const log = this.#permissions.require('admin', call.log);
    const before = to === 'end' ? (await this.#with.reader.bounds(log, this.#caller, call)).endOffset : to;
    const isExact = options.isExact && this.#with.features.has('exactTrims');
    return await this.#with.router.lead(log, this.#caller, {
      ...call,
      here: (replica) => {
        this.#caller.signal.throwIfAborted();
        return withApiErrors(replica.trim(before, { isExact }));
      },
      there: (peer) => peer.trim({ ...call, log }, before, { isExact }),
      empty: (found) => {
        const start = startOf(found);
        if (before > start) throw offsetOutOfRange(before, { start, end: start });
        return start;
      },
    });
  }

  /**
   * Asks the leader of a compacted log for a run, and returns at once. Repeat the call with `since`
   * and `logId` of its answer until `isDone`. With `onlyStatus`, any permission is enough.
   *
   * @throws ApiError `FAILED_PRECONDITION` if the log is not compacted
   */
  async compact(call: Omit<Call, 'entry'>, options: CompactOptions = {}): Promise<Compacting> {
    const { since, onlyStatus = false } = options;
    const log = onlyStatus ? this.#permissions.requireAny(call.log) : this.#permissions.require('admin', call.log);
    if (!this.#with.features.has('compaction')) throw needsUpgrade('runs of compaction');
    return await this.#with.router.lead<Compacting>(log, this.#caller, {
      ...call,
      here: async (replica, found) => {
        const logId = compactedId(found);
        if (onlyStatus) return { ...replica.compactionStatus, logId, since: 0, isDone: false };
        this.#caller.signal.throwIfAborted();
        if (replica.compactionStatus === undefined) {
          throw new ApiError('NO_LEADER', `the replicas of "${log}" still prepare for compaction: try again`);
        }
        return { ...(await withApiErrors(replica.compact(since))), logId };
      },
      there: (peer) => peer.compact({ ...call, log }, options),
      empty: (found) => ({ logId: compactedId(found), since: 0, isDone: true }),
    });
  }

  async delete(log: string, condition: Condition = {}): Promise<DeletedLog> {
    const name = this.#permissions.require('admin', log);
    const options = { ...condition, signal: this.#caller.signal };
    return await this.#withLog(name, (catalog) => catalog.delete(name, options));
  }

  /** Restores the log with this name that was deleted last. A new name needs `consume`, too. */
  async undelete(log: string, newName?: string, naming: Naming = {}): Promise<CatalogLog> {
    const { mayUse, signal } = this.#caller;
    const name = this.#permissions.require('admin', log);
    const other = requireLogName(newName ?? name);
    if (other !== name && !mayUse(other, ['admin'], true)) {
      throw this.#permissions.denied(`not admin on log "${other}"`, { action: 'admin', log: other });
    }
    const catalog = this.#catalog;
    return await withCatalog(async () => {
      const latest = await lastDeleted(name, catalog);
      if (latest === undefined) {
        const message = `no log "${name}" was deleted within the last 24 hours`;
        throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
      }
      if (other !== name) await this.#requireRenaming(latest);
      return await catalog.undelete(latest.id, other, { ...naming, signal });
    }, other);
  }

  /** Erases a deleted log now. */
  async purge(log: string, id: string): Promise<CatalogLog> {
    const name = this.#permissions.require('admin', log);
    if (!idPattern.test(id)) {
      const message = `log_id: expected the id of a deleted log, got ${JSON.stringify(id.slice(0, 64))}: list the deleted logs`;
      throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'log_id' } });
    }
    // An older node would leave the records of a small log in the shared files.
    if (!this.#with.features.has('purges')) throw needsUpgrade('purges of deleted logs');
    return await withCatalog(() => this.#catalog.purge({ id, name }, { signal: this.#caller.signal }), name);
  }

  #page<Log extends NameOwner>(all: AsyncIterable<Log>, { limit, isDeleted }: PageOptions): Promise<Page<Log>> {
    const wanted = limit === 0 ? pageLogs.default : Math.min(limit, pageLogs.max);
    return withCatalog(async () => {
      const logs: Log[] = [];
      for await (const log of all) {
        this.#caller.signal.throwIfAborted();
        if (this.#permissions.may('any', log)) logs.push(log);
        if (logs.length === wanted) return { logs, next: placeOf(log, isDeleted) };
      }
      return { logs, next: '' };
    });
  }

  /** Repeats a conditional call after a conflict, so that it undoes no concurrent change. */
  async #whileUnchanged<T>(log: MeantLog, call: (owner: NameOwner, options: ChangeOptions) => Promise<T>): Promise<T> {
    const { signal } = this.#caller;
    const { name, count } = log;
    this.#permissions.requireAll('admin', log);
    let id = traitsOf(name).fixed?.id ?? log.id;
    for (let attempt = 1; ; attempt += 1) {
      signal.throwIfAborted();
      const found = await (count === undefined ? this : this.partitioned).describe(name);
      const owner = 'log' in found ? found.log : found.partitioned;
      id ??= owner.id;
      if (owner.id !== id) throw createdAgain(name);
      // It may have more partitions than the caller has named.
      this.#permissions.requireAll('admin', owner);
      try {
        return await withCatalog(() => call(owner, { unchangedSince: found.revision, signal }), name);
      } catch (error) {
        if (!(error instanceof ApiError && error.code === 'ABORTED') || attempt === attemptsMax) throw error;
      }
    }
  }

  async #grow({ name, id }: Pick<MeantLog, 'name' | 'id'>, wanted: WantedGrowth): Promise<PartitionedLog> {
    const count = partitionNames(name, wanted.count).length;
    const plain = this.#permissions.may('admin', name) && (await this.#catalog.find(name, { isCurrent: true }));
    if (plain) {
      const whole = partitionedNameOf(plain.log);
      const flags = `${plain.log.settings.compaction ? '--compact ' : ''}--partitions ${count}`;
      const advice =
        whole === undefined ? `if its records have keys, ${copyAdvice(name, flags)}` : `change "${whole}" instead`;
      const message = `"${name}" is not a partitioned log, so it cannot get partitions: ${advice}`;
      throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'partitions' } });
    }
    const { partitioned: found } = await this.#partitionsOf(name);
    this.#permissions.requireAll('admin', { name, count: Math.max(count, found.count) });
    if (id !== undefined && id !== found.id) throw createdAgain(name);
    return await this.#catalog.partitioned.grow(found.id, wanted, { signal: this.#caller.signal });
  }

  async #partitionsOf(name: string): Promise<PartitionedEntry> {
    const entry = await this.#catalog.partitioned.resolve(name, { signal: this.#caller.signal });
    this.#permissions.requireKnown(name, entry?.partitioned);
    if (entry === undefined) throw await missingPartitioned(name, this.#caller, this.#catalog);
    return { partitioned: entry.partitioned, logs: entry.logs };
  }

  /** A deleted log that the caller may change. Default of `id`: the one that was deleted last. */
  async #deletedPartitioned(name: string, id?: string): Promise<PartitionedLog> {
    const found = await deletedPartitioned(name, id, this.#catalog);
    this.#permissions.requireKnown(name, found);
    if (found === undefined) {
      const which = id === undefined ? '' : ` with the id ${JSON.stringify(id.slice(0, 64))}`;
      const message = `no partitioned log "${name}"${which} was deleted within the last 24 hours, or it is purged`;
      throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
    }
    this.#permissions.requireAll('admin', found);
    return found;
  }

  async #requireRenaming(deleted: NameOwner): Promise<void> {
    this.#permissions.requireRenaming(namesIn(deleted));
    const logs = isPartitioned(deleted) ? await deletedPartitions(deleted, this.#catalog) : [deleted];
    this.#permissions.requireRenaming(await namesWithDeadLetters(logs, this.#catalog));
    for (const log of logs) await this.#permissions.requireSourceOf(log, this.#catalog);
  }

  get #catalog(): Catalog {
    return requireCatalog(this.#with.logs());
  }

  /** Runs an operation on an existing log. Without one, the error names similar logs. */
  async #withLog<T>(name: string, work: (catalog: Catalog) => Promise<T>): Promise<T> {
    const catalog = this.#catalog;
    return await withCatalog(async () => {
      try {
        return await work(catalog);
      } catch (error) {
        const isMissing = error instanceof CatalogError && error.code === 'not-found';
        throw isMissing ? await missingLog(name, this.#caller, catalog) : error;
      }
    });
  }
}

function createdAgain(name: string): ApiError {
  const message = `the log "${name}" has another id, because it was created again: look it up again`;
  return new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
}

/** @throws ApiError `FAILED_PRECONDITION` for a log without compaction */
function compactedId({ id, name, settings }: CatalogLog): string {
  if (settings.compaction !== undefined) return id;
  const message = `log "${name}" is not compacted: use \`commitlog log change ${name} --compact\`, or remove old records with \`commitlog log trim\``;
  throw new ApiError('FAILED_PRECONDITION', message, { metadata: { log: name } });
}
