import type { SystemStore } from '@commitlog/cluster';
import { budgets, type LimitUse, pagesOf } from '@commitlog/cluster';
import type { KeyValue } from '@commitlog/kv';
import type { Clock } from '@commitlog/runtime';
import { claimKey, type LogQuotas } from '../quotas/log-quotas.js';
import { CatalogError } from '../records/catalog-error.js';
import { ownCopy, prefixes, textOf } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';

/** Maximum number of logs. Deleted logs count only beyond their own budget. */
export const logsMax = 50_000;

export interface LogLimits {
  readonly logsMax: number;
  /** Budgets in the store, in bytes. */
  readonly liveBytesMax: number;
  readonly deletedBytesMax: number;
}

export interface LogCountComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  /** Default: no quotas. */
  readonly quotas?: LogQuotas;
}

interface Total {
  logs: number;
  bytes: number;
}

interface Counted {
  readonly total: Total;
  readonly bytes: number;
  readonly name: string;
  /** How the log counts towards quotas. Carriers do not. */
  readonly quota: 'live' | 'deleted' | undefined;
}

const defaultLimits: LogLimits = { logsMax, liveBytesMax: budgets.logs, deletedBytesMax: budgets.deletedLogs };
/** Size of the two keys of a log in the store, without its name and its record. */
const keysBytes = 400;
/** Size of a replica in the store. */
const replicaBytes = 400;
/** A log that is not in the catalog after this time was probably not created. */
const pendingMs = 10_000;
/** Begins the keys of the logs, and that of the claims on quotas. */
const watched = 'logs';

/**
 * Limits the number of logs, and their size in the catalog. It reads this node's copy once, and
 * then follows its changes. The limits are approximate, because other nodes create logs too.
 * It also tells the quotas of each change.
 */
export class LogCount {
  readonly #limits: LogLimits;
  readonly #with: LogCountComponents;
  /** What each key of a log has added, and to which total. */
  readonly #counted: Map<string, Counted> = new Map();
  readonly #live: Total = { logs: 0, bytes: 0 };
  readonly #deleted: Total = { logs: 0, bytes: 0 };
  /** The names that this node is about to write, each with its time, the oldest first. */
  readonly #pending: Map<string, number> = new Map();
  #loaded: Promise<void> | undefined;

  constructor(limits: Partial<LogLimits>, components: LogCountComponents) {
    this.#limits = { ...defaultLimits, ...limits };
    this.#with = components;
  }

  /**
   * Counts new logs, all or none. Calls with the same name compete for one log, so they count once.
   *
   * @throws CatalogError `too-many-logs`; errors of the store
   */
  requireRoom(...names: readonly string[]): Promise<void> {
    return this.requireRoomFor(names);
  }

  /** The same, but a dry run claims no part of a quota. */
  async requireRoomFor(
    names: readonly string[],
    { isDryRun = false }: { readonly isDryRun?: boolean | undefined } = {},
  ): Promise<void> {
    await this.load();
    await this.#with.quotas?.claim(names, { isDryRun });
    const { logs, bytes } = this.#excess;
    if (this.#live.bytes + bytes >= this.#limits.liveBytesMax) throw this.#refusal('the catalog of logs is full');
    this.#admit(names, logs);
  }

  /** The same for logs that are undeleted. They have their space in the catalog already. */
  async requireRoomAgain(...names: readonly string[]): Promise<void> {
    await this.load();
    await this.#with.quotas?.claim(names);
    this.#admit(names, 0);
  }

  /** Counts the logs, unless it follows them already. @throws errors of the store */
  load(): Promise<void> {
    this.#loaded ??= new Promise((resolve, reject) => {
      void this.#follow(resolve)
        .catch(reject)
        .finally(() => {
          this.#loaded = undefined;
        });
    });
    return this.#loaded;
  }

  /** The first call begins the count, and so reports too little. */
  limitUses(): LimitUse[] {
    // The next call counts again after a failure.
    this.load().catch(() => {});
    const { logs, bytes } = this.#excess;
    const advice = (): string => `At the limit, no log can be created${this.#remedy}.`;
    return [
      { what: 'logs', used: this.#live.logs + logs, max: this.#limits.logsMax, advice },
      { what: 'bytes in the catalog of logs', used: this.#live.bytes + bytes, max: this.#limits.liveBytesMax, advice },
    ];
  }

  /** The deleted logs beyond their budget, which count as live ones. */
  get #excess(): Total {
    const { logs, bytes } = this.#deleted;
    const excessBytes = Math.max(0, bytes - this.#limits.deletedBytesMax);
    return { logs: excessBytes === 0 ? 0 : Math.ceil((logs * excessBytes) / bytes), bytes: excessBytes };
  }

  /** @param excess the number of deleted logs that count as live ones */
  #admit(names: readonly string[], excess: number): void {
    const nowMs = this.#with.clock.monotonicMs();
    for (const [other, sinceMs] of this.#pending) {
      if (nowMs - sinceMs < pendingMs) break;
      this.#pending.delete(other);
    }
    for (const name of names) this.#pending.delete(name);
    const max = this.#limits.logsMax;
    const room = max - this.#live.logs - excess - this.#pending.size;
    if (room <= 0) throw this.#refusal(`the cluster has ${max} logs`);
    if (room < names.length)
      throw this.#refusal(`with ${names.length} partitions, the cluster would have more than ${max} logs`);
    for (const name of names) this.#pending.set(name, nowMs);
  }

  #refusal(problem: string): CatalogError {
    return new CatalogError('too-many-logs', `${problem}${this.#remedy}`);
  }

  /** Continues a sentence about a limit. */
  get #remedy(): string {
    return this.#excess.bytes > 0
      ? `, counting those of the ${this.#deleted.logs} deleted logs that exceed their budget: erase some with \`commitlog log purge NAME\`, or wait until their 24 hours have passed`
      : ': delete logs that are no longer used';
  }

  /** Ends when the store is closed, or the watch falls behind. The next call then counts again. */
  async #follow(onLoaded: () => void): Promise<void> {
    const prefix = prefixes.logs;
    for (const key of this.#counted.keys()) this.#subtract(key);
    let from: number | undefined;
    for await (const { entries, revision } of pagesOf({ prefix, ...ownCopy }, this.#with)) {
      from ??= revision + 1;
      for (const entry of entries) this.#add(entry);
    }
    onLoaded();
    for await (const { events } of this.#with.store.watch({ prefix: watched, from: from! })) {
      for (const { key, current } of events) {
        if (key === claimKey && current !== undefined) this.#with.quotas?.noteClaim(current.value);
        if (!key.startsWith(prefix)) continue;
        this.#subtract(key);
        if (current !== undefined) this.#add(current);
      }
    }
  }

  #add({ key, value }: KeyValue): void {
    // Checking the record would take most of the time.
    const { name = '', state, founders, settings, isCarrier, restore }: Partial<CatalogLog> = JSON.parse(textOf(value));
    const replicas = founders === undefined ? 0 : (settings?.replicas ?? 0);
    const bytes = keysBytes + name.length + value.length + replicas * replicaBytes;
    const total = state === 'deleted' || state === 'purged' ? this.#deleted : this.#live;
    total.logs += 1;
    total.bytes += bytes;
    // A log that is being restored looks like a deleted one.
    const isLive = total === this.#live || (state === 'deleted' && restore !== undefined);
    const counted = { total, bytes, name, quota: isCarrier ? undefined : isLive ? 'live' : 'deleted' } as const;
    this.#counted.set(key, counted);
    this.#tellQuotas(counted, 1);
    if (total === this.#live) this.#pending.delete(name);
  }

  #subtract(key: string): void {
    const counted = this.#counted.get(key);
    if (counted === undefined) return;
    counted.total.logs -= 1;
    counted.total.bytes -= counted.bytes;
    this.#counted.delete(key);
    this.#tellQuotas(counted, -1);
  }

  #tellQuotas({ name, quota }: Counted, change: 1 | -1): void {
    if (quota === 'live') this.#with.quotas?.noteLog(name, change);
    else if (quota === 'deleted') this.#with.quotas?.noteDeleted(name, change);
  }
}
