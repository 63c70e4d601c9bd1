import type { SystemStore } from '@commitlog/cluster';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock, Logger, Timer } from '@commitlog/runtime';
import { isLive, rewriting } from '../logs/deletion.js';
import { readEntry } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { endedAt, lacksEnds } from '../records/partitioned-records.js';
import { transactionOf } from '../records/transact.js';
import { withFence } from './fence.js';

export interface GenerationEndsComponents {
  readonly store: SystemStore;
  /** The replica on this node, if it leads the log. */
  readonly leaderOf: (log: CatalogLog) => ServedLog | undefined;
  /** Whether this node leads the system group. */
  readonly isLeader: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Appends wait for a missing end. Only readers wait for one that a log has lost. */
const checkAfterMs = { changed: 0, missing: 100, lost: 5000 };

/**
 * After a log has grown, the leader of each partition fences it, and writes to the catalog where
 * the earlier generation ends. It lowers that offset if a recovery or a restore has removed
 * records. Each step follows from the catalog, so any leader continues.
 */
export class GenerationEnds {
  readonly #with: GenerationEndsComponents;
  /** The partitions that may have records of earlier generations, by id. */
  readonly #logs: Map<string, CatalogLog> = new Map();
  readonly #running: Set<string> = new Set();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(components: GenerationEndsComponents) {
    this.#with = components;
  }

  /** Call this for each log at the start, and when its record changes. */
  note(log: CatalogLog): void {
    if (!isLive(log) || !needsEnds(log, 0)) {
      this.#logs.delete(log.id);
      return;
    }
    this.#logs.set(log.id, log);
    this.#checkAfter(checkAfterMs.changed);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #checkAfter(ms: number): void {
    this.#timer?.cancel();
    if (!this.#isStopped && this.#logs.size > 0) this.#timer = this.#with.clock.after(ms, () => this.#check());
  }

  #check(): void {
    const logs = [...this.#logs.values()];
    for (const { id } of logs.filter((log) => !this.#running.has(log.id) && this.#isDueHere(log))) {
      this.#running.add(id);
      void this.#end(id)
        .catch((error: unknown) => this.#with.logger.debug({ error, log: id }, 'could not fence a partition yet'))
        .finally(() => this.#running.delete(id));
    }
    this.#checkAfter(logs.some(({ partition }) => lacksEnds(partition!)) ? checkAfterMs.missing : checkAfterMs.lost);
  }

  #isDueHere(log: CatalogLog): boolean {
    // No node stores an empty log.
    if (log.state === 'created') return this.#with.isLeader() && needsEnds(log, 0);
    const replica = this.#with.leaderOf(log);
    return replica !== undefined && needsEnds(log, replica.endOffset);
  }

  async #end(id: string): Promise<void> {
    const { store } = this.#with;
    const stored = await readEntry(store, id, { isCurrent: false });
    if (stored === undefined || !this.#isDueHere(stored.log)) return;
    const { log } = stored;
    const endOffset = log.state === 'created' ? 0 : await this.#fence(log);
    await store.transact(transactionOf(rewriting(stored, { ...log, partition: endedAt(log.partition!, endOffset) })));
  }

  /** @returns an offset after all batches that were not checked against the fence */
  async #fence(log: CatalogLog): Promise<number> {
    const replica = this.#with.leaderOf(log)!;
    await replica.changeMetadata((metadata) => withFence(metadata, log.partition!));
    // Batches that were accepted before the fence was applied may follow it, but not this entry.
    await replica.changeMetadata((metadata) => metadata);
    return replica.endOffset;
  }
}

function needsEnds({ partition }: CatalogLog, endOffset: number): boolean {
  return partition !== undefined && (lacksEnds(partition) || (partition.generationEnds?.at(-1) ?? 0) > endOffset);
}
