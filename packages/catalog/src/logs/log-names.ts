import type { Condition } from '@commitlog/kv';
import { CatalogError } from '../records/catalog-error.js';
import { findStored, isExpired, isForksOnly, keys, ownCopy, type StoredEntry } from '../records/catalog-records.js';
import type { CatalogLog, NameOptions } from '../records/catalog-types.js';
import { decodeSeal, isPending, type PendingSeal, releaseName, sealKey } from '../records/pending-seals.js';
import { joined, type Part, transact } from '../records/transact.js';
import { type DeletionComponents, deletion } from './deletion.js';
import { unreserved } from './reserved-names.js';

export interface LogNamesComponents extends DeletionComponents {
  /** Returns whether a deleted log was sealed in time. Default: its seal stays pending. */
  readonly completeSeal?: (seal: PendingSeal) => Promise<boolean>;
  /** Whether this node may delete logs for their age. Default: true. */
  readonly isClockTrusted?: (() => boolean) | undefined;
}

/** Gives names to logs. A name is free once its previous log is deleted and sealed. */
export class LogNames {
  readonly #with: LogNamesComponents;

  constructor(components: LogNamesComponents) {
    this.#with = components;
  }

  /**
   * The log that has a name, as `findStored` returns it. An expired log is deleted first.
   *
   * @throws CatalogError `unavailable` if only a clock that is not trusted says that it has expired
   */
  async ownerOf(name: string, options: { readonly isCurrent: boolean }): Promise<StoredEntry | undefined> {
    const { store, clock, isClockTrusted } = this.#with;
    const isOver = ({ log }: StoredEntry): boolean => !isForksOnly(log) && isExpired(log, clock.wallMs());
    const found = await findStored(store, name, options);
    if (found === undefined || !isOver(found)) return found;
    await transact(store, async () => {
      const current = await findStored(store, name, { isCurrent: true });
      if (current === undefined || !isOver(current)) return { result: undefined };
      if (isClockTrusted?.() === false) throw unconfirmedExpiry(name);
      const { conditions, operations } = await deletion(current, this.#with);
      return { result: undefined, transaction: { if: conditions, do: operations } };
    });
    return await findStored(store, name, { isCurrent: true });
  }

  /**
   * Plans to give a log a name that has no owner.
   *
   * @throws CatalogError `exists` if a partitioned log reserves it, and as `vacancy` does
   */
  async naming(log: Pick<CatalogLog, 'id' | 'name' | 'partition'>, options: NameOptions = {}): Promise<Part> {
    return joined([await unreserved(this.#with.store, log), await this.reservedNaming(log, options)]);
  }

  /** The same for a caller that has reserved the name. */
  async reservedNaming(log: Pick<CatalogLog, 'id' | 'name'>, options: NameOptions): Promise<Part> {
    const { conditions, operations } = await this.vacancy(log, options);
    return {
      conditions,
      operations: [{ kind: 'put', key: keys.name(log.name), value: Buffer.from(log.id) }, ...operations],
    };
  }

  /**
   * Plans the check that no other log has a name.
   *
   * @throws CatalogError `unsealed` if the previous log with the name may still accept appends
   */
  async vacancy({ id, name }: Pick<CatalogLog, 'id' | 'name'>, { isForced = false }: NameOptions): Promise<Part> {
    const { store, completeSeal } = this.#with;
    const key = sealKey(name);
    const isFree: Condition = { key: keys.name(name), modRevision: 0 };
    // The transaction checks that there is none, so this node's copy is enough for that.
    const found = (await store.get(key, ownCopy)) && (await store.get(key));
    const seal = found && decodeSeal(found);
    if (seal !== undefined && (isForced || seal.log === id)) {
      return { conditions: [isFree, isPending(seal)], operations: releaseName(seal) };
    }
    if (seal !== undefined && !(await completeSeal?.(seal))) throw unsealed(name);
    return { conditions: [isFree, { key, modRevision: 0 }], operations: [] };
  }
}

function unconfirmedExpiry(name: string): CatalogError {
  const message = `"${name}" has expired by the clock of this node, which the voters have not confirmed: try again, or see \`commitlog cluster status\``;
  return new CatalogError('unavailable', message);
}

function unsealed(name: string): CatalogError {
  const message = `a log "${name}" was deleted, but a majority of its replicas has not confirmed that, and may still accept appends to this name. Start their nodes, or use another name. If they are gone for good, use --force (in the SDK: force: true)`;
  return new CatalogError('unsealed', message);
}
