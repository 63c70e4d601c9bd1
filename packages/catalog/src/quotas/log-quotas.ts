import type { SystemStore } from '@commitlog/cluster';
import { newId } from '@commitlog/cluster/internal';
import type { Clock, Random } from '@commitlog/runtime';
import { CatalogError } from '../records/catalog-error.js';
import { textOf } from '../records/catalog-records.js';
import { type Quota, type QuotaRules, quotasMax } from './quota-rules.js';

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
 * Enforces the quotas on numbers of logs. Several nodes create logs at the same time, and a
 * partitioned log takes many transactions. So a node first writes a claim to the store. All nodes
 * see the claims and the logs in the same order, and grant a claim if it fits at its place in that
 * order. Unlike a counter, this makes no creation conflict with another.
 */
export class LogQuotas {
  readonly #with: LogQuotasComponents;
  /** The number of logs with each name. A hidden log may share its name with another one. */
  readonly #logs = new Map<string, number>();
  /** The granted names that have no log yet, each with its time, the oldest first. */
  readonly #claimed = new Map<string, number>();
  /** The number of logs and claimed names, for the patterns that were asked for. */
  readonly #used = new Map<string, number>();
  /** Takes the verdicts on this node's claims, by their ids. */
  readonly #waiting = new Map<string, (refusal: CatalogError | undefined) => void>();

  constructor(components: LogQuotasComponents) {
    this.#with = components;
  }

  /** The number of logs that match a pattern, with those that are being created. */
  usedBy(pattern: string): number {
    this.#expireClaims();
    let used = this.#used.get(pattern);
    if (used !== undefined) return used;
    used = countMatching(pattern, this.#logs.keys()) + countMatching(pattern, this.#claimed.keys());
    // The patterns of deleted quotas would stay.
    if (this.#used.size === quotasMax) this.#used.clear();
    this.#used.set(pattern, used);
    return used;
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
      this.#count(name, 1);
    }
    this.#waiting.get(claim.id)?.(refusal);
  }

  /** Notes that a log has got a name, or has lost it. */
  noteLog(name: string, change: 1 | -1): void {
    const had = this.#has(name);
    const logs = (this.#logs.get(name) ?? 0) + change;
    if (logs === 0) this.#logs.delete(name);
    else this.#logs.set(name, logs);
    this.#claimed.delete(name);
    if (had !== this.#has(name)) this.#count(name, change);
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
      const message = `the quota for "${pattern}" limits its logs and partitions to ${limit}, there are ${used}, and this would add ${added}: delete logs that are no longer used, or raise it with \`commitlog quota set\``;
      return new CatalogError('too-many-logs', message);
    }
    return undefined;
  }

  #has(name: string): boolean {
    return this.#logs.has(name) || this.#claimed.has(name);
  }

  #count(name: string, change: number): void {
    for (const [pattern, used] of this.#used) {
      if (matches(pattern, name)) this.#used.set(pattern, used + change);
    }
  }

  #expireClaims(): void {
    const nowMs = this.#with.clock.monotonicMs();
    for (const [name, sinceMs] of this.#claimed) {
      if (nowMs - sinceMs < claimMs) return;
      this.#claimed.delete(name);
      this.#count(name, -1);
    }
  }
}

function matches(pattern: string, name: string): boolean {
  return name.startsWith(pattern.slice(0, -1));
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
