import { ApiChannel, ChannelCredentials, groupsV1 } from '@commitlog/api';
import { errorCodes } from '@commitlog/kafka';
import { encodeBatch } from '@commitlog/record';
import {
  deleteRecordsV2,
  describeProducersV0,
  describeTransactionsV0,
  listTransactionsV0,
  offsetFetchV8,
} from '@platformatic/kafka/apis';
import type { Kafka, Producer, ProducerConfig } from 'kafkajs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/index.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

const [uncommitted, committed] = [0, 1];
const highestTime = -3;
const patience = { timeout: 30_000 };
let cluster: TestCluster;
let kafka: Kafka;

beforeAll(async () => {
  cluster = await createTestCluster({ kafka: true });
  kafka = kafkajs(cluster.kafkaBrokers);
});
afterAll(() => cluster.stop());

const producerOf = (transactionalId: string, config?: ProducerConfig): Promise<Producer> =>
  connected(kafka.producer({ transactionalId, ...config }));

const send = (sender: Pick<Producer, 'send'>, topic: string, value: string) =>
  sender.send({ topic, messages: [{ partition: 0, value }] });

/** The records of a topic that a node has now. Each offset has one, or a gap marker of zeros. */
async function valuesAt(address: string, topic: string, isolation = committed): Promise<string[]> {
  const wire = await wireTo(address);
  const values: string[] = [];
  for (;;) {
    const [read] = await wire.fetch(topic, [values.length], { waitMs: 0, isolation });
    if (read!.values.length === 0) return values.filter((value) => !value.startsWith('\0'));
    values.push(...read!.values);
  }
}

async function expectOnAllNodes(topic: string, values: string[], isolation = committed): Promise<void> {
  for (const address of cluster.kafkaBrokers) {
    await expect.poll(() => valuesAt(address, topic, isolation), patience).toEqual(values);
  }
}

function coordinatorWire() {
  const agents = [...cluster.agents.values()];
  return wireTo(agents.find(({ node }) => node.system.isLeader)!.kafkaAddress!);
}

it('shows the records of all topics after a commit, and none after an abort', async () => {
  // Two of the nodes read this one from the third.
  await sessionOn([...cluster.agents.values()][0]!).logs.create('audit', { replicas: 1 });
  const producer = await producerOf('shop');
  for (const [value, outcome] of [
    ['a', 'commit'],
    ['b', 'abort'],
    ['c', 'commit'],
    ['d', 'abort'],
  ] as const) {
    const transaction = await producer.transaction();
    for (const topic of ['orders', 'audit']) await send(transaction, topic, value);
    await transaction[outcome]();
  }
  for (const topic of ['orders', 'audit']) {
    await expectOnAllNodes(topic, ['a', 'c']);
    await expectOnAllNodes(topic, ['a', 'b', 'c', 'd'], uncommitted);
  }
});

it('holds read_committed before an open transaction, and tells tools about it', async () => {
  const plain = await connected(kafka.producer());
  await send(plain, 'held', 'before');
  const transaction = await (await producerOf('slow')).transaction();
  await send(transaction, 'held', 'open');
  await send(plain, 'held', 'behind');
  await expectOnAllNodes('held', ['before', 'open', 'behind'], uncommitted);
  const waiting = [];
  for (const address of cluster.kafkaBrokers) {
    const wire = await wireTo(address);
    expect(await wire.fetch('held', [0])).toEqual([{ errorCode: 0, stable: 1, end: 3, values: ['before'] }]);
    expect(await wire.offsetAt('held', -1, committed)).toMatchObject({ offset: 1 });
    expect(await wire.offsetAt('held', -1, uncommitted)).toMatchObject({ offset: 3 });
    waiting.push(wire.fetch('held', [2]));
  }

  const { connection } = await coordinatorWire();
  const listed = await listTransactionsV0.api.async(connection, [], [], -1n, null);
  expect(listed.transactionStates).toContainEqual(
    expect.objectContaining({ transactionalId: 'slow', transactionState: 'Ongoing' }),
  );
  const [described] = (await describeTransactionsV0.api.async(connection, ['slow'])).transactionStates;
  expect(described).toMatchObject({ transactionState: 'Ongoing', topics: [{ topic: 'held', partitions: [0] }] });
  const { topics } = await describeProducersV0.api.async(connection, [{ name: 'held', partitionIndexes: [0] }]);
  expect(topics[0]!.partitions[0]!.activeProducers).toContainEqual(
    expect.objectContaining({ producerId: described!.producerId, currentTxnStartOffset: 1n }),
  );
  const trim = [{ name: 'held', partitions: [{ partitionIndex: 0, offset: 2n }] }];
  await expect(deleteRecordsV2.api.async(connection, trim, 30_000)).rejects.toMatchObject({
    response: { topics: [{ partitions: [{ errorCode: errorCodes.OFFSET_OUT_OF_RANGE }] }] },
  });

  await transaction.commit();
  for (const [read] of await Promise.all(waiting)) expect(read).toMatchObject({ stable: 3, values: ['behind'] });
});

it.each(['CreateTime', 'LogAppendTime'])('finds an open record by its %s only for read_uncommitted', async (type) => {
  const configEntries = [{ name: 'message.timestamp.type', value: type }];
  await (await connected(kafka.admin())).createTopics({ topics: [{ topic: type, numPartitions: 1, configEntries }] });
  const transaction = await (await producerOf(`timed-${type}`)).transaction();
  await send(transaction, type, 'open');
  const wire = await wireTo(cluster.kafkaBrokers[0]!);
  for (const time of [0, highestTime]) {
    expect(await wire.offsetAt(type, time, committed)).toMatchObject({ errorCode: 0, offset: -1 });
    expect(await wire.offsetAt(type, time, uncommitted)).toMatchObject({ errorCode: 0, offset: 0 });
  }
  await transaction.abort();
});

it('moves the offsets of a group only with a commit, and calls them unstable before', async () => {
  await send(await connected(kafka.producer()), 'input', 'x');
  const { connection } = await coordinatorWire();
  const fetchOffset = async (requireStable: boolean) => {
    const groups = [{ groupId: 'billing', memberEpoch: -1, topics: [{ name: 'input', partitionIndexes: [0] }] }];
    const response = await offsetFetchV8.api.async(connection, groups, requireStable).catch((error) => error.response);
    const { errorCode, committedOffset } = response.groups[0].topics[0].partitions[0];
    return errorCode === errorCodes.UNSTABLE_OFFSET_COMMIT ? 'unstable' : Number(committedOffset);
  };
  const producer = await producerOf('worker');
  for (const [offset, outcome, before] of [
    ['1', 'commit', -1],
    ['0', 'abort', 1],
  ] as const) {
    const transaction = await producer.transaction();
    const topics = [{ topic: 'input', partitions: [{ partition: 0, offset }] }];
    await transaction.sendOffsets({ consumerGroupId: 'billing', topics });
    expect([await fetchOffset(false), await fetchOffset(true)]).toEqual([before, 'unstable']);
    await transaction[outcome]();
    expect(await fetchOffset(true)).toBe(1);
  }
});

it('aborts the transaction of a replaced producer, and refuses its batches and its commit', async () => {
  const zombie = await (await producerOf('single')).transaction();
  await send(zombie, 'fenced', 'old');
  const successor = await (await producerOf('single')).transaction();
  await send(successor, 'fenced', 'new');
  await expect(send(zombie, 'fenced', 'late')).rejects.toMatchObject({ type: 'INVALID_PRODUCER_EPOCH' });
  await expect(zombie.commit()).rejects.toMatchObject({ type: 'INVALID_PRODUCER_EPOCH' });
  await successor.commit();
  await expectOnAllNodes('fenced', ['new']);
});

it('refuses a timeout above the limit', async () => {
  const producer = await producerOf('endless', { transactionTimeout: 3_600_001 });
  await expect(producer.transaction()).rejects.toMatchObject({ type: 'INVALID_TRANSACTION_TIMEOUT' });
});

/** A log with one replica, so that two nodes pass their reads on, and an id that the SDK gets. */
async function sdkCallsFor(...logs: string[]) {
  const [agent] = cluster.agents.values();
  for (const log of logs) await sessionOn(agent!).logs.create(log, { replicas: 1 });
  const channel = new ApiChannel(
    { target: agent!.address, deadlineMs: 60_000 },
    { credentials: ChannelCredentials.createInsecure() },
  );
  onTestFinished(() => channel.close());
  const calls = channel.client(groupsV1.GroupsDefinition);
  return { calls, transactionalId: (await calls.createTransactionalId({})).transactionalId };
}

it('hides a refused transaction of the SDK from read_uncommitted', async () => {
  const { calls, transactionalId } = await sdkCallsFor('ada', 'bob');
  // The condition of one log holds, so that log may get its half before the other one refuses.
  for (const [at, refusing] of ['ada', 'bob'].entries()) {
    const appends = await Promise.all(
      ['ada', 'bob'].map(async (log) => {
        const { offset } = await (await wireTo(cluster.kafkaBrokers[0]!)).offsetAt(log, -1);
        const expectedOffset = BigInt(log === refusing ? 99 : offset);
        return { log, expectedOffset, batch: encodeBatch([{ value: Buffer.from('half') }]) };
      }),
    );
    const refused = calls.appendAtomically({ transactionalId, number: BigInt(at + 1), attempt: 1, appends });
    await expect(refused).rejects.toMatchObject({ code: 'OFFSET_MISMATCH' });
  }
  const plain = await connected(kafka.producer());
  for (const topic of ['ada', 'bob']) {
    await send(plain, topic, 'closed');
    await expectOnAllNodes(topic, ['closed'], uncommitted);
  }
});

it('holds read_uncommitted before an open transaction of the SDK, until it commits', async () => {
  // No client can keep the SDK's transactions open, so kafkajs uses an id of the same form.
  const id = (await sdkCallsFor('mixed')).transactionalId.replace(/.{8}$/, '00000000');
  const ofKafka = await (await producerOf('visible')).transaction();
  await send(ofKafka, 'mixed', 'kafka');
  const ofSdk = await (await producerOf(id)).transaction();
  const timestamp = Date.now() + 60_000;
  await ofSdk.send({ topic: 'mixed', messages: [{ partition: 0, value: 'sdk', timestamp: `${timestamp}` }] });
  const waiting = [];
  for (const address of cluster.kafkaBrokers) {
    const wire = await wireTo(address);
    expect(await wire.offsetAt('mixed', -1, uncommitted)).toMatchObject({ offset: 2 });
    expect(await wire.offsetAt('mixed', timestamp, uncommitted)).toMatchObject({ errorCode: 0, offset: -1 });
    expect(await wire.fetch('mixed', [0], { isolation: uncommitted })).toMatchObject([{ end: 2, values: ['kafka'] }]);
    waiting.push(wire.fetch('mixed', [1], { isolation: uncommitted }));
  }
  await ofSdk.commit();
  for (const [read] of await Promise.all(waiting)) expect(read).toMatchObject({ values: ['sdk'] });
  await ofKafka.abort();
});

it('a log becomes one of JSON despite an aborted text, and stays so when that is repeated', async () => {
  const { logs } = sessionOn(cluster.agents.get('n1')!);
  const asJson = { contentType: 'application/json' };
  await logs.create('retyped');
  const producer = await producerOf('retyped');
  for (const [value, outcome] of [
    ['text', 'abort'],
    ['1', 'commit'],
  ] as const) {
    const transaction = await producer.transaction();
    await send(transaction, 'retyped', value);
    await transaction[outcome]();
  }
  await expect.poll(() => valuesAt(cluster.kafkaBrokers[0]!, 'retyped'), patience).toEqual(['1']);
  for (const _ of ['first', 'repeated'])
    expect((await logs.change('retyped', {}, asJson)).stream).toMatchObject(asJson);
});

it('a change to JSON is undone for a text in an open transaction, and changes nothing else', async () => {
  const { logs } = sessionOn(cluster.agents.get('n1')!);
  await logs.create('undecided');
  const transaction = await (await producerOf('undecided')).transaction();
  await send(transaction, 'undecided', 'text');
  const change = logs.change('undecided', { retention: { maxAgeMs: 1000 } }, { contentType: 'application/json' });
  await expect(change).rejects.toThrow('is not JSON');
  const { stream, settings } = (await logs.describe('undecided')).log;
  expect([stream?.contentType, settings.retention]).toEqual(['application/octet-stream', {}]);
  await transaction.abort();
});

it('the repetition of a stored text is acknowledged after its log has become one of JSON', async () => {
  const session = sessionOn(cluster.agents.get('n1')!);
  const call = { log: 'repeated-text' };
  await session.logs.create(call.log);
  const { producerId, producerEpoch } = await session.openProducer(call, { name: 'shop' });
  const append = (baseSequence: number) =>
    session.append(call, encodeBatch([{ value: Buffer.from('text') }], { producerId, producerEpoch, baseSequence }));
  await append(0);
  await session.logs.trim(call, 1);
  await session.logs.change(call.log, {}, { contentType: 'application/json' });
  expect(await append(0)).toMatchObject({ baseOffset: 0 });
  await expect(append(1)).rejects.toThrow('takes only JSON');
});
