import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { runCommand } from './command-line.js';
import { CompactedLog } from './compacted-log.js';
import { KafkaListeners, KafkaTopics } from './kafka-topics.js';
import { currentRelease, programOf } from './release.js';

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
  static async write(cluster: ProcessCluster, release: string, listeners: KafkaListeners): Promise<KeyedData> {
    const compacted = await CompactedLog.start(cluster, release);
    const topics = await KafkaTopics.start(await listeners.client(cluster));
    await runCommand(cluster, release, `backup ${backup}`);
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
    const listeners = await KafkaListeners.choose(['n1']);
    const settings = { program: programOf(currentRelease), flagsOf: listeners.flagsOf };
    const restored = await ProcessCluster.create(dir, ['n1'], settings);
    try {
      await runCommand(restored, currentRelease, `restore ../${backup} data/n1 --node-id n1 --cluster-name faults`);
      await restored.start(...restored.nodes);
      await restored.leader();
      await this.#compacted.requireRestored(restored);
      await KafkaTopics.requireRestored(await listeners.client(restored));
    } finally {
      await restored.stop();
    }
  }
}
