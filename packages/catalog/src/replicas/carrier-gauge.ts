import type { SystemStore } from '@commitlog/cluster';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Clock, Logger, Timer } from '@commitlog/runtime';
import { type CarrierContent, fillOf } from '../logs/carriers.js';
import { entryChange, putLog, readEntry } from '../records/catalog-records.js';
import type { CatalogEntry } from '../records/catalog-types.js';

export interface CarrierGaugeComponents {
  /** The carrier's replica on this node. */
  readonly log: Pick<ReplicatedLog, 'member' | 'carriedContent'>;
  /** The carrier in this node's copy of the catalog. */
  readonly entry: () => CatalogEntry;
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly logger: Logger;
}

const checkAfterMs = 1000;
/** A full carrier takes new logs again below this fill. The gap keeps its record from flapping. */
const reopeningFill = 0.75;

/**
 * Notes in the catalog whether a carrier is full, on its leader. Any node chooses carriers for new
 * logs, also one that has no replica to measure.
 */
export class CarrierGauge {
  readonly #capacity: CarrierContent;
  readonly #with: CarrierGaugeComponents;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(capacity: CarrierContent, components: CarrierGaugeComponents) {
    this.#capacity = capacity;
    this.#with = components;
  }

  /** Call this when the carrier's record, its leader or one of its logs has changed. */
  check(): void {
    const { log, clock, logger } = this.#with;
    if (this.#timer !== undefined || this.#isStopped || !log.member.isLeader) return;
    this.#timer = clock.after(checkAfterMs, () => {
      this.#timer = undefined;
      this.#measure().catch((error: unknown) => {
        logger.debug({ error }, 'could not note whether a shared group is full: trying again');
        this.check();
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #measure(): Promise<void> {
    const { log, entry, store, logger } = this.#with;
    const { id, name, isFull: wasFull = false } = entry().log;
    const content = log.carriedContent;
    const isFull = fillOf(content, this.#capacity) >= (wasFull ? reopeningFill : 1);
    if (isFull === wasFull || !log.member.isLeader) return;
    // A carrier is never removed.
    const stored = (await readEntry(store, id, { isCurrent: true }))!;
    const { succeeded } = await store.transact(entryChange(stored, [putLog({ ...stored.log, isFull })]));
    // Otherwise the carrier's record has changed, which causes another check.
    if (succeeded) logger.info({ log: name, ...content }, `a shared group ${isFull ? 'is full' : 'takes logs again'}`);
  }
}
