import { ownCopy } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { type Clock, type Logger, sleep } from '@commitlog/runtime';
import type { LogIndex } from '../logs/log-index.js';
import { groupKeys } from '../state/group-records.js';
import type { Rounds } from './rounds.js';

export interface TakeoverComponents {
  readonly store: SystemStore;
  readonly rounds: Pick<Rounds, 'run' | 'fenceRevision'>;
  readonly index: Pick<LogIndex, 'loaded'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isLeading: () => boolean;
}

/** Delay after a failure. */
const againMs = 200;

/**
 * Makes the leader of the system group the coordinator without a request, because transactions must
 * end also when their producers are dead. The leader keeps watching the key `coordinator`: a former
 * one can take it back with a last round, and open a transaction in that.
 */
export class Takeover {
  readonly #with: TakeoverComponents;
  #watch: AbortController | undefined;
  #isRunning = false;
  #isClosed = false;

  constructor(components: TakeoverComponents) {
    this.#with = components;
  }

  /** Call this when the node begins or ceases to lead, and when it has lost the fence. */
  check(): void {
    this.#watch?.abort();
    if (!this.#isRunning) void this.#run();
  }

  close(): void {
    this.#isClosed = true;
    this.#watch?.abort();
  }

  async #run(): Promise<void> {
    const { clock, logger, isLeading } = this.#with;
    this.#isRunning = true;
    while (!this.#isClosed && isLeading()) {
      this.#watch = new AbortController();
      const { signal } = this.#watch;
      try {
        await this.#untilChange(await this.#take(), signal);
      } catch (error) {
        logger.debug({ error }, 'cannot take over the transactions yet');
        await sleep(againMs, clock);
      }
    }
    this.#isRunning = false;
  }

  /** @returns the revision of the store that it has looked at */
  async #take(): Promise<number> {
    const { store, rounds, index, isLeading } = this.#with;
    const { entries, revision } = await store.range({ prefix: groupKeys.coordinator, limit: 1, ...ownCopy });
    // Without the key, the cluster has never had a group or a transaction.
    if ((entries[0]?.modRevision ?? 0) <= rounds.fenceRevision) return revision;
    // A round that moves cursors also assigns logs, so it must know all of them.
    await index.loaded();
    if (this.#isClosed || !isLeading()) return revision;
    await rounds.run({ groups: [], isCreating: false, change: () => () => undefined });
    return revision;
  }

  async #untilChange(revision: number, signal: AbortSignal): Promise<void> {
    const changes = this.#with.store.watch({ prefix: groupKeys.coordinator, from: revision + 1, signal });
    try {
      await changes.next();
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      await changes.return();
    }
  }
}
