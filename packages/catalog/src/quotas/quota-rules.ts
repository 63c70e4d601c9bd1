import { isLogName } from '@commitlog/api';
import type { SystemStore } from '@commitlog/cluster';
import type { KeyValue } from '@commitlog/kv';
import { untilAborted } from '@commitlog/runtime';
import { CatalogError } from '../records/catalog-error.js';
import { ownCopy, textOf } from '../records/catalog-records.js';
import type { Cancellation } from '../records/catalog-types.js';
import { type Plan, transact } from '../records/transact.js';

/** What a subject does at a limited number of bytes per second. */
export type RateKind = 'append' | 'read';

/** One limit. There is at most one for each kind and name. */
export interface Quota {
  /** A {@link RateKind}, or `logs`. A later release may have stored other kinds. */
  readonly kind: string;
  /** For a rate: a subject, or `*` for each one without its own. For `logs`: a prefix and `*`. */
  readonly name: string;
  /** Bytes per second on each node, or the number of logs. */
  readonly limit: number;
}

export interface QuotaRulesComponents {
  readonly store: SystemStore;
}

/** A call that sets or deletes a quota. */
interface Change extends Cancellation {
  readonly target: Omit<Quota, 'limit'>;
  /** `undefined` deletes the quota. */
  readonly limit: number | undefined;
  /** Takes whether there was such a quota. */
  readonly resolve: (existed: boolean) => void;
  readonly reject: (error: unknown) => void;
}

export const quotasMax = 1000;
/** All quotas are one value, so a change and the check of their number are one transaction. */
const key = 'quotas';
/** With it, that value fits into an entry of the store. */
const nameBytesMax = 256;
/** A lower rate is probably a number whose unit is missing. */
const bytesPerSecondMin = 1000;

/** The quotas of the cluster, in the store of the system group. */
export class QuotaRules {
  readonly #with: QuotaRulesComponents;
  #revision = 0;
  #rates: Record<RateKind, ReadonlyMap<string, number>> = { append: new Map(), read: new Map() };
  #ofLogs: readonly Quota[] = [];
  readonly #waiting: Change[] = [];
  #isWriting = false;

  constructor(components: QuotaRulesComponents) {
    this.#with = components;
  }

  /** The quotas on numbers of logs, as of the last refresh. */
  get ofLogs(): readonly Quota[] {
    return this.#ofLogs;
  }

  /** The bytes per second of a subject, as of the last refresh; `undefined` without a limit. */
  rateOf(kind: RateKind, subject: string): number | undefined {
    const rates = this.#rates[kind];
    return rates.size === 0 ? undefined : (rates.get(subject) ?? rates.get('*'));
  }

  /** Reads this node's copy of the store. @throws KvError if this node has none yet */
  async refresh(): Promise<void> {
    const found = await this.#with.store.get(key, ownCopy);
    if (found === undefined || found.modRevision <= this.#revision) return;
    const quotas = decode(found);
    const ofKind = (wanted: string): Quota[] => quotas.filter(({ kind }) => kind === wanted);
    const rates = (kind: RateKind): Map<string, number> => new Map(ofKind(kind).map((each) => [each.name, each.limit]));
    this.#revision = found.modRevision;
    this.#rates = { append: rates('append'), read: rates('read') };
    this.#ofLogs = ofKind('logs');
  }

  /** Ordered by kind and name. Reads the newest state of the store. */
  async list(options: Cancellation = {}): Promise<readonly Quota[]> {
    return decode(await this.#with.store.get(key, options));
  }

  /** Adds a quota, or changes its limit. @throws CatalogError `invalid` */
  async set({ kind, name, limit }: Quota, options: Cancellation = {}): Promise<void> {
    requireTarget(kind, name);
    requireLimit(kind, limit);
    await this.#change({ kind, name }, limit, options);
  }

  /** @returns whether there was such a quota @throws CatalogError `invalid` */
  async delete({ kind, name }: Omit<Quota, 'limit'>, options: Cancellation = {}): Promise<boolean> {
    requireTarget(kind, name);
    return await this.#change({ kind, name }, undefined, options);
  }

  /** @returns whether there was a quota with this kind and name */
  #change(target: Change['target'], limit: number | undefined, { signal }: Cancellation): Promise<boolean> {
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    this.#waiting.push({ target, limit, resolve, reject, ...(signal && { signal }) });
    if (!this.#isWriting) void this.#writeAll();
    return untilAborted(promise, signal);
  }

  /** Changes that arrive during a write share the next one, or they would all conflict. */
  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.length > 0) {
      const changes = this.#waiting.splice(0);
      try {
        const answers = await transact(this.#with.store, () => this.#plan(changes));
        await this.refresh();
        for (const answer of answers) answer();
      } catch (error) {
        for (const { reject } of changes) reject(error);
      }
    }
    this.#isWriting = false;
  }

  /** Its result has the functions that answer the callers. */
  async #plan(changes: readonly Change[]): Promise<Plan<(() => void)[]>> {
    const found = await this.#with.store.get(key);
    const quotas = new Map(decode(found).map((quota) => [idOf(quota), quota]));
    let isChanged = false;
    const wanted = changes.filter(({ signal }) => signal?.aborted !== true);
    const result = wanted.map(({ target, limit, resolve, reject }) => {
      const id = idOf(target);
      const existed = quotas.has(id);
      if (limit === undefined) quotas.delete(id);
      else if (existed || quotas.size < quotasMax) quotas.set(id, { ...target, limit });
      else return () => reject(tooMany());
      isChanged ||= existed || limit !== undefined;
      return () => resolve(existed);
    });
    if (!isChanged) return { result };
    const sorted = [...quotas.keys()].sort().map((id) => quotas.get(id));
    const put = { kind: 'put', key, value: Buffer.from(JSON.stringify(sorted)) } as const;
    return { result, transaction: { if: [{ key, modRevision: found?.modRevision ?? 0 }], do: [put] } };
  }
}

function idOf({ kind, name }: Change['target']): string {
  return `${kind} ${name}`;
}

function tooMany(): CatalogError {
  const message = `the cluster has ${quotasMax} quotas: delete some, and use "*" for the rate that most subjects have`;
  return new CatalogError('invalid', message, { field: 'name' });
}

function decode(found: KeyValue | undefined): readonly Quota[] {
  return found === undefined ? [] : JSON.parse(textOf(found.value));
}

function requireTarget(kind: string, name: string): void {
  if (kind === 'logs') {
    if (name.endsWith('*') && isLogName(`${name.slice(0, -1)}a`)) return;
    throw invalid('name', 'the beginning of names followed by *, such as "shop/*"', name);
  }
  if (kind !== 'append' && kind !== 'read') throw invalid('kind', 'append, read or logs', kind);
  if (name !== '*' && name.includes('*')) throw invalid('name', 'one subject, or * alone for each subject', name);
  if (name === '' || Buffer.byteLength(name) > nameBytesMax || /\p{Cc}/u.test(name)) {
    throw invalid('name', `a subject of 1 to ${nameBytesMax} bytes, without control characters`, name);
  }
}

function requireLimit(kind: string, limit: number): void {
  if (Number.isSafeInteger(limit) && limit >= (kind === 'logs' ? 0 : bytesPerSecondMin)) return;
  throw invalid(
    'limit',
    kind === 'logs' ? 'a number of logs' : `at least ${bytesPerSecondMin} bytes per second`,
    limit,
  );
}

function invalid(field: string, expected: string, found: string | number): CatalogError {
  const shown = typeof found === 'string' ? JSON.stringify(found.slice(0, 64)) : found;
  return new CatalogError('invalid', `${field}: expected ${expected}, got ${shown}`, { field });
}
