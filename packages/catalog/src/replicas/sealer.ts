import type { SystemStore } from '@commitlog/cluster';
import { type Alarm, pagesOf } from '@commitlog/cluster';
import { type Clock, type Logger, Wakeup, withTimeout } from '@commitlog/runtime';
import { entryOf, ownCopy, prefixes, readEntry, servedEntry } from '../records/catalog-records.js';
import type { CatalogEntry } from '../records/catalog-types.js';
import { decodeSeal, isPending, nameOf, type PendingSeal } from '../records/pending-seals.js';
import type { SealDelivery, SendSeal } from './seal-delivery.js';

export interface SealerComponents {
  /** The id of this node. */
  readonly self: string;
  readonly store: SystemStore;
  readonly delivery: Pick<SealDelivery, 'deliver'>;
  readonly sendSeal: SendSeal;
  /** The nodes of the cluster, in random order. */
  readonly nodes: () => Iterable<string>;
  /** Whether this node leads the system group. */
  readonly isLeader: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** How long a caller waits for a seal. An election takes less. */
const sealMsMax = 5000;
/** The pause before the next node is asked grows by this with each attempt. */
const pauseStepMs = 50;
const sweepEveryMs = 1000;
/** Number of seals that a sweep completes at the same time. */
const parallelMax = 50;

/**
 * Completes pending seals. The node that deletes a log does so before it answers. The leader of the
 * system group completes the rest: after an expiry, a crash, or the return of a quorum.
 */
export class Sealer {
  readonly #with: SealerComponents;
  readonly #stopped = new AbortController();
  /** The names that the last sweep could not free. */
  #held: readonly string[] = [];
  #isStarted = false;

  constructor(components: SealerComponents) {
    this.#with = components;
  }

  get alarms(): readonly Alarm[] {
    const [first, ...others] = this.#held;
    if (first === undefined) return [];
    const names = others.length === 0 ? `"${first}"` : `"${first}" and ${others.length} more`;
    const message = `The deletion of ${names} waits for a majority of the replicas. Until then, a new log with such a name needs --force.`;
    return [{ kind: 'deletion-pending', message, isWarning: true }];
  }

  start(): void {
    if (!this.#isStarted) void this.#sweepRegularly();
    this.#isStarted = true;
  }

  stop(): void {
    this.#stopped.abort();
  }

  /**
   * Seals a log, and removes the pending seal from the catalog. This node's copy of the catalog
   * must have all changes from before the deletion.
   *
   * @returns whether the log was sealed in time. Never rejects
   */
  async complete(seal: PendingSeal): Promise<boolean> {
    const { store, clock, logger } = this.#with;
    return await withTimeout({ timeoutMs: sealMsMax }, clock, async (signal) => {
      let isSealed = false;
      try {
        isSealed = await this.#seal(seal, signal);
        if (isSealed)
          await store.transact({ if: [isPending(seal)], do: [{ kind: 'delete', key: seal.key }] }, { signal });
      } catch (error) {
        logger.debug({ error, log: seal.log }, 'could not complete the seal of a deleted log: trying again');
      }
      return isSealed;
    });
  }

  /** Asks one node after the other. Earlier calls stay open, because a cut link gives no answer. */
  async #seal(seal: PendingSeal, signal: AbortSignal): Promise<boolean> {
    const wakeup = new Wakeup(this.#with);
    let isSealed = false;
    for (let attempt = 0; !isSealed && !signal.aborted && !this.#stopped.signal.aborted; attempt += 1) {
      // For each attempt, because the log may move.
      const entry = await this.#entryOf(seal);
      // It was purged, and no node has it any more.
      if (entry === undefined || entry.replicas.length === 0) return true;
      void this.#ask(entry, seal, attempt).then((isDone) => {
        isSealed ||= isDone;
        if (isDone) wakeup.ring();
      });
      await wakeup.next((attempt + 1) * pauseStepMs, signal);
    }
    return isSealed;
  }

  #ask({ log, carrier, replicas }: CatalogEntry, { revision }: PendingSeal, attempt: number): Promise<boolean> {
    const { self, nodes, delivery, sendSeal } = this.#with;
    const storing = replicas.map(({ node }) => node);
    const replicaNode = storing[attempt % storing.length]!;
    const { group } = carrier ?? log;
    const request = { logId: log.id, carrier: carrier?.id, group, revision, replicaNode, timesForwarded: 0 };
    // One more node, which may reach the replicas that this one cannot reach.
    const inTurn = [...new Set([self, ...storing, ...nodes()])].slice(0, storing.length + 2);
    const node = inTurn[attempt % inTurn.length]!;
    return node === self ? delivery.deliver(request) : sendSeal(node, request);
  }

  async #entryOf({ log }: PendingSeal): Promise<CatalogEntry | undefined> {
    const { store } = this.#with;
    const stored = await readEntry(store, log, { isCurrent: false });
    if (stored === undefined) return undefined;
    // After a move, the log's own group serves it, also if a purge has given it a carrier again.
    const hasMoved = stored.log.founders?.length === 0;
    return hasMoved ? entryOf(stored) : await servedEntry(store, entryOf(stored));
  }

  async #sweepRegularly(): Promise<void> {
    const { isLeader, logger } = this.#with;
    const { signal } = this.#stopped;
    const wakeup = new Wakeup(this.#with);
    while (!signal.aborted) {
      try {
        this.#held = isLeader() ? await this.#sweep() : [];
      } catch (error) {
        logger.debug({ error }, 'could not read the pending seals: trying again');
      }
      await wakeup.next(sweepEveryMs, signal);
    }
  }

  /** @returns the names whose seals are still pending */
  async #sweep(): Promise<readonly string[]> {
    const held: string[] = [];
    // The many deleted logs of a carrier without a quorum must not delay the others.
    const silent = new Set<string>();
    const complete = async (seal: PendingSeal): Promise<void> => {
      const owner = (await this.#entryOf(seal))?.carrier?.id ?? seal.log;
      if (!silent.has(owner) && (await this.complete(seal))) return;
      silent.add(owner);
      const name = nameOf(seal);
      if (name !== undefined) held.push(name);
    };
    for await (const { entries } of pagesOf({ prefix: prefixes.seals, limit: parallelMax, ...ownCopy }, this.#with)) {
      if (this.#stopped.signal.aborted || !this.#with.isLeader()) break;
      await Promise.all(entries.map(decodeSeal).map(complete));
    }
    return held;
  }
}
