import { Buffer } from 'node:buffer';
import { ApiError, requireLogName, scheduleTargetOf } from '@commitlog/api';
import type { Catalog, CatalogLog, WantedRestore } from '@commitlog/catalog';
import { ReplicatedLog } from '@commitlog/replicated-log';
import { TaskLimit } from '@commitlog/runtime';
import type { Naming, RestoredBatches } from './calls/administration-types.js';
import type { Caller } from './calls/call.js';
import { withCatalog } from './calls/catalog-errors.js';
import { deletedPartitioned } from './calls/deleted-logs.js';
import type { LogName, Permissions } from './calls/permissions.js';
import { withApiErrors } from './routing/errors.js';
import type { LogRouter } from './routing/log-router.js';
import type { Logs } from './routing/routes.js';
import { findTarget } from './routing/schedule-targets.js';

export interface LogRestoresComponents {
  readonly logs: Pick<Logs, 'catalog'>;
  readonly router: Pick<LogRouter, 'locate' | 'appenderAt' | 'passOn'>;
}

type RestoreCatalog = NonNullable<Catalog['restores']>;
type FinishOptions = Parameters<RestoreCatalog['finish']>[1];

/** Number of partitions that are asked at the same time whether they are complete. */
const askingMax = 32;

/**
 * Restores logs from a backup for one caller, who needs `admin` and `produce`. Each call can be
 * repeated. Throws ApiError. See docs/internals/log-restore.md.
 */
export class LogRestores {
  readonly #caller: Caller;
  readonly #permissions: Permissions;
  readonly #with: LogRestoresComponents;

  constructor(caller: Caller, permissions: Permissions, components: LogRestoresComponents) {
    this.#caller = caller;
    this.#permissions = permissions;
    this.#with = components;
  }

  /** Creates the hidden logs, or finds those of an earlier call. */
  begin(wanted: WantedRestore): ReturnType<RestoreCatalog['begin']> {
    return withCatalog(() => {
      this.#require({ name: wanted.name, count: wanted.partitioned?.count });
      return this.#catalog.restores.begin(wanted, { signal: this.#caller.signal });
    }, wanted.name);
  }

  /** @returns the offset after the last restored record; `undefined` if the log is complete */
  async add(records: RestoredBatches): Promise<number | undefined> {
    const { log: name, logId } = records;
    const { router } = this.#with;
    const caller = this.#caller;
    const entry = await withCatalog(async () => {
      const known = await this.#catalog.findById(requireId(logId));
      if (known !== undefined) return known;
      // This makes this node's copy current.
      await this.#catalog.revision();
      return await this.#catalog.findById(logId);
    });
    this.#require(entry?.log.name === name ? await withCatalog(() => this.#ownerOf(entry.log)) : { name });
    if (entry?.log.name !== name || (entry.log.deletedMs !== undefined && entry.log.restore === undefined)) {
      const message = `the restored log "${name}" was deleted or purged: begin the restore again`;
      throw new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
    }
    const { restore, founders } = entry.log;
    // Another caller has finished the restore, or the log was never used.
    if (restore === undefined || founders === undefined) return undefined;
    const { replica, node } = router.appenderAt(await router.locate(name, caller, { entry }), caller);
    if (replica === undefined) return await router.passOn(node, caller, (peer) => peer.restoreRecords(records));
    if (!(replica instanceof ReplicatedLog)) throw new TypeError(`expected a Raft group of its own for "${name}"`);
    const nextOffset = await withApiErrors(replica.restore({ ...records, ...restore, signal: caller.signal }));
    return nextOffset < restore.endOffset ? nextOffset : undefined;
  }

  /** Gives the log its name, once the leaders of all its parts say that they are complete. */
  finish(
    { name, id }: Pick<CatalogLog, 'name' | 'id'>,
    options: Naming & Pick<FinishOptions, 'beforeNaming'>,
  ): Promise<void> {
    const asking = new TaskLimit(askingMax);
    const requireComplete = async (logs: readonly CatalogLog[]): Promise<void> => {
      await Promise.all(logs.map((log) => asking.run(() => this.#requireComplete(log))));
    };
    return withCatalog(async () => {
      const { partitioned } = this.#catalog;
      const all =
        (await deletedPartitioned(requireLogName(name), requireId(id), this.#catalog)) ??
        (await partitioned.resolve(name))?.partitioned;
      this.#require({ name, count: all?.count });
      await this.#catalog.restores.finish({ name, id }, { ...options, requireComplete, signal: this.#caller.signal });
    }, name);
  }

  async #requireComplete({ name, id, restore }: CatalogLog): Promise<void> {
    const nextOffset = await this.add({ log: name, logId: id, fromOffset: 0, batches: Buffer.alloc(0) });
    if (nextOffset === undefined) return;
    const message = `"${name}" lacks the offsets ${nextOffset} to ${restore!.endOffset - 1}: continue its restore`;
    throw new ApiError('FAILED_PRECONDITION', message, { metadata: { log: name } });
  }

  /** The permissions for a log include its dead letters and its schedule, as for a deletion. */
  async #ownerOf({ name, deadLettersOf, scheduleOf }: CatalogLog): Promise<LogName> {
    if (deadLettersOf !== undefined) return (await this.#catalog.findById(deadLettersOf))?.log ?? { name };
    if (scheduleOf === undefined) return { name };
    const target = scheduleTargetOf(name)!;
    const all = await deletedPartitioned(target, scheduleOf, this.#catalog);
    return all ?? (await findTarget(target, this.#catalog)) ?? { name: target };
  }

  #require(log: LogName): void {
    requireLogName(log.name);
    for (const action of ['admin', 'produce'] as const) this.#permissions.requireAll(action, log);
  }

  get #catalog(): Catalog {
    return this.#with.logs.catalog;
  }
}

function requireId(id: string): string {
  if (/^[\w-]{1,64}$/.test(id)) return id;
  const message = `expected an id from BeginRestore, got ${JSON.stringify(id.slice(0, 64))}`;
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'log_id' } });
}
