import { once } from 'node:events';
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';
import { connected, kafkajs } from './clients.js';

// Java's client no longer has these versions, but kafkajs can encode and decode them.
const { requests } = createRequire(import.meta.url)('kafkajs/src/protocol/requests');

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1, kafka: true });
});
afterAll(() => cluster.stop());

/** @throws if the answer has an error code */
async function send(api: string, version: number, fields: object): Promise<unknown> {
  const { request, response } = requests[api].protocol({ version })(fields);
  const { buffer: body } = await request.encode();
  // The length, the key, the version, a correlation id and an empty client id.
  const header = Buffer.alloc(14);
  header.writeInt32BE(10 + body.length);
  header.writeInt16BE(request.apiKey, 4);
  header.writeInt16BE(version, 6);
  const socket = connect(Number(cluster.kafkaBrokers[0]!.split(':')[1]), '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  socket.write(Buffer.concat([header, body]));
  await once(socket, 'connect');
  let answer = Buffer.alloc(0);
  for await (const chunk of socket) {
    answer = Buffer.concat([answer, chunk]);
    if (answer.length >= 4 && answer.length >= 4 + answer.readInt32BE()) break;
  }
  return await response.parse(await response.decode(answer.subarray(8)));
}

it.each([0, 1])('creates a topic with version %i, and describes and deletes it with 0', async (version) => {
  const topic = `old-${version}`;
  const topics = [{ topic, numPartitions: 2, configEntries: [{ name: 'retention.ms', value: '60000' }] }];
  expect(await send('CreateTopics', version, { topics })).toMatchObject({ topicErrors: [{ topic, errorCode: 0 }] });
  const resources = [{ type: 2, name: topic, configNames: ['cleanup.policy', 'retention.ms'] }];
  const configEntries = [
    { configName: 'cleanup.policy', configValue: 'delete', isDefault: true, isSensitive: false },
    { configName: 'retention.ms', configValue: '60000', isDefault: false, isSensitive: false },
  ];
  expect(await send('DescribeConfigs', 0, { resources })).toMatchObject({ resources: [{ configEntries }] });
  expect(await send('DeleteTopics', 0, { topics: [topic] })).toMatchObject({ topicErrors: [{ topic, errorCode: 0 }] });
});

it('commits an offset with version 1', async () => {
  const admin = await connected(kafkajs(cluster.kafkaBrokers).admin());
  const [groupId, topic] = ['old', 'committed'];
  await admin.createTopics({ topics: [{ topic }] });
  // Waits for the coordinator.
  await admin.fetchOffsets({ groupId, topics: [topic] });
  const topics = [{ topic, partitions: [{ partition: 0, offset: '0', metadata: 'note' }] }];
  await send('OffsetCommit', 1, { groupId, groupGenerationId: -1, memberId: '', topics });
  expect(await admin.fetchOffsets({ groupId, topics: [topic] })).toEqual(topics);
});
