import { ApiError, type logsV1, offsetOutOfRange, requireLogName, scheduleTargetOf, trimBlocked } from '@commitlog/api';
import {
  type Catalog,
  type CatalogEntry,
  CatalogError,
  type CatalogLog,
  type ChangeOptions,
  type DeletedLog,
  type LogPurpose,
  type LogSettings,
  startOf,
} from '@commitlog/catalog';
import type { ArchiveStatus, ServedLog, TrimOptions } from '@commitlog/replicated-log';
import { type Clock, hasErrorCode } from '@commitlog/runtime';
import { type AdministrationContext, pageLogs, pageOf, requireRenaming } from './administration-steps.js';
import type {
  Condition,
  Deletion,
  Existence,
  ListOptions,
  MeantLog,
  Naming,
  Page,
  PartitionedAdministration,
} from './calls/administration-types.js';
import type { Call, Caller } from './calls/call.js';
import { withCatalog } from './calls/catalog-errors.js';
import { lastDeleted, listedLogs } from './calls/deleted-logs.js';
import { traitsOf } from './calls/log-traits.js';
import type { Permissions } from './calls/permissions.js';
import type { Compacting, CompactOptions, LogInfo } from './calls/read-types.js';
import { partitionedAdministration } from './partitioned-administration.js';
import type { LogReader } from './reads/log-reader.js';
import { blockingOf } from './reads/stable-end.js';
import { JsonChecks } from './requests/json-checks.js';
import { withApiErrors } from './routing/errors.js';
import type { LogRouter } from './routing/log-router.js';
import { createdAgain, missingLog } from './routing/missing-log.js';
import { isPartitioned, type NameOwner } from './routing/name-resolver.js';
import type { Logs } from './routing/routes.js';

export interface LogAdministrationComponents {
  readonly logs: Pick<Logs, 'catalog'>;
  readonly router: Pick<LogRouter, 'read' | 'lead'>;
  readonly reader: Pick<LogReader, 'bounds' | 'read'>;
  readonly clock: Clock;
}

/** Attempts at a change that other changes of the log disturb. */
const attemptsMax = 100;
/** Number of forks that a description names. */
const forksMax = 100;
/** How long `info` waits for the leader of a log with an archive, which may itself wait 1 s. */
const leaderMsMax = 2000;
const idPattern = /^[\w-]{1,64}$/;

/**
 * Creates, describes, changes and deletes logs for one caller. A change needs the permission
 * `admin`, and a description any permission. The catalog checks the values. Throws ApiError.
 *
 * `update` and `remove` take a log of any kind. The other methods refuse the name of a partitioned
 * log.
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
    return partitionedAdministration(this.#context);
  }

  /** Creates a log, or returns the one that has this name and these settings. */
  async create(
    log: string,
    settings: Partial<LogSettings> = {},
    purpose: LogPurpose = {},
    naming: Naming = {},
  ): Promise<CatalogLog & Existence> {
    const name = this.#permissions.require('admin', log);
    let isNew = false;
    const onCreate = (): void => {
      isNew = true;
    };
    const options = { ...naming, mayReplacePartition: true, signal: this.#caller.signal, onCreate };
    const created = await withCatalog(() => this.#catalog.create(name, settings, purpose, options), name);
    return isNew ? created : { ...created, existed: true };
  }

  /** One page of the logs that the caller may use. */
  async list(options: ListOptions): Promise<Page<CatalogLog>> {
    // Each page of the catalog waits for its leader. Permissions may hide most logs of a page.
    const limit = Math.min(Math.max(options.limit, pageLogs.default), pageLogs.max);
    return await pageOf(this.#context, listedLogs({ ...options, limit }, this.#catalog), options);
  }

  /** Whether `list` omits any log, because the caller has no permission for it. */
  hasHidden(): Promise<boolean> {
    return withCatalog(async () => {
      // A deleted log still has the first records of its forks.
      for await (const log of listedLogs({ limit: pageLogs.default, hasForksOnly: true }, this.#catalog)) {
        this.#caller.signal.throwIfAborted();
        if (!this.#permissions.may('any', log)) return true;
      }
      return false;
    });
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
      // `commitlog log trim` trims the log whose id it finds here.
      freesSpace: true,
      here: async (replica, { id, settings }) => ({
        ...replica.describe(),
        ...(settings.compaction && { isCompacted: true }),
        ...(settings.archive && { archive: await this.#archiveOf(name, replica) }),
        logId: traitsOf(name).fixed ? undefined : id,
        firstAppendTimeMs: await withApiErrors(replica.firstAppendTimeMs()),
        lastAppendTimeMs: (await withApiErrors(replica.lastAppendTimeMs())) ?? replica.describe().lastAppendTimeMs,
        startOffset: replica.firstOffset,
        endOffset: replica.endOffset,
        blockedBy: blockingOf(replica),
      }),
      there: (peer) => peer.info(name),
      empty: (log) => ({
        ...{ logId: log.id, startOffset: startOf(log), endOffset: startOf(log) },
        ...{ firstIndex: 0, commitIndex: 0, lastIndex: 0, bytes: 0, segments: 0, producers: 0 },
        ...(log.settings.archive && { archive: emptyArchive(startOf(log)) }),
      }),
    });
  }

  async change(log: string, settings: Partial<LogSettings>, condition: Condition = {}): Promise<CatalogLog> {
    const name = this.#permissions.require('admin', log);
    const options = { ...condition, signal: this.#caller.signal };
    const { contentType, unchangedSince, signal } = options;
    let id: string | undefined;
    const logs = async (): Promise<readonly CatalogLog[]> => {
      const { log: found } = await this.describe(name);
      id ??= found.id;
      if (found.id !== id) throw createdAgain(name);
      return [found];
    };
    const change = {
      contentType,
      logs,
      applyType: () =>
        this.#withLog(name, (catalog) => catalog.change(name, {}, { contentType, unchangedSince, signal })),
      undo: (former: string) =>
        logs().then(() => this.#withLog(name, (catalog) => catalog.change(name, {}, { contentType: former }))),
      apply: () => this.#withLog(name, (catalog) => catalog.change(name, settings, options)),
    };
    return await this.#context.jsonChecks.change(change, this.#caller);
  }

  /**
   * Removes the oldest records of a log, through the node that leads it.
   *
   * @param to offset of the first record to keep, or the present end
   * @param options `isExact` is ignored until all nodes know it
   * @returns offset of the first record that is left
   * @throws ApiError `OFFSET_OUT_OF_RANGE` if the log ends before this offset, or an open
   *   transaction begins before it; `LOG_NOT_FOUND`
   */
  async trim(call: Omit<Call, 'entry'>, to: number | 'end', options: TrimOptions = {}): Promise<number> {
    const log = this.#permissions.require('admin', call.log);
    if (scheduleTargetOf(log) !== undefined) {
      const message = `"${log}" trims itself: to remove an entry, cancel it`;
      throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'log' } });
    }
    const before = to === 'end' ? (await this.#with.reader.bounds(log, this.#caller, call)).endOffset : to;
    const { isExact } = options;
    return await this.#with.router.lead(log, this.#caller, {
      ...call,
      here: (replica) => {
        this.#caller.signal.throwIfAborted();
        return trimReplica(replica, before, { isExact });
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
    return await this.#with.router.lead<Compacting>(log, this.#caller, {
      ...call,
      here: async (replica, found) => {
        const logId = compactedId(found);
        if (onlyStatus) return { ...replica.compactionStatus, logId, since: 0, isDone: false };
        this.#caller.signal.throwIfAborted();
        if (replica.compactionStatus === undefined) {
          throw new ApiError('NO_LEADER', `the replicas of "${log}" still prepare for compaction: try again`);
        }
        const { isBlocked, ...run } = await withApiErrors(replica.compact(since));
        return { ...run, logId, blockedBy: isBlocked ? blockingOf(replica) : undefined };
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
      if (other !== name) await requireRenaming(this.#context, latest);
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
    return await withCatalog(() => this.#catalog.purge({ id, name }, { signal: this.#caller.signal }), name);
  }

  /** Only the leader knows the backlog, and why an upload has failed. */
  async #archiveOf(name: string, replica: ServedLog): Promise<ArchiveStatus> {
    const { router, clock } = this.#with;
    const own = (): ArchiveStatus => replica.archiveStatus ?? emptyArchive(replica.firstOffset);
    if (replica.member.isLeader) return own();
    const caller = { ...this.#caller, deadlineMs: Math.min(this.#caller.deadlineMs, clock.wallMs() + leaderMsMax) };
    try {
      return await router.lead<ArchiveStatus>(name, caller, {
        here: async () => own(),
        there: async (peer) => (await peer.info(name)).archive ?? own(),
        empty: own,
      });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return { ...own(), problem: "the log's leader does not answer, so the backlog is unknown" };
    }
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

  get #context(): AdministrationContext {
    const jsonChecks = new JsonChecks(this.#with);
    return { caller: this.#caller, permissions: this.#permissions, catalog: this.#catalog, jsonChecks };
  }

  get #catalog(): Catalog {
    return this.#with.logs.catalog;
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

async function trimReplica(replica: ServedLog, before: number, options: TrimOptions): Promise<number> {
  try {
    return await withApiErrors(replica.trim(before, options));
  } catch (error) {
    const isInLog = hasErrorCode(error, 'OFFSET_OUT_OF_RANGE') && before <= replica.endOffset;
    const blocking = isInLog ? blockingOf(replica) : undefined;
    throw blocking === undefined ? error : trimBlocked(before, replica.firstOffset, blocking);
  }
}

function emptyArchive(endOffset: number): ArchiveStatus {
  return { bytes: 0, endOffset, backlogBytes: 0 };
}

/** @throws ApiError `FAILED_PRECONDITION` for a log without compaction */
function compactedId({ id, name, settings }: CatalogLog): string {
  if (settings.compaction !== undefined) return id;
  const message = `log "${name}" is not compacted: use \`commitlog log change ${name} --compact\`, or remove old records with \`commitlog log trim ${name} --before OFFSET\``;
  throw new ApiError('FAILED_PRECONDITION', message, { metadata: { log: name } });
}
