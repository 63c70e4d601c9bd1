/** How checks prepare and inspect topics and groups, apart from the program that they check. */

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import kafkajs from 'kafkajs';
import { runCommand } from '../cluster/command-line.js';
import { whileConnected } from '../cluster/kafka-access.js';
import { within } from '../cluster/waiting.js';
import { waitMsMax } from './program.js';
import type { Server } from './target.js';

const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;

export async function administer<T>({ kafka }: Server, work: (admin: kafkajs.Admin) => Promise<T>): Promise<T> {
  return await whileConnected(kafka.admin(), work);
}

export async function createTopic(target: Server, topic: string, numPartitions: number): Promise<void> {
  const topics = [{ topic, numPartitions, replicationFactor: target.cluster.nodes.length }];
  await administer(target, (admin) => admin.createTopics({ topics, timeout: 30_000 }));
}

/** The partition of a key by murmur2, as in the Java client. */
export function partitionOf(key: string, partitions: number): number {
  const partitionMetadata = Array.from({ length: partitions }, () => ({})) as kafkajs.PartitionMetadata[];
  return createPartitioner()({ topic: '', partitionMetadata, message: { key, value: null } });
}

export async function send({ kafka }: Server, topic: string, messages: kafkajs.Message[]): Promise<void> {
  const producer = kafka.producer({ createPartitioner, idempotent: true });
  await whileConnected(producer, () => producer.send({ topic, messages }));
}

/** The records that a topic has now, for each partition. */
export async function recordsOf(target: Server, topic: string): Promise<kafkajs.KafkaMessage[][]> {
  const bounds = await administer(target, (admin) => admin.fetchTopicOffsets(topic));
  const records = bounds.map((): kafkajs.KafkaMessage[] => []);
  const isComplete = (): boolean =>
    bounds.every(({ partition, low, high }) => nextOffsetOf(records[partition]!, low) >= Number(high));
  if (isComplete()) return records;
  const consumer = target.kafka.consumer({ groupId: randomUUID(), maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic, fromBeginning: true });
  const read = new Promise<void>((resolve, reject) => {
    const eachBatch = async ({ batch }: kafkajs.EachBatchPayload): Promise<void> => {
      records[batch.partition]!.push(...batch.messages);
      if (isComplete()) resolve();
    };
    consumer.run({ autoCommit: false, eachBatch }).catch(reject);
  });
  try {
    await within(waitMsMax, `reading ${topic}`, read);
  } finally {
    await consumer.disconnect();
  }
  return records;
}

function nextOffsetOf(records: readonly kafkajs.KafkaMessage[], start: string): number {
  const last = records.at(-1);
  return last === undefined ? Number(start) : Number(last.offset) + 1;
}

/**
 * Compacts a topic, and checks that only the newest record of each key is left.
 *
 * @returns the number of records before and after
 */
export async function compact(target: Server, topic: string): Promise<{ before: number; after: number }> {
  const before = await recordsOf(target, topic);
  await runCommand(target.cluster, ['log', 'compact', topic]);
  const after = await recordsOf(target, topic);
  const shown = (records: readonly kafkajs.KafkaMessage[]) =>
    records.map(({ offset, key, value }) => [offset, key, value]);
  const newest = before.map((all) => all.filter((one) => one === all.findLast(({ key }) => key!.equals(one.key!))));
  assert.deepEqual(after.map(shown), newest.map(shown));
  return { before: before.flat().length, after: after.flat().length };
}

/** The committed offset for each partition; −1 if there is none. */
export async function committedOffsets(target: Server, groupId: string, topic: string): Promise<number[]> {
  const [found] = await administer(target, (admin) => admin.fetchOffsets({ groupId, topics: [topic] }));
  return found!.partitions.toSorted((a, b) => a.partition - b.partition).map(({ offset }) => Number(offset));
}
