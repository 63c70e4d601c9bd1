import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import kafkajs, { type Admin, type Kafka } from 'kafkajs';
import { kafkajsOf, patientKafkajs, whileConnected } from '../cluster/kafka-access.js';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import type { StoredData, Writer } from './stored-data.js';

const groupId = 'audit';
/** The setting of each topic. */
const settingOf = {
  events: { name: 'retention.ms', value: '86400000' },
  states: { name: 'cleanup.policy', value: 'compact' },
};
const topics = Object.keys(settingOf);
const partitions = [0, 1];
/** Number of records that the old release writes to each partition. */
const firstCount = 2;

/**
 * Kafka's topics and a group, through an upgrade. Between the steps, the group's committed offsets
 * are one record before the end of each partition.
 */
export class KafkaTopics implements StoredData {
  readonly #kafka: Kafka;
  /** Number of records in each partition. */
  #count: number;

  private constructor(kafka: Kafka, count: number) {
    this.#kafka = kafka;
    this.#count = count;
  }

  static async write({ cluster }: Writer): Promise<KafkaTopics> {
    const kafka = await kafkajsOf(cluster, patientKafkajs);
    const wanted = Object.entries(settingOf).map(([topic, setting]) => ({
      ...{ topic, numPartitions: partitions.length, replicationFactor: 3 },
      configEntries: [setting],
    }));
    await whileConnected(kafka.admin(), (admin) => admin.createTopics({ topics: wanted }));
    const started = new KafkaTopics(kafka, 0);
    await started.#produce();
    while (started.#count < firstCount) await started.#advance();
    return started;
  }

  async requireRestored(_client: Commitlog, restored: ProcessCluster): Promise<void> {
    await new KafkaTopics(await kafkajsOf(restored, patientKafkajs), firstCount).finish();
  }

  /** Checks the topics and the committed offsets. The group then continues at these. */
  async work(): Promise<void> {
    await whileConnected(this.#kafka.admin(), async (admin) => {
      for (const [topic, { name, value }] of Object.entries(settingOf)) {
        const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: topic, configNames: [name] }];
        const described = await admin.describeConfigs({ resources, includeSynonyms: false });
        deepStrictEqual(described.resources[0]?.configEntries[0]?.configValue, value);
      }
      deepStrictEqual(await committedOffsets(admin), eachPartition(this.#count - 1));
    });
    await this.#advance();
  }

  /** Checks everything, including all records, and removes the topics. */
  async finish(): Promise<void> {
    await this.work();
    await this.#consume('all records', 0);
    await whileConnected(this.#kafka.admin(), (admin) => admin.deleteTopics({ topics }));
  }

  async #advance(): Promise<void> {
    await this.#consume(groupId, this.#count - 1);
    await this.#produce();
  }

  async #produce(): Promise<void> {
    const [key, value] = [`${this.#count}`, `record-${this.#count}`];
    const producer = this.#kafka.producer({
      idempotent: true,
      createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
    });
    await whileConnected(producer, async () => {
      // One partition per call. After a change of leader, kafkajs does not repeat the part of a
      // call whose new leader has already answered another part.
      for (const topic of topics) {
        for (const partition of partitions) {
          const [stored] = await producer.send({ topic, messages: [{ partition, key, value }] });
          deepStrictEqual(stored?.baseOffset, `${this.#count}`);
        }
      }
    });
    this.#count += 1;
  }

  /** A new member must get exactly the records from an offset on, and commits them. */
  async #consume(group: string, from: number): Promise<void> {
    const offsets = Array.from({ length: this.#count - from }, (_, at) => from + at);
    const expected = offsets.flatMap((offset) => eachPartition(`${offset} record-${offset}`));
    const found: string[] = [];
    await whileConnected(this.#kafka.consumer({ groupId: group, maxWaitTimeInMs: 100 }), async (consumer) => {
      await consumer.subscribe({ topics, fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ topic, partition, message: { offset, value } }) =>
          void found.push(`${topic}/${partition} ${offset} ${value}`),
      });
      await whileConnected(this.#kafka.admin(), (admin) =>
        until(`the group "${group}" has committed all records`, async () => {
          return `${await committedOffsets(admin, group)}` === `${eachPartition(this.#count)}`;
        }),
      );
    });
    deepStrictEqual(found.sort(), expected.sort());
  }
}

/** Lines such as `events/0 <text>`, sorted. */
function eachPartition(text: string | number): string[] {
  return topics.flatMap((topic) => partitions.map((partition) => `${topic}/${partition} ${text}`));
}

async function committedOffsets(admin: Admin, group = groupId): Promise<string[]> {
  const fetched = await admin.fetchOffsets({ groupId: group, topics });
  return fetched
    .flatMap(({ topic, partitions: found }) => found.map(({ partition, offset }) => `${topic}/${partition} ${offset}`))
    .sort();
}
