import kafka from 'kafkajs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';
import { connected, kafkajs, sessionOn } from '../kafka/clients.js';

const week = 7 * 86_400_000;
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1, kafka: true, settings: { 'new-log-retention.max-age': '7 d' } });
});
afterAll(() => cluster.stop());

const logs = () => sessionOn(cluster.agents.get('n1')!).logs;
const admin = () => connected(kafkajs(cluster.kafkaBrokers).admin());
const retentionOf = async (topic: string) => (await logs().partitioned.describe(topic)).partitioned.settings.retention;

it('applies to a new log, and not to `default`', async () => {
  expect((await logs().create('plain')).settings.retention).toEqual({ maxAgeMs: week });
  expect((await logs().describe('default')).log.settings.retention).toEqual({});
});

it('applies to a topic that its first use creates', async () => {
  const client = kafkajs(cluster.kafkaBrokers);
  const producer = await connected(client.producer({ createPartitioner: kafka.Partitioners.DefaultPartitioner }));
  await producer.send({ topic: 'first-use', messages: [{ value: 'tea' }] });
  expect(await retentionOf('first-use')).toEqual({ maxAgeMs: week });
});

it('applies to CreateTopics, and stays when AlterConfigs replaces all settings', async () => {
  const client = await admin();
  const topics = [{ topic: 'orders' }, { topic: 'ledger', configEntries: [{ name: 'retention.ms', value: '-1' }] }];
  await client.createTopics({ topics, waitForLeaders: false, timeout: 60_000 });
  const both = () => Promise.all(topics.map(({ topic }) => retentionOf(topic)));
  expect(await both()).toEqual([{ maxAgeMs: week }, {}]);
  const configEntries = [{ name: 'max.message.bytes', value: '1000' }];
  const resources = topics.map(({ topic }) => ({ type: kafka.ConfigResourceTypes.TOPIC, name: topic, configEntries }));
  await client.alterConfigs({ resources, validateOnly: false });
  expect(await both()).toEqual([{ maxAgeMs: week }, {}]);
});

it("is the broker's log.retention.ms", async () => {
  const client = await admin();
  const { brokers } = await client.describeCluster();
  const configNames = ['log.retention.bytes', 'log.retention.ms'];
  const broker = { type: kafka.ConfigResourceTypes.BROKER, name: `${brokers[0]!.nodeId}`, configNames };
  const { resources } = await client.describeConfigs({ resources: [broker], includeSynonyms: false });
  expect(resources[0]!.configEntries.map(({ configValue }) => configValue)).toEqual(['-1', `${week}`]);
});
