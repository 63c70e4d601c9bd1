import type { SystemStore } from '@commitlog/cluster';
import { newId } from '@commitlog/cluster';
import type { Clock, Random } from '@commitlog/runtime';
import { shellWord } from '@commitlog/runtime/internal';
import { CatalogError } from '../records/catalog-error.js';
import { textOf } from '../records/catalog-records.js';
import { matches, NameCounts } from './name-counts.js';
import type { Quota, QuotaRules } from './quota-rules.js';

interface LogQuotasSettings {
  /** Number of deleted logs of a pattern that do not count. */
  readonly deletedLogsFree?: number;
}

export interface LogQuotasComponents {
  readonly store: Pick<SystemStore, 'transact'>;
  readonly rules: Pick<QuotaRules, 'refresh' | 'ofLogs'>;
  readonly clock: Clock;
  readonly random: Random;
}

/** The names that a node is about to give to logs, and the quotas that apply to them. */
interface Claim {
  readonly id: string;
  readonly names: readonly string[];
  readonly quotas: readonly Quota[];
}

/** Each claim overwrites the last one. The key begins like those of the logs, for one watch. */
export const claimKey = 'logs-claim';
/** A claimed name that has no log after this time will probably get none. */
const claimMs = 30_000;
/** How long a node waits until its copy of the store has its own claim. */
const verdictMs = 5000;
/**
 * A small part of the budget for deleted logs. Beyond that budget they keep all subjects from
 * creating logs, which a program that creates and deletes in a loop must not cause.
 */
const deletedLogsFreeDefault = 20_000;

/**
 * Enforces the quotas on numbers of logs. Several nodes create logs at the same time, and a
 * partitioned log takes many transactions. So a node first writes a claim to the store. All nodes
 * see the claims and the logs in the same order, and grant a claim if it fits at its place in that
 * order. Unlike a counter, this makes no creation conflict with another.
 */
export class LogQuotas {
  readonly #deletedLogsFree: number;
  readonly #with: LogQuotasComponents;
  /** A hidden log may share its name with another one. */
  readonly #logs = new NameCounts();
  readonly #deleted = new NameCounts();
  /** The granted names that have no log yet, each with its time, the oldest first. */
  readonly #claimed = new Map<string, number>();
  /** Each name of a log or a claim, once. */
  readonly #used = new NameCounts();
  /** Takes the verdicts on this node's claims, by their ids. */
  readonly #waiting = new Map<string, (refusal: CatalogError | undefined) => void>();

  constructor({ deletedLogsFree = deletedLogsFreeDefault }: LogQuotasSettings, components: LogQuotasComponents) {
    this.#deletedLogsFree = deletedLogsFree;
    this.#with = components;
  }

  /** The logs that count for a pattern, with those that are being created. */
  usedBy(pattern: string): number {
    this.#expireClaims();
    return this.#used.matching(pattern) + this.#countedDeleted(pattern);
  }

  /**
   * Claims names for new logs, all or none.
   *
   * @param options `isDryRun`: only checks that the names fit. Default: false
   * @throws CatalogError `too-many-logs`, `unavailable`; errors of the store
   */
  async claim(
    wanted: readonly string[],
    { isDryRun = false }: { readonly isDryRun?: boolean | undefined } = {},
  ): Promise<void> {
    const { rules, random } = this.#with;
    await rules.refresh();
    if (rules.ofLogs.length === 0) return;
    this.#expireClaims();
    const names = wanted.filter((name) => !this.#has(name));
    const quotas = rules.ofLogs.filter(({ name }) => countMatching(name, names) > 0);
    if (quotas.length === 0) return;
    const claim = { id: newId(random), names, quotas };
    // A client that repeats a refused call causes no writes.
    const refusal = this.#refusalOf(claim) ?? (isDryRun ? undefined : await this.#verdictOn(claim));
    if (refusal !== undefined) throw refusal;
  }

  /** Takes the next value of {@link claimKey}. */
  noteClaim(value: Uint8Array): void {
    const claim: Claim = JSON.parse(textOf(value));
    const refusal = this.#refusalOf(claim);
    for (const name of refusal === undefined ? claim.names : []) {
      if (this.#has(name)) continue;
      this.#claimed.set(name, this.#with.clock.monotonicMs());
      this.#used.add(name, 1);
    }
    this.#waiting.get(claim.id)?.(refusal);
  }

  /** Notes that a log has got a name, or has lost it. */
  noteLog(name: string, change: 1 | -1): void {
    const had = this.#has(name);
    this.#logs.add(name, change);
    this.#claimed.delete(name);
    if (had !== this.#has(name)) this.#used.add(name, change);
  }

  /** Notes that the catalog has one deleted log more or less. */
  noteDeleted(name: string, change: 1 | -1): void {
    this.#deleted.add(name, change);
  }

  async #verdictOn(claim: Claim): Promise<CatalogError | undefined> {
    const { store, clock } = this.#with;
    const verdict = new Promise<CatalogError | undefined>((resolve) => this.#waiting.set(claim.id, resolve));
    try {
      await store.transact({ do: [{ kind: 'put', key: claimKey, value: Buffer.from(JSON.stringify(claim)) }] });
      const timer = clock.after(verdictMs, () => this.#waiting.get(claim.id)?.(unchecked()));
      return await verdict.finally(() => timer.cancel());
    } finally {
      this.#waiting.delete(claim.id);
    }
  }

  #refusalOf({ names, quotas }: Claim): CatalogError | undefined {
    this.#expireClaims();
    const newNames = names.filter((name) => !this.#has(name));
    for (const { name: pattern, limit } of quotas) {
      const [used, added] = [this.usedBy(pattern), countMatching(pattern, newNames)];
      if (added === 0 || used + added <= limit) continue;
      const deleted = this.#countedDeleted(pattern);
      const remedy =
        deleted === 0 ? 'delete logs that are no longer used' : 'erase deleted logs with `commitlog log purge NAME`';
      const message = `the quota for "${pattern}" limits its logs and partitions to ${limit}, there are ${used}${deleted === 0 ? '' : ` (${deleted} of them deleted)`}, and this would add ${added}: ${remedy}, or raise it with \`commitlog quota set logs ${shellWord(pattern)} LIMIT\``;
      return new CatalogError('too-many-logs', message);
    }
    return undefined;
  }

  #has(name: string): boolean {
    return this.#logs.has(name) || this.#claimed.has(name);
  }

  #countedDeleted(pattern: string): number {
    return Math.max(this.#deleted.matching(pattern) - this.#deletedLogsFree, 0);
  }

  #expireClaims(): void {
    const nowMs = this.#with.clock.monotonicMs();
    for (const [name, sinceMs] of this.#claimed) {
      if (nowMs - sinceMs < claimMs) return;
      this.#claimed.delete(name);
      this.#used.add(name, -1);
    }
  }
}

function countMatching(pattern: string, names: Iterable<string>): number {
  let count = 0;
  for (const name of names) if (matches(pattern, name)) count += 1;
  return count;
}

function unchecked(): CatalogError {
  const message = 'the quota on logs cannot be checked, because the catalog of this node is behind: try again';
  return new CatalogError('unavailable', message);
}
