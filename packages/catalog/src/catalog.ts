import { defaultLog, scheduleTargetOf } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import type { LimitUse, SystemStore } from '@commitlog/cluster';
import { pagesOf, revisionOf } from '@commitlog/cluster';
import { type Change, KvError } from '@commitlog/kv';
import { defaultContentType, Pace } from '@commitlog/runtime';
import { Activation, type ActivationComponents } from './logs/activation.js';
import { Creation } from './logs/creation.js';
import { DeadLetterLogs } from './logs/dead-letter-logs.js';
import { deletion, isLive, rewriting } from './logs/deletion.js';
import { LogCount, type LogCountComponents } from './logs/log-count.js';
import { LogNames, type LogNamesComponents } from './logs/log-names.js';
import {
  becomesCompacted,
  changedSettings,
  copyAdvice,
  existing,
  hasSettings,
  requireCompactable,
  requireName,
  requireSettings,
  requireTtl,
  type SettingsComponents,
  startsArchiving,
} from './logs/log-settings.js';
import { Lookup, type LookupComponents } from './logs/lookup.js';
import { urgentPurge } from './logs/purges.js';
import { ScheduleLogs } from './logs/schedule-logs.js';
import { hasStream, requireStreamChange, withStreamChange } from './logs/stream-change.js';
import { undeletion } from './logs/undeletion.js';
import { PartitionedLogs } from './partitioned/partitioned-logs.js';
import { CatalogError, conflict, notFound } from './records/catalog-error.js';
import {
  decodeLog,
  entryOf,
  findStored,
  isChanged,
  isHidden,
  isPlaced,
  keys,
  logsPerTurn,
  ownCopy,
  prefixes,
  putLog,
  readEntry,
  readSchedule,
  type StoredEntry,
  servedEntry,
  textOf,
} from './records/catalog-records.js';
import type {
  Cancellation,
  Catalog,
  CatalogEntry,
  CatalogLog,
  ChangeOptions,
  CreateOptions,
  DeletedLog,
  FindOptions,
  LogPurpose,
  LogSettings,
  LogStream,
  NameOptions,
  OpenedLog,
  OpenOptions,
  RestoreCatalog,
} from './records/catalog-types.js';
import { joined, type Plan, transact, transactionOf } from './records/transact.js';
import { Restores } from './restore/restores.js';

export interface SystemCatalogComponents
  extends ActivationComponents,
    LogCountComponents,
    LogNamesComponents,
    LookupComponents,
    SettingsComponents {
  /** Limits the number of logs. Default: the usual limits. */
  readonly count?: LogCount;
  /** What all nodes understand. Default: all features. */
  readonly features?: Features;
  /** Whether the store accepts only essential writes, because disks are full. Default: false. */
  readonly isFull?: () => boolean;
}

type ListOptions = Parameters<Catalog['list']>[0];

const pageDefault = 100;
const pageMax = 1000;

/**
 * The catalog in the store of the system group. Each change is one transaction, which expects the
 * revisions that it has read. So of two changes that exclude each other, such as the activation and
 * the deletion of a log, one takes effect, and the other sees it.
 */
export class SystemCatalog implements Catalog {
  readonly partitioned: PartitionedLogs;
  readonly restores: RestoreCatalog;
  readonly #with: SystemCatalogComponents;
  readonly #store: SystemStore;
  readonly #count: LogCount;
  readonly #activation: Activation;
  /** By the logs' ids. */
  readonly #activating = new Map<string, Promise<CatalogEntry>>();
  readonly #names: LogNames;
  readonly #lookup: Lookup;
  readonly #creation: Creation;
  readonly #deadLetterLogs: DeadLetterLogs;
  readonly #scheduleLogs: ScheduleLogs;

  constructor(components: SystemCatalogComponents) {
    this.#with = components;
    this.#store = components.store;
    this.#count = components.count ?? new LogCount({}, components);
    this.#activation = new Activation(components);
    this.#names = new LogNames(components);
    this.#lookup = new Lookup(components);
    const shared = { ...components, count: this.#count, names: this.#names };
    const creation = new Creation({ ...shared, activation: this.#activation });
    this.#creation = creation;
    this.#deadLetterLogs = new DeadLetterLogs({ ...shared, creation });
    this.#scheduleLogs = new ScheduleLogs({ ...shared, creation });
    this.partitioned = new PartitionedLogs({
      ...shared,
      creation,
      deadLetterLogs: this.#deadLetterLogs,
      scheduleLogs: this.#scheduleLogs,
    });
    this.restores = new Restores({ ...shared, catalog: this });
  }

  limitUses(): LimitUse[] {
    return this.#count.limitUses();
  }

  find(name: string, options?: FindOptions): Promise<CatalogEntry | undefined> {
    return this.#lookup.find(name, options);
  }

  cached(name: string): CatalogEntry | undefined {
    return this.#lookup.cached(name);
  }

  findById(id: string): Promise<CatalogEntry | undefined> {
    return this.#lookup.findById(id);
  }

  findForks(sourceIds: readonly string[], limit: number): Promise<readonly CatalogLog[]> {
    return this.#lookup.findForks(sourceIds, limit);
  }

  recent(name: string): CatalogLog | undefined {
    return this.#lookup.recent(name);
  }

  isNamed(log: CatalogLog): Promise<boolean> {
    return this.#lookup.isNamed(log);
  }

  /** @param afterKey the last key of a page whose logs were all left out */
  async list(options: ListOptions = {}, afterKey?: string): ReturnType<Catalog['list']> {
    const { prefix = '', after, limit = pageDefault, isDeleted = false, hasForksOnly = false } = options;
    if (!(Number.isSafeInteger(limit) && limit >= 1 && limit <= pageMax)) {
      throw new CatalogError('invalid', `limit: expected 1 to ${pageMax}, got ${limit}`, { field: 'limit' });
    }
    const kind = isDeleted ? prefixes.deleted : prefixes.names;
    // Continue after all deleted logs with a name if no id follows it. Otherwise, a caller that
    // passes only the name would get the same page again.
    const last = isDeleted && after !== undefined && !after.includes(' ') ? `${after} ~` : after;
    const { entries, hasMore } = await this.#store.range({
      ...{ prefix: `${kind}${prefix}`, limit },
      ...(last !== undefined && { after: `${kind}${last}` }),
      ...(afterKey !== undefined && { after: afterKey }),
    });
    const logs: CatalogLog[] = [];
    const pace = new Pace({ clock: this.#with.clock }, logsPerTurn);
    for (const { key, value } of entries) {
      if (!pace.tryNext()) await pace.next();
      const id = isDeleted ? key.slice(key.lastIndexOf(' ') + 1) : textOf(value);
      const found = await this.#store.get(keys.log(id), ownCopy);
      const log = found && decodeLog(found);
      // It may have been deleted, undeleted or purged since its name was read.
      if (log === undefined || log.state === 'purged' || (!isDeleted && this.#isHidden(log) && !hasForksOnly)) continue;
      if (log.scheduleOf !== undefined && !hasForksOnly) continue;
      if ((log.state === 'deleted') === isDeleted) logs.push(log);
    }
    // Callers continue after the last log of a page, so it must have one.
    if (logs.length === 0 && hasMore) return await this.list(options, entries.at(-1)!.key);
    const { defaultEntry } = this.#with;
    if (isDeleted || !defaultEntry || !defaultLog.startsWith(prefix) || (after !== undefined && after >= defaultLog)) {
      return { logs, hasMore };
    }
    const place = logs.findIndex(({ name }) => name > defaultLog);
    if (place === -1 && hasMore) return { logs, hasMore };
    logs.splice(place === -1 ? logs.length : place, 0, defaultEntry().log);
    return logs.length > limit ? { logs: logs.slice(0, limit), hasMore: true } : { logs, hasMore };
  }

  async create(
    name: string,
    settings: Partial<LogSettings>,
    purpose: LogPurpose = {},
    options: CreateOptions = {},
  ): Promise<CatalogLog> {
    requireTtl(purpose.ttlSeconds);
    const { deadLettersOf, ...stream } = purpose;
    const wanted = {
      name,
      settings,
      ...(Object.keys(stream).length > 0 && { stream: { contentType: defaultContentType, ...stream } }),
      ...(deadLettersOf !== undefined && { deadLettersOf }),
    };
    const { entry, isNew } = await this.#creation.open(wanted, options);
    if (isNew) options.onCreate?.();
    return isNew ? entry.log : existing(entry.log, settings, purpose);
  }

  openStream(name: string, stream: LogStream, options: OpenOptions = {}): Promise<OpenedLog> {
    return this.#creation.open({ name, settings: {}, stream }, { ...options, isLikelyNew: true });
  }

  openDeadLetters(sourceId: string): Promise<CatalogLog> {
    return this.#deadLetterLogs.open(sourceId);
  }

  findDeadLetters(sourceId: string): Promise<readonly CatalogLog[]> {
    return this.#deadLetterLogs.find(sourceId);
  }

  openSchedule(targetId: string): Promise<CatalogLog> {
    return this.#scheduleLogs.open(targetId);
  }

  async showStream(id: string): Promise<void> {
    await transact(this.#store, async () => {
      const stored = await this.#read(id);
      if (stored?.log.stream?.hasContent !== true) return { result: undefined };
      const { hasContent: _, ...stream } = stored.log.stream;
      const condition = { key: keys.log(id), modRevision: stored.revision };
      return { result: undefined, transaction: { if: [condition], do: [putLog({ ...stored.log, stream })] } };
    });
  }

  revision(): Promise<number> {
    return revisionOf(this.#store);
  }

  async change(name: string, settings: Partial<LogSettings>, options: ChangeOptions = {}): Promise<CatalogLog> {
    refuseSchedule(name);
    requireSettings(settings);
    requireStreamChange(options, this.#with.features);
    if (settings.compaction !== undefined) refuseDefault(name, `it cannot become compacted, so ${copyAdvice(name)}`);
    if (settings.archive !== undefined) refuseDefault(name, 'it cannot have an archive, so use another log');
    refuseDefault(name, 'change it with the settings of the nodes');
    return await this.#transact(options, async () => {
      const stored = await this.#require(name);
      const { log } = stored;
      if (isChanged(stored, options)) {
        // Many workers may ask for the same settings at once.
        if (hasSettings(log.settings, settings) && hasStream(log, options)) return { result: log };
        throw conflict(name, options);
      }
      // Write even if the settings are equal, so that late copies of this request find a conflict.
      const changed = withStreamChange({ ...log, settings: changedSettings(log, settings, options) }, options, {
        hasSchedule: (await readSchedule(this.#store, log)) !== undefined,
        nowMs: this.#with.clock.wallMs(),
      });
      if (becomesCompacted(log, settings)) await requireCompactable(changed, this.#store);
      if (startsArchiving(settings, log.settings)) await this.#with.requireBucket?.();
      const ofLetters = await this.#deadLetterLogs.change(log, changed);
      const ofSchedule = await this.#scheduleLogs.change(log, changed.settings.replicas);
      return {
        result: changed,
        transaction: transactionOf(joined([rewriting(stored, changed), ofLetters, ofSchedule])),
      };
    });
  }

  async delete(name: string, options: ChangeOptions = {}): Promise<DeletedLog> {
    refuseSchedule(name);
    refuseDefault(name, 'it cannot be deleted. Trim it to remove its records');
    const { log, seals } = await this.#transact(options, async () => {
      const stored = await this.#require(name);
      if (isChanged(stored, options)) throw conflict(name, options);
      const { conditions, operations, ...result } = await deletion(stored, this.#with);
      return { result, transaction: { if: conditions, do: operations } };
    });
    const completed = await Promise.all(seals.map(async (seal) => await this.#with.completeSeal?.(seal)));
    return completed.every(Boolean) ? log : { ...log, isSealPending: true };
  }

  async undelete(id: string, as?: string, options: NameOptions = {}): Promise<CatalogLog> {
    if (as !== undefined) requireName(as);
    return await this.#transact(options, async () => {
      const found = await this.#read(id);
      if (found === undefined || found.log.isCarrier || found.log.state === 'purged') {
        throw notFound(`with the id "${id}"`);
      }
      refuseSchedule(found.log.name);
      const parts = {
        count: this.#count,
        names: this.#names,
        deadLetterLogs: this.#deadLetterLogs,
        scheduleLogs: this.#scheduleLogs,
      };
      return await undeletion(found, as ?? found.log.name, options, { ...this.#with, ...parts });
    });
  }

  async purge({ id, name }: Pick<CatalogLog, 'id' | 'name'>, options: Cancellation = {}): Promise<CatalogLog> {
    return await this.#transact(options, async () => {
      const found = await this.#read(id);
      if (found === undefined || found.log.state === 'purged') {
        throw new CatalogError('not-found', `there is no deleted log with the id "${id}": it may be purged already`);
      }
      if (isLive(found.log) || found.log.name !== name) {
        throw new CatalogError(
          'exists',
          `the log with the id "${id}" is not a deleted log "${name}": it was not purged`,
        );
      }
      refuseSchedule(name);
      const parts = [await urgentPurge(found, this.#with), await this.#scheduleLogs.purge(found.log)];
      return { result: found.log, transaction: transactionOf(joined(parts)) };
    });
  }

  async activate(id: string, first?: string): Promise<CatalogEntry> {
    const ofDefault = this.#with.defaultEntry?.();
    if (id === ofDefault?.log.id) return ofDefault;
    // Clients that have waited long ask again. Their transactions would only conflict.
    const running = this.#activating.get(id) ?? this.#activate(id, first).finally(() => this.#activating.delete(id));
    this.#activating.set(id, running);
    return await running;
  }

  async #activate(id: string, first: string | undefined): Promise<CatalogEntry> {
    // The caller has just found the log. The transaction checks that, so this node's copy is enough
    // at first.
    let isCurrent = false;
    return await transact(this.#store, async () => {
      const known = await readEntry(this.#store, id, { isCurrent });
      const found = isCurrent || known?.log.state === 'created' ? known : await this.#read(id);
      isCurrent = true;
      if (found === undefined || found.log.state === 'deleted' || found.log.state === 'purged') {
        throw notFound(`with the id "${id}", or it was deleted`);
      }
      if (isPlaced(found.log)) return { result: await servedEntry(this.#store, entryOf(found)) };
      const { entry, operations } = await this.#activation.plan(found.log, first);
      return {
        result: entry,
        transaction: { if: [{ key: keys.log(id), modRevision: found.revision }], do: operations },
      };
    });
  }

  async *watch({ signal }: { readonly signal?: AbortSignal } = {}): AsyncGenerator<CatalogEntry, void, undefined> {
    const options = { ...ownCopy, ...(signal && { signal }) };
    for (;;) {
      let from: number | undefined;
      for await (const page of pagesOf({ prefix: prefixes.logs, ...options }, this.#with)) {
        from ??= page.revision + 1;
        yield* this.#entries(page.entries.map(({ key }) => key.slice(prefixes.logs.length)));
      }
      try {
        for await (const { events } of this.#store.watch({ from: from!, ...(signal && { signal }) })) {
          yield* this.#changed(events);
        }
      } catch (error) {
        // This reader was too slow: start again with all logs.
        if (!(error instanceof KvError && error.code === 'compacted')) throw error;
      }
    }
  }

  async *#changed(events: Change['events']): AsyncGenerator<CatalogEntry, void, undefined> {
    const ids = new Set<string>();
    for (const { key, current } of events) {
      // Most events create a log without replicas, and need no further read.
      const isNew = current !== undefined && current.createRevision === current.modRevision;
      const log = isNew && key.startsWith(prefixes.logs) ? decodeLog(current) : undefined;
      const id = logOf(key);
      if (log !== undefined && log.founders === undefined) yield { log, replicas: [] };
      else if (id !== undefined) ids.add(id);
    }
    yield* this.#entries(ids);
  }

  async *entries(): AsyncGenerator<CatalogEntry, void, undefined> {
    // Most deleted logs have neither a name nor replicas, so their number does not matter here.
    const ids = new Set<string>();
    for (const prefix of [prefixes.names, prefixes.replicas]) {
      for await (const { entries } of pagesOf({ prefix, ...ownCopy }, this.#with)) {
        for (const { key, value } of entries) ids.add(logOf(key) ?? textOf(value));
      }
    }
    for await (const entry of this.#entries(ids)) yield await servedEntry(this.#store, entry);
  }

  async *#entries(ids: Iterable<string>): AsyncGenerator<CatalogEntry, void, undefined> {
    const pace = new Pace({ clock: this.#with.clock }, logsPerTurn);
    for (const id of ids) {
      await pace.next();
      const entry = await readEntry(this.#store, id, { isCurrent: false });
      if (entry !== undefined) yield entryOf(entry);
    }
  }

  #read(id: string): Promise<StoredEntry | undefined> {
    return readEntry(this.#store, id, { isCurrent: true });
  }

  #transact<Result>(options: Cancellation, plan: () => Promise<Plan<Result>>): Promise<Result> {
    return transact(this.#store, plan, options);
  }

  #isHidden(log: CatalogLog): boolean {
    return isHidden(log, this.#with.clock.wallMs());
  }

  async #require(name: string): Promise<StoredEntry> {
    const found = await findStored(this.#store, name, { isCurrent: true });
    if (found === undefined || this.#isHidden(found.log)) throw notFound(`"${name.slice(0, 512)}"`);
    return found;
  }
}

/** The id of the log that a key belongs to. */
function logOf(key: string): string | undefined {
  const [kind, id] = key.split('/', 2);
  return kind === 'logs' || kind === 'replicas' ? id : undefined;
}

function refuseDefault(name: string, advice: string): void {
  if (name === defaultLog) throw new CatalogError('default-log', `"${name}" belongs to the cluster: ${advice}`);
}

function refuseSchedule(name: string): void {
  const target = scheduleTargetOf(name);
  if (target === undefined) return;
  const message = `"${name}" has the schedule of "${target}", and changes only together with that log`;
  throw new CatalogError('invalid', message, { field: 'log' });
}
