import { ApiError, defaultLog, type logsV1, offsetOutOfRange, requireLogName, type Security } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import {
  type Catalog,
  type CatalogEntry,
  CatalogError,
  type CatalogLog,
  type ChangeOptions,
  type DeletedLog,
  type LogPurpose,
  type LogSettings,
  type NameOptions,
} from '@commitlog/catalog';
import { startOf } from '@commitlog/catalog/internal';
import type { Call, Caller } from './calls/call.js';
import { withCatalog } from './calls/catalog-errors.js';
import { lastDeleted, namesWithDeadLetters, placeOf } from './calls/deleted-logs.js';
import { anyAction, type Permissions } from './calls/permissions.js';
import type { Compacting, CompactOptions, LogInfo } from './calls/read-types.js';
import { deadLetterSourceOf, requireSource } from './calls/source-denials.js';
import { type PageOptions, PartitionedAdministration, pageLogs } from './partitioned-administration.js';
import { needsUpgrade, withApiErrors } from './routing/errors.js';
import type { LogRouter } from './routing/log-router.js';
import { missingLog } from './routing/missing-log.js';
import type { Logs } from './routing/routes.js';

export interface LogAdministrationComponents {
  /** `undefined` until every node knows more than one log. */
  readonly logs: () => Pick<Logs, 'catalog'> | undefined;
  readonly features: Features;
  readonly router: Pick<LogRouter, 'read' | 'lead'>;
  readonly security?: Security | undefined;
}

export interface ListOptions extends PageOptions {
  /** Also lists the deleted logs that forks still read. */
  readonly hasForksOnly: boolean;
}

type Naming = Pick<NameOptions, 'isForced'>;
type Condition = Pick<ChangeOptions, 'unchangedSince'>;

/** Number of forks that a description names. */
const forksMax = 100;
const idPattern = /^[\w-]{1,64}$/;

/**
 * Creates, describes, changes and deletes logs for one caller. A change needs the permission
 * `admin`, and a description any permission. The catalog checks the values. Throws ApiError.
 */
export class LogAdministration {
  readonly #with: LogAdministrationComponents;
  readonly #caller: Caller;
  readonly #permissions: Permissions;

  constructor(caller: Caller, permissions: Permissions, components: LogAdministrationComponents) {
    this.#caller = caller;
    this.#permissions = permissions;
    this.#with = components;
  }

  /** The same for partitioned logs. The other methods act on one log, and refuse their names. */
  get partitioned(): PartitionedAdministration {
    return new PartitionedAdministration(this.#caller, this.#permissions, this.#catalog);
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

  /** One page of the logs that the caller may use. `next` is empty on the last page. */
  async list({
    after,
    limit,
    ...filter
  }: ListOptions): Promise<{ readonly logs: readonly CatalogLog[]; readonly next: string }> {
    const { mayUse, signal } = this.#caller;
    const wanted = limit === 0 ? pageLogs.default : Math.min(limit, pageLogs.max);
    const logs: CatalogLog[] = [];
    // Without the logs that the caller may not know, a page of the catalog can be too short.
    for (let last = after, hasMore = true; hasMore; ) {
      signal.throwIfAborted();
      const options = { ...filter, limit: pageLogs.default, ...(last !== '' && { after: last }) };
      const page = await withCatalog(() => this.#catalog.list(options));
      for (const log of page.logs) {
        if (!mayUse(log.name, anyAction)) continue;
        logs.push(log);
        if (logs.length === wanted) return { logs, next: placeOf(log) };
      }
      hasMore = page.hasMore && page.logs.length > 0;
      if (hasMore) last = placeOf(page.logs.at(-1)!);
    }
    return { logs, next: '' };
  }

  /** A log as the current catalog has it. Pass `revision` to a change as `unchangedSince`. */
  async describe(log: string): Promise<CatalogEntry & { readonly revision: bigint | undefined }> {
    const name = this.#permissions.requireAny(log);
    return await this.#withLog(name, async (catalog) => {
      // First, so that the description has all changes up to this revision.
      const revision = name === defaultLog ? undefined : BigInt(await catalog.revision());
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
    const { mayUse } = this.#caller;
    const ids = logs.flatMap((log) => (log && log.name !== defaultLog && mayUse(log.name, ['admin']) ? log.id : []));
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
        logId: name === defaultLog ? undefined : id,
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
   * @param before offset of the first record to keep
   * @returns offset of the first record that is left
   * @throws ApiError `OFFSET_OUT_OF_RANGE` if the log ends before this offset; `LOG_NOT_FOUND`
   */
  async trim(call: Omit<Call, 'entry'>, before: number): Promise<number> {
    const log = this.#permissions.require('admin', call.log);
    return await this.#with.router.lead(log, this.#caller, {
      ...call,
      here: (replica) => {
        this.#caller.signal.throwIfAborted();
        return withApiErrors(replica.trim(before));
      },
      there: (peer) => peer.trim({ ...call, log }, before),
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
   * @throws ApiError `FAILED_PRECONDITION` if the log was created without compaction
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

  async #requireRenaming(log: CatalogLog): Promise<void> {
    const { security = 'insecure' } = this.#with;
    this.#permissions.requireRenaming(await namesWithDeadLetters([log], this.#catalog));
    const source = await deadLetterSourceOf(log, this.#catalog);
    if (source !== undefined) requireSource(security, this.#caller.principal, log.name, source);
  }

  /** @throws ApiError `FAILED_PRECONDITION` */
  get #catalog(): Catalog {
    const logs = this.#with.logs();
    if (logs !== undefined) return logs.catalog;
    throw new ApiError(
      'FAILED_PRECONDITION',
      `this cluster has only the log "${defaultLog}" until all nodes run a release that knows others: \`commitlog cluster status\` names the older ones`,
    );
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

/** @throws ApiError `FAILED_PRECONDITION` for a log without compaction */
function compactedId({ id, name, settings }: CatalogLog): string {
  if (settings.compaction !== undefined) return id;
  const message = `log "${name}" was created without compaction, which cannot be added: use \`commitlog log create NAME --compact\`, or remove old records with \`commitlog log trim\``;
  throw new ApiError('FAILED_PRECONDITION', message, { metadata: { log: name } });
}
