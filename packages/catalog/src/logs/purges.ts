import type { SystemStore } from '@commitlog/cluster';
import type { Operation, Transaction } from '@commitlog/kv';
import type { Logger } from '@commitlog/runtime';
import {
  encodeLog,
  entryChange,
  isForksOnly,
  keys,
  prefixes,
  putReplica,
  readDeadLetterLogs,
  readEntry,
  type StoredEntry,
} from '../records/catalog-records.js';
import type { CatalogEntry, CatalogLog } from '../records/catalog-types.js';
import { readPartitioned, recordChange } from '../records/partitioned-records.js';
import { joined, type Part, transact, transactionOf } from '../records/transact.js';
import { type DeletionComponents, deleted, isDeleted, release } from './deletion.js';

export interface PurgesInit {
  /** Time for which the records of a deleted log are kept, in ms. */
  readonly keepDeletedMs: number;
}

export interface PurgesComponents {
  readonly store: SystemStore;
  readonly logger: Logger;
}

/** Maximum number of logs that one check changes, and of those that it changes at the same time. */
const changedMax = 500;
const parallelMax = 50;
/** A check looks only at the logs that are due within this time. */
const soonMs = 600_000;

/**
 * Purges logs that were deleted long ago, and removes them from the catalog once the nodes have
 * deleted their data. It works on the leader of the system group.
 */
export class Purges {
  readonly #init: PurgesInit;
  readonly #with: PurgesComponents;
  /** When each log needs its next step, in ms since 1970. */
  readonly #due: Map<string, number> = new Map();
  /** The part of them that is due up to `#horizonMs`. */
  readonly #soon: Map<string, number> = new Map();
  #horizonMs = 0;

  constructor(init: PurgesInit, components: PurgesComponents) {
    this.#init = init;
    this.#with = components;
  }

  /** Whether a log waits for a step. */
  has(id: string): boolean {
    return this.#due.has(id);
  }

  /** Call this for each log, and when it has changed. */
  note(entry: CatalogEntry): void {
    const { id } = entry.log;
    const dueMs = this.#dueMsOf(entry);
    this.#forget(id);
    if (dueMs === undefined) return;
    this.#due.set(id, dueMs);
    if (dueMs <= this.#horizonMs) this.#soon.set(id, dueMs);
  }

  clear(): void {
    this.#due.clear();
    this.#soon.clear();
  }

  /** An error is logged, and the next check continues. */
  async check(nowMs: number): Promise<void> {
    if (nowMs > this.#horizonMs) {
      this.#horizonMs = nowMs + soonMs;
      for (const [id, dueMs] of this.#due) if (dueMs <= this.#horizonMs) this.#soon.set(id, dueMs);
    }
    const over: string[] = [];
    for (const [id, dueMs] of this.#soon) {
      if (dueMs <= nowMs) over.push(id);
      if (over.length === changedMax) break;
    }
    try {
      while (over.length > 0) await Promise.all(over.splice(0, parallelMax).map((id) => this.#step(id, nowMs)));
    } catch (error) {
      this.#with.logger.warn({ error }, 'could not purge deleted logs: trying again');
    }
  }

  #dueMsOf(entry: CatalogEntry | StoredEntry): number | undefined {
    const { state, deletedMs, restore } = entry.log;
    if (state === 'purged') return isStoredNowhere(entry) ? 0 : undefined;
    // A restore may take days.
    if (restore !== undefined) return undefined;
    return state === 'deleted' && deletedMs !== undefined ? deletedMs + this.#init.keepDeletedMs : undefined;
  }

  async #step(id: string, nowMs: number): Promise<void> {
    const { store, logger } = this.#with;
    const message = await transact<string | undefined>(store, async () => {
      const stored = await readEntry(store, id, { isCurrent: true });
      // A watch does not report that a log has disappeared.
      if (stored === undefined) this.#forget(id);
      const dueMs = stored && this.#dueMsOf(stored);
      if (stored === undefined || dueMs === undefined || dueMs > nowMs) return { result: undefined };
      const { name, state, partition } = stored.log;
      const isWithAll = state === 'deleted' && partition?.isDeletedWithAll;
      const all = isWithAll ? await readPartitioned(store, partition.of, { isCurrent: false }) : undefined;
      // The partitioned log goes first, so that an undeletion gets all partitions or none.
      if (all?.task !== undefined) return { result: undefined };
      if (all?.log.deletedMs !== undefined)
        return { result: undefined, transaction: transactionOf(recordChange(all, undefined)) };
      if (isStoredNowhere(stored)) return { result: `"${name}" is deleted completely`, transaction: removal(stored) };
      return { result: `the data of "${name}" is deleted`, transaction: purge(stored, stored.log) };
    });
    if (message !== undefined) logger.info({ log: id }, message);
  }

  #forget(id: string): void {
    this.#due.delete(id);
    this.#soon.delete(id);
  }
}

/**
 * Purges a deleted log with its dead letters, and makes their carriers erase the records from the
 * shared files at once. A log that has moved is given to its former carrier again, which may still
 * have its first records. Forks keep only their own records, as after a trim of their source.
 */
export async function urgentPurge(source: StoredEntry, { store, clock, latestMs }: DeletionComponents): Promise<Part> {
  const nowMs = latestMs?.() ?? clock.wallMs();
  const letters = await readDeadLetterLogs(store, source.log);
  const parts: Part[] = [];
  for (const stored of [source, ...letters.filter(({ log }) => isDeleted(log))]) {
    const log = deleted(stored.log, stored.log.deletedMs ?? nowMs);
    const carrier = log.carrier ?? log.formerCarrier;
    const change = purge(stored, carrier === undefined ? log : { ...log, carrier, isUrgent: true });
    parts.push({ conditions: change.if ?? [], operations: change.do ?? [] });
    if (isForksOnly(stored.log)) parts.push(await release(store, log, nowMs));
  }
  return joined(parts);
}

/** Tells the nodes to delete the data of a log. */
function purge(stored: StoredEntry, log: CatalogLog): Transaction {
  return entryChange(stored, [
    ...stored.replicas.map(({ replica }) => putReplica({ ...replica, state: 'left' })),
    { kind: 'put', key: keys.log(log.id), value: encodeLog({ ...log, state: 'purged' }) },
    { kind: 'delete', key: keys.deleted(log) },
    ...archivePurge(log),
  ]);
}

/** Removes a log without data from the catalog. */
function removal(stored: StoredEntry): Transaction {
  return entryChange(stored, [
    { kind: 'delete', key: keys.log(stored.log.id) },
    { kind: 'delete', key: keys.deleted(stored.log) },
    { kind: 'delete-prefix', prefix: `${prefixes.epochEnds}${stored.log.id}/` },
    ...archivePurge(stored.log),
  ]);
}

/**
 * Leaves a key for `sweepPurged`, so that no purge waits for the bucket. The removal writes it
 * again, because a replica may have uploaded until then.
 */
function archivePurge({ id, settings }: CatalogLog): readonly Operation[] {
  if (settings.archive === undefined) return [];
  return [{ kind: 'put', key: `${prefixes.purgedArchives}${id}`, value: Buffer.alloc(0) }];
}

function isStoredNowhere({ log, replicas }: CatalogEntry | StoredEntry): boolean {
  return replicas.length === 0 && log.carrier === undefined;
}
