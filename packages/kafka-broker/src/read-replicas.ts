import { ApiError } from '@commitlog/api';
import type { LogLocation } from '@commitlog/broker';
import type { KafkaClient } from './client.js';
import { knownReplicas, type MetadataComponents } from './metadata.js';
import { inSyncAmong, type KnownNodes } from './partition-leader.js';
import type { ZoneReaders } from './zone-readers.js';

interface ReadReplicasComponents extends Pick<MetadataComponents, 'self' | 'clock' | 'node' | 'replicaIds'> {
  readonly zoneReaders: Pick<ZoneReaders, 'isLeaving'>;
}

/** By the name of a log, the id of the broker that a consumer should read it from. */
type Redirects = ReadonlyMap<string, number>;

/**
 * A connection's partitions are checked at this interval. It also limits how often a consumer is
 * sent back and forth, while two nodes disagree or it cannot reach the other one.
 */
const checkEveryMs = 5000;

/**
 * Sends the consumer of one connection to the replicas in its zone, and away from those that are
 * stopping or not in sync (KIP-392). Followers do this too: some clients stay with one in spite of
 * its errors.
 */
export class ReadReplicas {
  readonly #client: Pick<KafkaClient, 'session' | 'brokers'>;
  readonly #with: ReadReplicasComponents;
  /** The time of each log's last check, oldest first. */
  readonly #checkedMs = { wanted: new Map<string, number>(), failed: new Map<string, number>() };

  constructor(client: Pick<KafkaClient, 'session' | 'brokers'>, components: ReadReplicasComponents) {
    this.#client = client;
    this.#with = components;
  }

  /** Only a consumer whose rack is the zone of a node is sent anywhere. */
  isZone(rack: string): boolean {
    return rack !== '' && [...this.#with.node.zones.values()].includes(rack);
  }

  /** Finds the logs of a Fetch that another broker should serve. */
  forWanted(logs: readonly string[], zone: string): Promise<Redirects> {
    const { self, node, zoneReaders } = this.#with;
    const { isLeaving } = zoneReaders;
    if (isLeaving) this.#checkedMs.wanted.clear();
    return this.#check(logs, this.#checkedMs.wanted, (location, known) => {
      const inSync = inSyncAmong(location.nodes, location.group, known);
      const usable = inSync.filter((each) => (each === self ? !isLeaving : known.brokers.has(each)));
      const near = usable.filter((each) => node.zones.get(each) === zone);
      const best = near.length > 0 ? near : usable;
      return best.includes(self) ? undefined : (best.find((each) => each === location.leader) ?? best[0]);
    });
  }

  /**
   * Finds other brokers for logs that this node has failed to read. As a last resort it names one
   * that seems to be down, because all others seem so to a node that is cut off.
   */
  forFailed(logs: readonly string[]): Promise<Redirects> {
    const { self } = this.#with;
    return this.#check(logs, this.#checkedMs.failed, ({ nodes, leader }, { brokers }) => {
      if (leader === self) return undefined;
      const others = nodes.filter((each) => each !== self && this.#client.brokers.idOf(each));
      return others.find((each) => each === leader) ?? others.find((each) => brokers.has(each)) ?? others[0];
    });
  }

  async #check(
    logs: readonly string[],
    checkedMs: Map<string, number>,
    choose: (location: LogLocation, known: KnownNodes) => string | undefined,
  ): Promise<Redirects> {
    const { session, brokers } = this.#client;
    const redirects = new Map<string, number>();
    const due = this.#takeDue(logs, checkedMs);
    if (due.length === 0) return redirects;
    const [locations, replicas] = await Promise.all([
      session.locate(due, { isForAppend: false }),
      knownReplicas(this.#client, this.#with),
    ]);
    const known = { ...replicas, brokers: brokers.all() };
    for (const [at, location] of locations.entries()) {
      const chosen = location instanceof ApiError ? undefined : choose(location, known);
      if (chosen !== undefined) redirects.set(due[at]!, known.idOf(chosen)!);
    }
    return redirects;
  }

  #takeDue(logs: readonly string[], checkedMs: Map<string, number>): readonly string[] {
    const nowMs = this.#with.clock.monotonicMs();
    for (const [log, atMs] of checkedMs) {
      if (nowMs - atMs < checkEveryMs) break;
      checkedMs.delete(log);
    }
    const due = logs.filter((log) => !checkedMs.has(log));
    for (const log of due) checkedMs.set(log, nowMs);
    return due;
  }
}
