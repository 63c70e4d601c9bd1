import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { kafkajsOf, patientKafkajs } from '../cluster/kafka-access.js';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { CompactedLog } from './compacted-log.js';
import { KafkaTopics } from './kafka-topics.js';
import { currentRelease, programOf, runRelease } from './release.js';

const backup = 'keyed-backup';

/** A compacted log, Kafka's topics and a group, and the old release's backup of them. */
export class KeyedData {
  readonly #cluster: ProcessCluster;
  readonly #compacted: CompactedLog;
  readonly #topics: KafkaTopics;

  private constructor(cluster: ProcessCluster, compacted: CompactedLog, topics: KafkaTopics) {
    this.#cluster = cluster;
    this.#compacted = compacted;
    this.#topics = topics;
  }

  /** @param release the directory of a release that has compaction, and that all nodes run */
  static async write(cluster: ProcessCluster, release: string): Promise<KeyedData> {
    const compacted = await CompactedLog.start(cluster, release);
    const topics = await KafkaTopics.start(await kafkajsOf(cluster, patientKafkajs));
    await runRelease(cluster, release, `backup ${backup}`);
    return new KeyedData(cluster, compacted, topics);
  }

  /** Call this while nodes of both releases run. */
  async work(): Promise<void> {
    await this.#compacted.work();
    await this.#topics.work();
  }

  /** Checks the data in the upgraded cluster, and removes it. */
  async finish(): Promise<void> {
    await this.#compacted.finish();
    await this.#topics.finish();
  }

  /** This release restores the backup, and serves it with a cluster of its own. */
  async requireRestored(): Promise<void> {
    const dir = join(this.#cluster.dir, 'restored');
    await mkdir(join(dir, 'data'), { recursive: true });
    const restored = await ProcessCluster.create({ dir, nodes: 1, program: programOf(currentRelease), hasKafka: true });
    try {
      await runRelease(restored, currentRelease, `restore ../${backup} data/n1 --node-id n1 --cluster-name faults`);
      await restored.startAll();
      await this.#compacted.requireRestored(restored);
      await KafkaTopics.requireRestored(await kafkajsOf(restored, patientKafkajs));
    } finally {
      await restored.stop();
    }
  }
}
