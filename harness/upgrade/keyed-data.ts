import { kafkajsOf, patientKafkajs } from '../cluster/kafka-access.js';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { CompactedLog } from './compacted-log.js';
import { KafkaTopics } from './kafka-topics.js';
import type { BackedUpData } from './old-backup.js';
import { PlacedKeys } from './placed-keys.js';

/** A compacted log, Kafka's topics and a group. */
export class KeyedData implements BackedUpData {
  readonly #compacted: CompactedLog;
  readonly #topics: KafkaTopics;
  readonly #placed: PlacedKeys;

  private constructor(compacted: CompactedLog, topics: KafkaTopics, placed: PlacedKeys) {
    this.#compacted = compacted;
    this.#topics = topics;
    this.#placed = placed;
  }

  /** @param release the directory of a release that has compaction, and that all nodes run */
  static async write(cluster: ProcessCluster, release: string): Promise<KeyedData> {
    const compacted = await CompactedLog.start(cluster, release);
    const topics = await KafkaTopics.start(await kafkajsOf(cluster, patientKafkajs));
    return new KeyedData(compacted, topics, await PlacedKeys.start(cluster, release));
  }

  async work(): Promise<void> {
    await this.#compacted.work();
    await this.#topics.work();
    await this.#placed.work();
  }

  async finish(): Promise<void> {
    await this.#compacted.finish();
    await this.#topics.finish();
    await this.#placed.finish();
  }

  async requireRestored(restored: ProcessCluster): Promise<void> {
    await this.#compacted.requireRestored(restored);
    await KafkaTopics.requireRestored(await kafkajsOf(restored, patientKafkajs));
  }
}
