import type { SystemStore } from '../system/system-store.js';
import { keys, ownCopy } from './catalog-records.js';
import type { CatalogLog } from './catalog-types.js';

/** The logs that are in the Raft group of a carrier, as this node has last seen them. */
export class CarriedIndex {
  readonly #logs: Map<string, CatalogLog> = new Map();

  get(id: string): CatalogLog | undefined {
    return this.#logs.get(id);
  }

  /** The logs of a carrier. */
  *of(carrier: string): Generator<CatalogLog, void, undefined> {
    for (const log of this.#logs.values()) if (log.carrier === carrier) yield log;
  }

  forget(id: string): void {
    this.#logs.delete(id);
  }

  /** Forgets deleted logs that the catalog no longer has. */
  async prune(store: SystemStore): Promise<void> {
    for (const { id, state } of [...this.#logs.values()]) {
      if (state !== 'active' && (await store.get(keys.log(id), ownCopy)) === undefined) this.forget(id);
    }
  }

  /** @returns the carrier that has the log, or had it until now */
  note(log: CatalogLog): string | undefined {
    const before = this.#logs.get(log.id);
    if (log.carrier === undefined) this.#logs.delete(log.id);
    else this.#logs.set(log.id, log);
    return log.carrier ?? before?.carrier;
  }
}
