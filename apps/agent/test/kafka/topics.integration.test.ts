import { errorCodes } from '@commitlog/kafka';
import type { Brokers } from '@commitlog/kafka-broker';
import { Topics, topicAdministrationHandlers, topicConfigsHandlers } from '@commitlog/kafka-broker';
import { encodeBatch } from '@commitlog/record';
import { nodeClock } from '@commitlog/runtime/node';
import { Admin, Consumer } from '@platformatic/kafka';
import kafka, { type ITopicConfig } from 'kafkajs';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster({ kafka: true, settings: { 'kafka.auto-create': false } });
});
afterAll(() => cluster.stop());

const topicType = 2;
const session = (node = 'n1') => sessionOn(cluster.agents.get(node)!);
const admin = () => connected(kafkajs(cluster.kafkaBrokers).admin());
const producer = () =>
  connected(kafkajs(cluster.kafkaBrokers).producer({ createPartitioner: kafka.Partitioners.DefaultPartitioner }));
const entriesOf = (configs: Record<string, string>) =>
  Object.entries(configs).map(([name, value]) => ({ name, value }));
const settingsOf = async (name: string) => (await session().logs.partitioned.describe(name)).partitioned.settings;

function platformatic(): Admin {
  const client = new Admin({ clientId: 'test', bootstrapBrokers: cluster.kafkaBrokers, timeout: 60_000 });
  onTestFinished(() => client.close());
  return client;
}

async function create(topic: string, configs: Record<string, string> = {}, more: Partial<ITopicConfig> = {}) {
  const topics = [{ topic, configEntries: entriesOf(configs), ...more }];
  return await (await admin()).createTopics({ topics, waitForLeaders: false, timeout: 60_000 });
}

/** The settings that differ from the defaults. */
async function configsOf(resourceName: string) {
  const [found] = await platformatic().describeConfigs({ resources: [{ resourceType: topicType, resourceName }] });
  const own = found!.configs.filter(({ configSource }) => configSource === 1);
  return Object.fromEntries(own.map(({ name, value }) => [name, value]));
}

type Outcome = { errorCode?: number };
type Answer = Record<'topics' | 'responses' | 'results', (Outcome & { partitions: Outcome[] })[]>;

/** The handlers on one node, for requests that clients refuse to send, or with a policy. */
function handlersOn(name: string, mayUse: (log: string, actions?: readonly string[]) => boolean = () => true) {
  const { node } = cluster.agents.get(name)!;
  const [principal, { signal }] = [{ kind: 'client', subject: 'shop' } as const, new AbortController()];
  const caller = { principal, mayUse, signal, timesForwarded: 0, deadlineMs: Number.POSITIVE_INFINITY };
  const session = node.broker.session(caller);
  const topics = new Topics(session.names, {
    signal: caller.signal,
    clusterId: node.identity.clusterId,
    clock: nodeClock,
  });
  const client = { caller, topics, session, host: '', brokers: {} as Brokers };
  const creation = { atFirstUse: 'nothing', partitions: 1, retention: {} } as const;
  const components = { broker: node.broker, clock: nodeClock, batchBytesMax: () => 1000, creation };
  const handlers = { ...topicAdministrationHandlers(client, components), ...topicConfigsHandlers(client, components) };
  return async (api: keyof typeof handlers, request: object) =>
    (await handlers[api]!({ timeoutMs: 60_000, ...request } as never, {} as never)) as unknown as Answer;
}

const newTopic = (name: string, more = {}) => {
  return { name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [], ...more };
};
const assigned = (...all: number[][]) => all.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
const codesOf = (answers: Outcome[]) =>
  answers.map(({ errorCode = 0 }) => Object.entries(errorCodes).find(([, code]) => code === errorCode)![0]);

it('takes the numbers of partitions and replicas from assignments', async () => {
  const replicaAssignment = [1, 0].map((partition) => ({ partition, replicas: [partition + 1] }));
  expect(await create('assigned', {}, { replicaAssignment })).toBe(true);
  const { partitioned } = await session().logs.partitioned.describe('assigned');
  expect(partitioned).toMatchObject({ count: 2, settings: { replicas: 1 } });
});

it('creates a partitioned log with the hash and the settings of Kafka', async () => {
  const name = `_${'x'.repeat(248)}`;
  const configs = { 'cleanup.policy': 'compact,delete', 'retention.ms': '60000', 'segment.bytes': '52428800' };
  expect(await create(name, configs, { numPartitions: 3, replicationFactor: 2 })).toBe(true);
  expect((await session('n3').logs.partitioned.describe(name)).partitioned).toMatchObject({
    ...{ count: 3, hash: 'murmur2' },
    settings: { replicas: 3, retention: { maxAgeMs: 60_000 }, compaction: {} },
  });
  expect(await configsOf(name)).toEqual(configs);
  await (await producer()).send({ topic: name, messages: [{ key: 'a', value: 'tea', partition: 2 }] });
  expect(await session().bounds({ log: `${name}/2` })).toMatchObject({ endOffset: 1 });
  expect(await create(name, configs, { numPartitions: 3 })).toBe(false);
});

it('has defaults for new topics, and answers with their ids', async () => {
  const [created] = await platformatic().createTopics({ topics: ['defaults'], partitions: -1, replicas: -1 });
  const { partitioned } = await session().logs.partitioned.describe('defaults');
  expect(created).toMatchObject({ partitions: 1, replicas: 3, configuration: { 'retention.ms': '-1' } });
  expect(created!.id.replaceAll('-', '')).toBe(partitioned.id);
  expect(partitioned.settings).toEqual({ replicas: 3, retention: {} });
});

it.each([false, true])('refuses each bad topic of a request by itself (validateOnly: %s)', async (validateOnly) => {
  await session().logs.create('plain');
  const good = `good-${validateOnly}`;
  const expected = [
    [newTopic('plain'), 'TOPIC_ALREADY_EXISTS'],
    [newTopic('default'), 'TOPIC_ALREADY_EXISTS'],
    [newTopic('a/b'), 'INVALID_TOPIC_EXCEPTION'],
    [newTopic(''), 'INVALID_TOPIC_EXCEPTION'],
    [newTopic('x'.repeat(250)), 'INVALID_TOPIC_EXCEPTION'],
    [newTopic('none', { numPartitions: 0 }), 'INVALID_PARTITIONS'],
    [newTopic('many', { numPartitions: 1025 }), 'INVALID_PARTITIONS'],
    [newTopic('zero', { replicationFactor: 0 }), 'INVALID_REPLICATION_FACTOR'],
    [newTopic('six', { replicationFactor: 6 }), 'INVALID_REPLICATION_FACTOR'],
    [newTopic('skipped', { assignments: [{ partitionIndex: 1, brokerIds: [1] }] }), 'INVALID_REPLICA_ASSIGNMENT'],
    [newTopic('uneven', { assignments: assigned([1], [1, 2]) }), 'INVALID_REPLICA_ASSIGNMENT'],
    [newTopic('doubled', { assignments: assigned([1, 1]) }), 'INVALID_REPLICA_ASSIGNMENT'],
    [newTopic('nowhere', { assignments: assigned([]) }), 'INVALID_REPLICA_ASSIGNMENT'],
    [newTopic('both', { numPartitions: 2, assignments: assigned([1]) }), 'INVALID_REQUEST'],
    [newTopic('unknown', { configs: entriesOf({ colour: 'red' }) }), 'INVALID_CONFIG'],
    [newTopic(good), 'NONE'],
  ] as const;
  const topics = [...expected.map(([topic]) => topic), newTopic('twice'), newTopic('twice')];
  const answer = await handlersOn('n2')('CreateTopics', { topics, validateOnly });
  expect(codesOf(answer.topics)).toEqual([...expected.map(([, code]) => code), 'INVALID_REQUEST']);
  expect((await (await admin()).listTopics()).includes(good)).toBe(!validateOnly);
});

it('tells all but one of several racing creators that the topic exists', async () => {
  const request = { topics: [newTopic('raced', { numPartitions: 20 })] };
  const answers = await Promise.all(['n1', 'n2', 'n3'].map((node) => handlersOn(node)('CreateTopics', request)));
  const codes = codesOf(answers.flatMap(({ topics }) => topics));
  expect(codes.sort()).toEqual(['NONE', 'TOPIC_ALREADY_EXISTS', 'TOPIC_ALREADY_EXISTS']);
});

it('deletes topics by name and by id, but never a later one with the name', async () => {
  await session().logs.create('gone-plain');
  await create('gone');
  const { id: topicId } = (await session().logs.partitioned.describe('gone')).partitioned;
  await (await admin()).deleteTopics({ topics: ['gone', 'gone-plain'], timeout: 60_000 });
  expect((await (await admin()).listTopics()).filter((name) => name.startsWith('gone'))).toEqual([]);
  await create('gone');
  const { id } = (await session('n2').logs.partitioned.describe('gone')).partitioned;
  const topics = [topicId, id].map((each) => ({ name: null, topicId: each }));
  const { responses } = await handlersOn('n2')('DeleteTopics', { topics: [...topics, { name: 'gone' }] });
  expect(codesOf(responses)).toEqual(['UNKNOWN_TOPIC_ID', 'NONE', 'UNKNOWN_TOPIC_OR_PARTITION']);
  expect(responses[1]).toEqual({ name: 'gone', topicId: id });
});

it('deletes records, and reports the new start', async () => {
  await create('trimmed');
  await create('keys', { 'cleanup.policy': 'compact' });
  const sender = await producer();
  for (const _ of [1, 2]) await sender.send({ topic: 'trimmed', messages: [{ value: 'a' }, { value: 'b' }] });
  const trim = async (offset: bigint) => {
    const topics = [{ name: 'trimmed', partitions: [{ partition: 0, offset }] }];
    return (await platformatic().deleteRecords({ topics }))[0]!.partitions[0]!.lowWatermark;
  };
  expect([await trim(3n), await trim(-1n)]).toEqual([3n, 4n]);
  const at = (partitionIndex: number, offset: number) => ({ partitionIndex, offset });
  const topics = [
    { name: 'trimmed', partitions: [at(0, 5), at(0, -2), at(1, 0)] },
    { name: 'keys', partitions: [at(0, 0)] },
  ];
  const answer = await handlersOn('n3')('DeleteRecords', { topics });
  expect(codesOf(answer.topics.flatMap(({ partitions }) => partitions))).toEqual([
    ...['OFFSET_OUT_OF_RANGE', 'OFFSET_OUT_OF_RANGE', 'UNKNOWN_TOPIC_OR_PARTITION', 'POLICY_VIOLATION'],
  ]);
});

it('replaces all settings by AlterConfigs, but keeps a topic compacted', async () => {
  await create('replaced', { 'cleanup.policy': 'compact', 'segment.ms': '1000' });
  const alter = async (configs: Record<string, string>, validateOnly = false) => {
    const resources = [{ type: topicType, name: 'replaced', configEntries: entriesOf(configs) }];
    await (await admin()).alterConfigs({ resources, validateOnly });
  };
  await expect(alter({ 'retention.ms': '5000' })).rejects.toMatchObject({ type: 'INVALID_CONFIG' });
  const configs = { 'cleanup.policy': 'compact', 'delete.retention.ms': '5000' };
  await alter(configs);
  await alter({ 'cleanup.policy': 'compact' }, true);
  expect(await configsOf('replaced')).toEqual(configs);
  expect((await settingsOf('replaced')).compaction).toEqual({ tombstoneMs: 5000 });
});

it('makes a topic compacted by AlterConfigs, and ends its retention', async () => {
  await create('later', { 'retention.ms': '60000' });
  await (await producer()).send({ topic: 'later', messages: [{ value: 'no key' }, { key: 'a', value: '0' }] });
  const configEntries = entriesOf({ 'cleanup.policy': 'compact', 'retention.ms': '60000' });
  const alter = async (name: string) =>
    (await admin()).alterConfigs({ resources: [{ type: topicType, name, configEntries }], validateOnly: false });
  await alter('later');
  expect((await settingsOf('later')).retention).toEqual({});
  const last = await vi.waitFor(() => compactAfter('later', []), { timeout: 30_000 });
  expect(last).toMatchObject({ recordsAfter: 2 });
  await session().logs.create('expiring', {}, { ttlSeconds: 600 });
  await expect(alter('expiring')).rejects.toMatchObject({ type: 'INVALID_CONFIG' });
});

it('reports the policy of a topic that another protocol has made compacted', async () => {
  await create('other-way', { 'cleanup.policy': 'delete' });
  await session().logs.partitioned.change('other-way', { compaction: {} }, { enablesCompaction: true });
  expect(await configsOf('other-way')).toEqual({ 'cleanup.policy': 'compact' });
});

it('edits single settings, and applies a retention only while the policy has "delete"', async () => {
  await create('edited', { 'cleanup.policy': 'compact', 'retention.ms': '60000', 'segment.ms': '1000' });
  const edit = (name: string, configOperation: 0 | 1 | 2 | 3, value = '') => {
    const resources = [
      { resourceType: topicType, resourceName: 'edited', configs: [{ name, configOperation, value }] },
    ];
    return platformatic().incrementalAlterConfigs({ resources } as never);
  };
  await edit('cleanup.policy', 2, 'delete');
  expect((await settingsOf('edited')).retention).toEqual({ maxAgeMs: 60_000 });
  await edit('cleanup.policy', 3, 'delete');
  expect((await settingsOf('edited')).retention).toEqual({});
  await edit('segment.ms', 1);
  await edit('confluent.tier.enable', 1);
  const refusal = await edit('cleanup.policy', 1).catch((error) => error.findBy('apiId', 'INVALID_CONFIG'));
  expect(refusal?.serverErrorMessage).toContain('cannot be turned off');
  expect(await configsOf('edited')).toEqual({ 'cleanup.policy': 'compact', 'retention.ms': '60000' });
});

it('loses no edit of a plain log when several nodes change it at once', async () => {
  await session().logs.create('shared', { retention: { maxBytes: 9 } });
  const names = ['segment.ms', 'flush.ms', 'retention.ms'];
  const edits = names.map((name, at) => {
    const resource = {
      resourceType: topicType,
      resourceName: 'shared',
      configs: [{ name, configOperation: 0, value: '7' }],
    };
    return handlersOn(`n${at + 1}`)('IncrementalAlterConfigs', { resources: [resource] });
  });
  await Promise.all(edits);
  expect(await configsOf('shared')).toEqual({
    'retention.bytes': '9',
    ...Object.fromEntries(names.map((name) => [name, '7'])),
  });
});

it('describes the settings of a broker that were asked for', async () => {
  const configNames = ['default.replication.factor', 'num.partitions'];
  const request = { resources: [{ type: 4, name: '1', configNames }], includeSynonyms: true };
  const { resources } = await (await admin()).describeConfigs(request);
  expect(resources[0]!.configEntries).toMatchObject([{ configValue: '3', readOnly: true }, { configValue: '1' }]);
});

it('refuses a record without a key in a compacted topic, on every way in and every node', async () => {
  await create('state', { 'cleanup.policy': 'compact' });
  const sender = await producer();
  await sender.send({ topic: 'state', messages: [{ key: '', value: null }] });
  const messages = [{ key: 'a', value: 'tea' }, { value: 'tea' }];
  await expect(sender.send({ topic: 'state', messages })).rejects.toMatchObject({ type: 'INVALID_RECORD' });
  const [log, value] = ['state/0', Buffer.from('tea')];
  const refusal = { code: 'INVALID_REQUEST', metadata: { problem: 'no-key' } };
  for (const each of [...cluster.agents.keys()].map(session)) {
    await expect(each.append({ log }, encodeBatch([{ value }]))).rejects.toMatchObject(refusal);
    await expect(each.appendValue({ log }, value)).rejects.toMatchObject(refusal);
    const request = { contentType: 'application/octet-stream' };
    await expect(each.streams.append(log, { ...request, records: [{ value }] })).rejects.toMatchObject(refusal);
    await each.streams.append(log, { ...request, records: [{ key: value, value }] });
  }
  expect(await session().bounds({ log })).toMatchObject({ endOffset: 4 });
});

/** Sends each pair as a batch of its own, and compacts the topic. */
async function compactAfter(topic: string, pairs: [string, string | null][]) {
  const sender = await producer();
  for (const [key, value] of pairs) await sender.send({ topic, messages: [{ key, value }] });
  const [call, { logs }] = [{ log: `${topic}/0` }, session()];
  const { since } = await logs.compact(call);
  await expect.poll(async () => (await logs.compact(call, { since })).isDone).toBe(true);
  return (await logs.compact(call, { onlyStatus: true })).last;
}

it('fetches and finds offsets across the gaps of a compacted topic', async () => {
  await create('gaps', { 'cleanup.policy': 'compact' });
  const last = await compactAfter('gaps', [
    ['a', '0'],
    ['b', '1'],
    ['a', '2'],
    ['c', '3'],
    ['a', '4'],
    ['c', null],
  ]);
  expect(last).toMatchObject({ recordsAfter: 3, tombstones: 1 });
  for (const address of cluster.kafkaBrokers) {
    const wire = await wireTo(address);
    const offsets = await Promise.all([-2, -1, 0].map(async (time) => (await wire.offsetAt('gaps', time)).offset));
    expect(offsets).toEqual([0, 6, 1]);
    for (const [offset, values] of [
      [0, ['1', '4', 'null']],
      [2, ['4', 'null']],
      [5, ['null']],
    ] as const) {
      expect(await wire.fetch('gaps', [offset])).toEqual([{ errorCode: 0, end: 6, stable: 6, values }]);
    }
  }
});

it('keeps records for min.compaction.lag.ms, and tombstones for delete.retention.ms', async () => {
  const pairs: [string, string | null][] = [
    ['a', '0'],
    ['a', null],
    ['b', '2'],
  ];
  await create('young', { 'cleanup.policy': 'compact', 'min.compaction.lag.ms': '3600000' });
  expect(await compactAfter('young', pairs)).toMatchObject({ recordsAfter: 3, heldBack: 1 });
  await create('brief', { 'cleanup.policy': 'compact', 'delete.retention.ms': '0' });
  await compactAfter('brief', pairs);
  expect(await compactAfter('brief', [['b', '3']])).toMatchObject({ recordsAfter: 1, tombstones: 0 });
});

it('enforces max.message.bytes and message.timestamp.type', async () => {
  await create('ruled', { 'max.message.bytes': '200', 'message.timestamp.type': 'LogAppendTime' });
  const sender = await producer();
  const send = (value: string) => sender.send({ topic: 'ruled', messages: [{ value, timestamp: '1000' }] });
  await expect(send('x'.repeat(200))).rejects.toMatchObject({ type: 'MESSAGE_TOO_LARGE' });
  const [sent] = await send('tea');
  expect(Number(sent!.logAppendTime)).toBeGreaterThan(1000);
  const consumer = new Consumer({ clientId: 'test', groupId: 'unused', bootstrapBrokers: cluster.kafkaBrokers });
  onTestFinished(() => consumer.close());
  const { id, partitions } = (await consumer.metadata({ topics: ['ruled'] })).topics.get('ruled')!;
  const from = { partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000, currentLeaderEpoch: -1, lastFetchedEpoch: -1 };
  const fetched = await consumer.fetch({ node: partitions[0]!.leader, topics: [{ topicId: id, partitions: [from] }] });
  expect(fetched.responses[0]!.partitions[0]!.records![0]!.maxTimestamp).toBe(BigInt(sent!.logAppendTime!));
});

it.each([
  ['without a rule', () => false],
  ['without "admin"', (_log: string, actions: readonly string[] = []) => actions.includes('consume')],
  ['with "admin" for one partition', (log: string) => log === 'guarded/0'],
])('lets a client %s change nothing', async (_who, mayUse) => {
  await create('guarded', {}, { numPartitions: 2 });
  const send = handlersOn('n1', mayUse);
  const resources = [{ resourceType: topicType, resourceName: 'guarded', configs: [] }];
  const partitions = [{ partitionIndex: 1, offset: 0 }];
  const topics = ['guarded', 'unborn'].map((name) => newTopic(name, { numPartitions: 2 }));
  const answers = [
    ...(await send('CreateTopics', { topics })).topics,
    ...(await send('CreateTopics', { topics, validateOnly: true })).topics,
    ...(await send('DeleteTopics', { topics: [{ name: 'guarded' }] })).responses,
    ...(await send('DeleteRecords', { topics: [{ name: 'guarded', partitions }] })).topics[0]!.partitions,
    ...(await send('AlterConfigs', { resources })).responses,
    ...(await send('IncrementalAlterConfigs', { resources })).responses,
  ];
  expect(codesOf(answers)).toEqual(Array(8).fill('TOPIC_AUTHORIZATION_FAILED'));
});

it('does not tell a client without a rule whether a topic exists', async () => {
  const resources = ['default', 'missing'].map((resourceName) => ({ resourceType: topicType, resourceName }));
  const { results } = await handlersOn('n1', () => false)('DescribeConfigs', { resources });
  expect(codesOf(results)).toEqual(['TOPIC_AUTHORIZATION_FAILED', 'TOPIC_AUTHORIZATION_FAILED']);
});

it('adds partitions, and refuses as Kafka does', async () => {
  await create('growing', {}, { numPartitions: 2 });
  await create('keys', { 'cleanup.policy': 'compact' });
  const grow = async (wanted: object, call = handlersOn('n2')) => {
    const topics = [{ name: 'growing', count: 4, assignments: null, ...wanted }];
    return codesOf((await call('CreatePartitions', { topics, validateOnly: true })).results)[0];
  };
  for (const wanted of [{ count: 2 }, { count: -1 }, { count: 1025 }, { name: 'keys' }, { name: 'default' }]) {
    expect(await grow(wanted)).toBe('INVALID_PARTITIONS');
  }
  expect(await grow({ name: 'absent' })).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(await grow({ assignments: assigned([1, 2, 3]) })).toBe('INVALID_REPLICA_ASSIGNMENT');
  expect(await grow({ assignments: assigned([1, 2, 3], [3, 2, 1]) })).toBe('NONE');
  const limited = handlersOn('n2', (log) => log !== 'growing/3');
  expect(await grow({}, limited)).toBe('TOPIC_AUTHORIZATION_FAILED');

  await (await admin()).createPartitions({ topicPartitions: [{ topic: 'growing', count: 3 }], timeout: 60_000 });
  const { partitioned } = await session().logs.partitioned.describe('growing');
  expect(partitioned).toMatchObject({ count: 3, earlierCounts: [2] });
});
