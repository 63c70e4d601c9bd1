import type { SystemStore } from '@commitlog/cluster';
import { type Clock, Pace } from '@commitlog/runtime';
import { keys, logsPerTurn, ownCopy } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';

/** The logs that are in the Raft group of a carrier, as this node has last seen them. */
export class CarriedIndex {
  readonly #logs: Map<string, CatalogLog> = new Map();
  /** Those that are not deleted, which can be far fewer, by the id of their carrier. */
  readonly #active: Map<string, Set<CatalogLog>> = new Map();

  get(id: string): CatalogLog | undefined {
    return this.#logs.get(id);
  }

  /** The logs of a carrier. */
  *of(carrier: string): Generator<CatalogLog, void, undefined> {
    for (const log of this.#logs.values()) if (log.carrier === carrier) yield log;
  }

  /** The same without deleted logs. */
  activeOf(carrier: string): readonly CatalogLog[] {
    return [...(this.#active.get(carrier) ?? [])];
  }

  *activeIds(): Iterable<string> {
    for (const logs of this.#active.values()) for (const { id } of logs) yield id;
  }

  forget(id: string): void {
    const log = this.#logs.get(id);
    if (log !== undefined) this.#active.get(log.carrier!)?.delete(log);
    this.#logs.delete(id);
  }

  /**
   * Forgets the logs that the catalog no longer has. That includes active ones: a node that catches
   * up by a snapshot of the catalog may have missed their deletion.
   */
  async prune(store: SystemStore, clock: Clock, onForgotten?: (log: CatalogLog) => void): Promise<void> {
    const pace = new Pace({ clock }, logsPerTurn);
    for (const log of [...this.#logs.values()]) {
      await pace.next();
      if ((await store.get(keys.log(log.id), ownCopy)) !== undefined) continue;
      this.forget(log.id);
      onForgotten?.(log);
    }
  }

  /** @returns the carrier that has the log, or had it until now */
  note(log: CatalogLog): string | undefined {
    const before = this.#logs.get(log.id);
    const { id, state, carrier } = log;
    this.forget(id);
    if (carrier === undefined) return before?.carrier;
    this.#logs.set(id, log);
    if (state === 'active') this.#active.set(carrier, (this.#active.get(carrier) ?? new Set<CatalogLog>()).add(log));
    return carrier;
  }
}
