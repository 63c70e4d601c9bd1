import { errorCodes } from '@commitlog/kafka';
import kafka from 'kafkajs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { AgentSettings } from '../../src/index.js';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

const unknown = errorCodes.UNKNOWN_TOPIC_OR_PARTITION;
const warnings: string[] = [];
const logger = { debug() {}, info() {}, warn: (_: object, text: string) => void warnings.push(text), error() {} };
const warningsAbout = (name: string) => warnings.filter((text) => text.includes(`topic "${name}"`));

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster({ kafka: true, logger, settings: { 'kafka.partitions': 3, 'auto-create': true } });
});
afterAll(() => cluster.stop());

const session = (of = cluster) => sessionOn(of.agents.get('n1')!);
const use = async (name: string, of = cluster, mayCreate = true) =>
  (await (await wireTo(of.kafkaBrokers[0]!)).metadata([name], mayCreate)).topics[0]!;

async function nodeWith(settings: AgentSettings) {
  const single = await createTestCluster({ nodes: 1, kafka: true, logger, settings });
  onTestFinished(() => single.stop());
  return single;
}

it('creates a partitioned log at the first send, without a retry', async () => {
  const client = kafkajs(cluster.kafkaBrokers, { retry: { retries: 0 } });
  const producer = await connected(client.producer({ createPartitioner: kafka.Partitioners.DefaultPartitioner }));
  const sent = await producer.send({ topic: 'greetings', messages: [{ value: 'hello' }] });
  expect(sent).toMatchObject([{ errorCode: 0, baseOffset: '0' }]);
  const { partitioned } = await session().logs.partitioned.describe('greetings');
  expect(partitioned).toMatchObject({ count: 3, hash: 'murmur2' });
});

it('gives one topic to clients that create it at once through all nodes', async () => {
  const wires = await Promise.all([0, 1, 2, 3].flatMap(() => cluster.kafkaBrokers.map((address) => wireTo(address))));
  const topics = await Promise.all(wires.map(async (wire) => (await wire.metadata(['raced'], true)).topics[0]!));
  const partitions = [0, 1, 2].map((partitionIndex) => ({ partitionIndex, errorCode: 0 }));
  expect(topics).toMatchObject(wires.map(() => ({ errorCode: 0, topicId: topics[0]!.topicId, partitions })));
  expect(warningsAbout('raced')).toEqual([]);
});

it('creates nothing for a client that forbids it, or for an invalid or internal name', async () => {
  expect(await use('unwanted', cluster, false)).toMatchObject({ errorCode: unknown });
  expect(warningsAbout('unwanted')).toEqual([]);
  for (const name of ['a b', 'a/0']) expect((await use(name)).errorCode).toBe(errorCodes.INVALID_TOPIC_EXCEPTION);
  expect(await use('__consumer_offsets')).toMatchObject({ errorCode: unknown });
});

it('creates a deleted topic again, and keeps the deleted one', async () => {
  const { topicId } = await use('again');
  await session().logs.partitioned.delete('again');
  const created = await use('again');
  expect(created.errorCode).toBe(0);
  expect(created.topicId).not.toBe(topicId);
  expect(warningsAbout('again')).toEqual([expect.stringContaining('log undelete again --as')]);
  expect((await session().logs.partitioned.undelete('again', 'former')).id).toBe(topicId.replaceAll('-', ''));
});

it('leaves ordinary logs with the names of the partitions alone, and logs why', async () => {
  for (const index of [0, 1, 2]) await session().logs.create(`old/${index}`);
  expect(await use('old')).toMatchObject({ errorCode: unknown });
  expect(warningsAbout('old')).toEqual([expect.stringContaining('commitlog log adopt old')]);
});

it('keeps the name for the dead letters of a plain log', async () => {
  await session().logs.create('shipments');
  expect(await use('shipments.dead')).toMatchObject({ errorCode: unknown });
  expect(warningsAbout('shipments.dead')).toEqual([expect.stringContaining('kept for dead letters')]);
  await use('walking');
  expect(await use('walking.dead')).toMatchObject({ errorCode: 0 });
});

it('advises to undelete a deleted topic, instead of creating it', async () => {
  const single = await nodeWith({ 'kafka.auto-create': false });
  await session(single).logs.partitioned.open('mistake', { count: 2, settings: {} });
  await session(single).logs.partitioned.delete('mistake');
  expect(await use('mistake', single)).toMatchObject({ errorCode: unknown });
  expect(warningsAbout('mistake')).toEqual([expect.stringContaining('log undelete mistake`')]);
});

it('does not advise a topic that would hide the dead letters of partitions', async () => {
  const single = await nodeWith({ 'kafka.auto-create': false });
  await session(single).logs.partitioned.open('parcels', { count: 2, settings: {} });
  expect(await use('parcels.dead', single)).toMatchObject({ errorCode: unknown });
  expect(warningsAbout('parcels.dead')).toEqual([expect.stringContaining('would hide them')]);
});

it('creates a plain log with only auto-create', async () => {
  const single = await nodeWith({ 'kafka.auto-create': false, 'auto-create': true });
  expect(await use('plain', single)).toMatchObject({ errorCode: 0 });
  expect((await session(single).logs.describe('plain')).log.name).toBe('plain');
});

it('logs each refused name once, up to a limit', async () => {
  const single = await nodeWith({ 'kafka.auto-create': false });
  for (const _ of [1, 2]) expect(await use('missing', single)).toMatchObject({ errorCode: unknown });
  expect(warningsAbout('missing')).toEqual([expect.stringMatching(/log create missing .* kafka\.auto-create/)]);
  const names = Array.from({ length: 1010 }, (_, at) => `flood-${at}`);
  await (await wireTo(single.kafkaBrokers[0]!)).metadata(names, true);
  expect(warnings.filter((text) => text.includes('"flood-'))).toHaveLength(999);
  expect(warnings).toContainEqual(expect.stringContaining('no more are logged'));
});
