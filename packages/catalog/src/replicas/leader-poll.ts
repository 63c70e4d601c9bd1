import type { SystemStore } from '@commitlog/cluster';
import { revisionOf } from '@commitlog/cluster';
import { readCurrentLog, readReplica } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogReplica } from '../records/catalog-types.js';
import type { CarriedIndex } from './carried-index.js';
import type { HostedLog } from './hosted-log.js';

export interface LeaderPollComponents {
  readonly store: SystemStore;
  /** The logs and carriers with a replica on this node, by their ids. */
  readonly hosted: ReadonlyMap<string, Pick<HostedLog, 'entry' | 'log'>>;
  readonly carried: Pick<CarriedIndex, 'get'>;
  /** Takes a log that has changed, in the same way as from a watch of the catalog. */
  readonly apply: (entry: CatalogEntry) => void;
}

/** Each round asks about this many of the largest logs, because operators shrink those first. */
const largestPerRound = 50;
/** The other logs take turns, so that the leader's load does not grow with their number. */
const othersPerRound = 200;

/**
 * Stands in for the watch of the catalog while a full disk keeps this node's copy behind. Without
 * it, the node would never learn of the limit or the purge that is meant to free its disk. It asks
 * the catalog's leader about the logs that this node stores, by linearizable reads.
 */
export class LeaderPoll {
  readonly #node: string;
  readonly #with: LeaderPollComponents;
  /** The ids of the smaller logs that have not had their turn yet. */
  #waiting: string[] = [];

  constructor(node: string, components: LeaderPollComponents) {
    this.#node = node;
    this.#with = components;
  }

  /** @throws KvError if the leader does not answer */
  async round(): Promise<void> {
    // Even a full disk may have every change, for example if all disks have filled up together.
    const isCurrent = await revisionOf(this.#with.store).then(
      () => true,
      () => false,
    );
    if (isCurrent) return;
    const ids = this.#largestFirst();
    if (this.#waiting.length === 0) this.#waiting = ids.slice(largestPerRound);
    const due = new Set([...ids.slice(0, largestPerRound), ...this.#waiting.splice(0, othersPerRound)]);
    await Promise.all([...due].map((id) => this.#ask(id)));
  }

  /** Only the leader of a carrier removes the records of its small logs, so others need not ask. */
  #largestFirst(): readonly string[] {
    const sizes = new Map<string, number>();
    for (const [id, { entry, log }] of this.#with.hosted) {
      sizes.set(id, log?.describe().bytes ?? 0);
      if (!entry.log.isCarrier || !log?.member.isLeader) continue;
      for (const small of log.carriedLogs()) {
        if (!sizes.has(small)) sizes.set(small, log.carriedSize(small)?.bytes ?? 0);
      }
    }
    return [...sizes].sort(([, one], [, other]) => other - one).map(([id]) => id);
  }

  async #ask(id: string): Promise<void> {
    const { store, hosted, carried, apply } = this.#with;
    const [known, knownSmall] = [hosted.get(id)?.entry, carried.get(id)];
    // The log first, as in `readEntry`: a replica of an earlier group must not appear in a new one.
    // A log that is gone keeps its last record here, and loses its replicas below.
    const log = (await readCurrentLog(store, id))?.log ?? known?.log;
    const replicas = await this.#currentReplicas(known?.replicas ?? []);
    // The watch may have resumed and reported a later state, which it would not report again.
    if (hosted.get(id)?.entry !== known || carried.get(id) !== knownSmall) return;
    if (log === undefined || isEqual({ log, replicas }, known ?? { log: knownSmall, replicas: [] })) return;
    apply({ log, replicas });
  }

  /**
   * The present state of this node's replicas. One that the catalog no longer lists is left out, so
   * it is closed but not deleted. The replicas of other nodes stay as this node has last seen them.
   */
  async #currentReplicas(known: readonly CatalogReplica[]): Promise<readonly CatalogReplica[]> {
    const current = async (replica: CatalogReplica): Promise<CatalogReplica | undefined> =>
      replica.node === this.#node ? (await readReplica(this.#with.store, replica))?.replica : replica;
    return (await Promise.all(known.map(current))).filter((replica) => replica !== undefined);
  }
}

function isEqual(one: object, other: object): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}
