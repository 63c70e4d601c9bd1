import type { SystemStore } from '@commitlog/cluster';
import { type Clock, sleep } from '@commitlog/runtime';
import { keys, logsPerTurn, ownCopy } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';

/** The logs that are in the Raft group of a carrier, as this node has last seen them. */
export class CarriedIndex {
  readonly #logs: Map<string, CatalogLog> = new Map();
  /** Those that are not deleted, which can be far fewer. */
  readonly #active: Map<string, CatalogLog> = new Map();

  get(id: string): CatalogLog | undefined {
    return this.#logs.get(id);
  }

  /** The logs of a carrier. */
  *of(carrier: string): Generator<CatalogLog, void, undefined> {
    for (const log of this.#logs.values()) if (log.carrier === carrier) yield log;
  }

  /** The same without deleted logs. */
  activeOf(carrier: string): readonly CatalogLog[] {
    return [...this.#active.values()].filter((log) => log.carrier === carrier);
  }

  activeIds(): Iterable<string> {
    return this.#active.keys();
  }

  forget(id: string): void {
    this.#active.delete(id);
    this.#logs.delete(id);
  }

  /**
   * Forgets the logs that the catalog no longer has. That includes active ones: a node that catches
   * up by a snapshot of the catalog may have missed their deletion.
   */
  async prune(store: SystemStore, clock: Clock, onForgotten?: (log: CatalogLog) => void): Promise<void> {
    for (const [at, log] of [...this.#logs.values()].entries()) {
      if (at % logsPerTurn === logsPerTurn - 1) await sleep(0, clock);
      if ((await store.get(keys.log(log.id), ownCopy)) !== undefined) continue;
      this.forget(log.id);
      onForgotten?.(log);
    }
  }

  /** @returns the carrier that has the log, or had it until now */
  note(log: CatalogLog): string | undefined {
    const before = this.#logs.get(log.id);
    if (log.carrier === undefined) this.#logs.delete(log.id);
    else this.#logs.set(log.id, log);
    if (log.carrier !== undefined && log.state === 'active') this.#active.set(log.id, log);
    else this.#active.delete(log.id);
    return log.carrier ?? before?.carrier;
  }
}
