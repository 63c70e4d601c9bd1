import { once } from 'node:events';
import { connect } from 'node:net';
import { ApiError } from '@commitlog/api';
import { errorCodes } from '@commitlog/kafka';
import { encodeBatch } from '@commitlog/record';
import { Producer } from '@platformatic/kafka';
import kafka from 'kafkajs';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

const producerId = 2 ** 51 + 7;
let cluster: TestCluster;
let agents: Agent[];

beforeAll(async () => {
  const settings = { 'http.addr': '127.0.0.1:0' };
  cluster = await createTestCluster({ kafka: true, settings });
  agents = [...cluster.agents.values()];
});
afterAll(() => cluster.stop());

/** Creates a log on one node only, so that its leader never changes. */
async function singleLog(name: string) {
  const session = sessionOn(agents[0]!);
  await session.logs.create(name, { replicas: 1 });
  await session.append({ log: name }, encodeBatch([{ value: Buffer.from('first') }]));
  const { leader } = await session.leaderOf(name);
  const other = agents.find(({ node }) => node.identity.nodeId !== leader)!;
  return { session, leader: cluster.agents.get(leader!)!.kafkaAddress!, other: other.kafkaAddress! };
}

it('lists logs as topics, with the same brokers on every node', async () => {
  const { logs } = sessionOn(agents[0]!);
  await Promise.all([logs.create('plain'), logs.create('with/slash'), logs.partitioned.open('wide', { count: 120 })]);
  await logs.create('zebra');
  for (const address of cluster.kafkaBrokers) {
    const { brokers, topics } = await (await wireTo(address)).metadata(null);
    expect(brokers.map(({ host, port }) => `${host}:${port}`)).toEqual(cluster.kafkaBrokers);
    expect(brokers.map(({ nodeId }) => nodeId).sort((one, other) => one - other)).toEqual([1, 2, 3]);
    const counts = Object.fromEntries(topics.map(({ name, partitions }) => [name, partitions.length]));
    expect(counts).toEqual({ default: 1, plain: 1, wide: 120, zebra: 1 });
  }
});

it('keeps the order of pipelined batches, also through a node without a replica', async () => {
  const { other } = await singleLog('ordered');
  const wire = await wireTo(other);
  const values = Array.from({ length: 50 }, (_, at) => `${at}`);
  const results = await Promise.all(values.map((value) => wire.produce('ordered', 0, [value])));
  expect(results.map(({ offset }) => offset)).toEqual(values.map((_, at) => at + 1));
  const [read] = await wire.fetch('ordered', [1], { minBytes: 2 ** 20, waitMs: 0 });
  expect(read).toMatchObject({ end: 51, stable: 51 });
  expect(values.slice(0, read!.values.length)).toEqual(read!.values);
});

it('stores a repeated batch once, and refuses one after a gap, also in a new epoch', async () => {
  const { leader } = await singleLog('once');
  const wire = await wireTo(leader);
  const send = (sequence: number, id = producerId) => wire.produce('once', 0, ['a', 'b'], { id, sequence });
  expect([await send(0), await send(2), await send(0)].map(({ offset }) => offset)).toEqual([1, 3, 1]);
  const newEpoch = (await wireTo(leader)).produce('once', 0, ['c'], { id: producerId, epoch: 1, sequence: 4 });
  const gap = { errorCode: errorCodes.OUT_OF_ORDER_SEQUENCE_NUMBER, offset: -1 };
  expect(await Promise.all([send(6), newEpoch])).toMatchObject([gap, gap]);
  expect(await wire.offsetAt('once', -1)).toEqual({ errorCode: 0, offset: 5 });
});

it('lets an idempotent producer go on in a topic that was created again', async () => {
  const { session, other } = await singleLog('twice');
  const wire = await wireTo(other);
  const send = (sequence: number) => wire.produce('twice', 0, ['a'], { id: producerId, sequence });
  expect(await send(0)).toMatchObject({ errorCode: 0, offset: 1 });
  await session.logs.delete('twice');
  await singleLog('twice');
  expect(await Promise.all([send(1), send(2), send(1)])).toMatchObject([{ offset: 1 }, { offset: 2 }, { offset: 1 }]);
});

it('passes the batches of an idempotent producer on to the leader', async () => {
  const wire = await wireTo((await singleLog('elsewhere')).other);
  const sent = [0, 1].map((sequence) => wire.produce('elsewhere', 0, ['a'], { id: producerId, sequence }));
  expect(await Promise.all(sent)).toMatchObject([{ offset: 1 }, { offset: 2 }]);
});

it('answers a waiting Fetch when the first record of an empty log arrives', async () => {
  const session = sessionOn(agents[0]!);
  await session.logs.create('empty');
  const wire = await wireTo(cluster.kafkaBrokers[2]!);
  await vi.waitFor(
    async () => expect(await wire.fetch('empty', [0], { waitMs: 0 })).toMatchObject([{ end: 0 }]),
    60_000,
  );
  const waiting = wire.fetch('empty', [0]);
  await session.append({ log: 'empty' }, encodeBatch([{ value: Buffer.from('now') }]));
  expect(await waiting).toEqual([{ errorCode: 0, end: 1, stable: 1, values: ['now'] }]);
});

it('reads every partition whole when they exceed what a connection reads ahead', async () => {
  const session = sessionOn(agents[0]!);
  await session.logs.partitioned.open('large', { count: 40, settings: { replicas: 1 } });
  const logs = Array.from({ length: 40 }, (_, at) => `large/${at}`);
  const written = logs.map((log) => [0, 1, 2].map((at) => `${log} ${at} `.padEnd(100_000, '.')));
  const append = (log: string, value: string) => session.append({ log }, encodeBatch([{ value: Buffer.from(value) }]));
  await Promise.all(
    logs.map(async (log, at) => {
      for (const value of written[at]!) await append(log, value);
    }),
  );
  const wire = await wireTo(cluster.kafkaBrokers[0]!);
  const read = logs.map((): string[] => []);
  while (read.some(({ length }) => length < 3)) {
    // The limit is below the size of a batch.
    const partitions = await wire.fetch(
      'large',
      read.map(({ length }) => length),
      { maxBytes: read[0]!.length === 1 ? 10 : 2 ** 26 },
    );
    expect(partitions.filter(({ errorCode }) => errorCode !== 0)).toEqual([]);
    for (const [at, { values }] of partitions.entries()) read[at]!.push(...values);
  }
  expect(read.map((values) => values.map((value) => value.slice(0, 12)))).toEqual(
    written.map((values) => values.map((value) => value.slice(0, 12))),
  );
});

it('finds offsets by time, and refuses offsets and partitions that do not exist', async () => {
  const { session, other } = await singleLog('timed');
  const wire = await wireTo(other);
  const firstMs = (await session.logs.info({ log: 'timed' })).firstAppendTimeMs!;
  await vi.waitUntil(() => Date.now() > firstMs + 1);
  const { appendTime } = await session.append({ log: 'timed' }, encodeBatch([{ value: Buffer.from('second') }]));
  const times = [-2, -1, firstMs, appendTime, appendTime + 1];
  const offsets = [];
  for (const time of times) offsets.push((await wire.offsetAt('timed', time)).offset);
  expect(offsets).toEqual([0, 2, 0, 1, -1]);
  expect(await wire.fetch('timed', [3])).toMatchObject([{ errorCode: errorCodes.OFFSET_OUT_OF_RANGE }]);
  expect((await wire.fetch('timed', [0, 0]))[1]).toMatchObject({ errorCode: errorCodes.UNKNOWN_TOPIC_OR_PARTITION });
});

it('does not serve the records of a deleted topic under its name', async () => {
  const { session, leader } = await singleLog('again');
  const wire = await wireTo(leader);
  await wire.produce('again', 0, ['old']);
  await wire.fetch('again', [0], { maxBytes: 1 });
  await session.logs.delete('again');
  await singleLog('again');
  await session.append({ log: 'again' }, encodeBatch([{ value: Buffer.from('new') }]));
  await wire.offsetAt('again', -1);
  expect(await wire.fetch('again', [1])).toMatchObject([{ values: ['new'] }]);
});

it('shows the compressed records of both clients over HTTP and in the console', async () => {
  await singleLog('shown');
  const producer = new Producer({ clientId: 'test', bootstrapBrokers: cluster.kafkaBrokers, idempotent: true });
  onTestFinished(() => producer.close());
  for (const compression of ['gzip', 'snappy', 'lz4'] as const) {
    const message = { topic: 'shown', key: Buffer.from('k'), value: Buffer.from(` ${compression}`) };
    await producer.send({ compression, messages: [message] });
  }
  const other = await connected(kafkajs(cluster.kafkaBrokers).producer({ idempotent: true }));
  await other.send({ topic: 'shown', messages: [{ key: 'last', value: '!', headers: { by: 'kafkajs' } }] });
  const url = agents[0]!.httpUrl;
  expect(await (await fetch(`${url}/streams/shown?offset=-1`)).text()).toBe('first gzip snappy lz4!');
  const { records } = (await (await fetch(`${url}/console/records?log=shown&last=1`)).json()) as { records: object[] };
  expect(records.at(-1)).toMatchObject({
    key: { text: 'last' },
    headers: [{ name: 'by', value: { text: 'kafkajs' } }],
  });
});

it('closes a connection that announces a huge request, and serves the others', async () => {
  const [address] = cluster.kafkaBrokers;
  const wire = await wireTo(address!);
  const socket = connect(Number(address!.split(':')[1]), '127.0.0.1');
  socket.write(Buffer.from([0x7f, 0xff, 0xff, 0xff]));
  await once(socket.resume(), 'close');
  expect((await wire.metadata([])).brokers).toHaveLength(3);
});

it.each(['leader', 'other'] as const)('sends no trimmed records that the %s node has read ahead', async (node) => {
  const log = `ahead-${node}`;
  const { session, ...addresses } = await singleLog(log);
  const wire = await wireTo(addresses[node]);
  for (const value of 'abc') await wire.produce(log, 0, [value]);
  await wire.fetch(log, [0], { maxBytes: 1 });
  expect(await wire.fetch(log, [1], { maxBytes: 1 })).toMatchObject([{ values: ['a'] }]);
  await session.logs.trim({ log }, 3, { isExact: true });
  expect(await wire.fetch(log, [2])).toMatchObject([{ errorCode: errorCodes.OFFSET_OUT_OF_RANGE, values: [] }]);
});

/** A producer of kafkajs, which repeats a whole request if one partition gets a retriable error. */
async function producerFor(topic: string, count: number, idempotent = false) {
  const session = sessionOn(agents[0]!);
  await session.logs.partitioned.open(topic, { count, settings: { replicas: 1 } });
  const brokers = cluster.kafkaBrokers;
  const producer = await connected(kafkajs(brokers).producer({ idempotent, retry: { retries: 2 } }));
  const endOf = async (partition: number) => (await session.bounds({ log: `${topic}/${partition}` })).endOffset;
  return { session, producer, endOf };
}

it.each([false, true])('stores a highly compressed request once (idempotent: %s)', async (idempotent) => {
  const topic = `pages-${idempotent}`;
  const { producer, endOf } = await producerFor(topic, 18, idempotent);
  // At least one of the three nodes gets 42 MB in one request.
  const value = Buffer.alloc(7_000_000, 'page');
  const messages = Array.from({ length: 18 }, (_, partition) => ({ partition, value }));
  await producer.send({ topic, compression: kafka.CompressionTypes.GZIP, messages });
  expect(await Promise.all(messages.map(({ partition }) => endOf(partition)))).toEqual(messages.map(() => 1));
});

it('refuses a batch for a deleted partition with an error that clients do not retry', async () => {
  const { session, producer, endOf } = await producerFor('holed', 2);
  const messages = [0, 1].map((partition) => ({ partition, value: 'tea' }));
  await producer.send({ topic: 'holed', messages });
  await session.logs.delete('holed/1');
  await expect(producer.send({ topic: 'holed', messages })).rejects.toMatchObject({ type: 'POLICY_VIOLATION' });
  await expect.poll(() => endOf(0), { timeout: 30_000 }).toBe(2);
});

/** Creates logs until two have the same leader, so that a client puts them into one request. */
async function logsOfOneLeader(): Promise<{ kept: string; gone: string; leader: string }> {
  const byLeader = new Map<string, string>();
  for (;;) {
    const gone = `paired-${byLeader.size}`;
    const { leader } = await singleLog(gone);
    const kept = byLeader.get(leader);
    if (kept !== undefined) return { kept, gone, leader };
    byLeader.set(leader, gone);
  }
}

it('stores no part of a request that a client repeats because of a deleted topic', async () => {
  const { kept, gone, leader } = await logsOfOneLeader();
  const session = sessionOn(agents[0]!);
  const settings = { allowAutoTopicCreation: false, retry: { retries: 2 } };
  const producer = await connected(kafkajs(cluster.kafkaBrokers).producer(settings));
  const topicMessages = [kept, gone].map((topic) => ({ topic, messages: [{ value: 'tea' }] }));
  await producer.sendBatch({ topicMessages });
  await session.logs.delete(gone);
  const wire = await wireTo(leader);
  const listed = async () => (await wire.metadata(null)).topics.map(({ name }) => name);
  await expect.poll(listed, { timeout: 30_000 }).not.toContain(gone);

  await expect(producer.sendBatch({ topicMessages })).rejects.toThrow('does not host this topic');
  expect(await session.bounds({ log: kept })).toMatchObject({ endOffset: 2 });
});

/** A topic whose first send has stored a record in each partition. Two of them have one leader. */
async function topicWithPair(topic: string, idempotent = false) {
  const { session, producer, endOf } = await producerFor(topic, agents.length + 1, idempotent);
  const all = Array.from({ length: agents.length + 1 }, (_, partition) => ({ partition, value: 'tea' }));
  await producer.send({ topic, messages: all });
  const leaders = await Promise.all(all.map(async (_, at) => (await session.leaderOf(`${topic}/${at}`)).leader));
  const troubled = leaders.findIndex((leader, at) => leaders.indexOf(leader) < at);
  const healthy = leaders.indexOf(leaders[troubled]);
  const { catalog, replicas } = cluster.agents.get(leaders[troubled]!)!.node.logs;
  onTestFinished(() => void vi.restoreAllMocks());
  return {
    replicas,
    troubledLog: (await catalog.find(`${topic}/${troubled}`))!.log,
    send: () => producer.send({ topic, messages: [all[healthy]!, all[troubled]!] }),
    ends: () => Promise.all([healthy, troubled].map(endOf)),
  };
}

it.each([
  [false, { type: 'POLICY_VIOLATION' }],
  [true, { name: 'KafkaJSNumberOfRetriesExceeded' }],
])('stores the rest of a request once despite a full disk (idempotent: %s)', async (idempotent, failure) => {
  const { replicas, troubledLog, send, ends } = await topicWithPair(`full-${idempotent}`, idempotent);
  vi.spyOn(replicas.openReplicaOf(troubledLog)!, 'append').mockRejectedValue(new ApiError('NO_SPACE', 'disk full'));
  const error = await send().catch((thrown: unknown) => thrown);
  expect(await ends()).toEqual([2, 1]);
  expect(error).toMatchObject(failure);
});

it('stores a request once if the replica of one partition is not open in time', async () => {
  const { replicas, troubledLog, send, ends } = await topicWithPair('late');
  const openReplicaOf = replicas.openReplicaOf.bind(replicas);
  const replicaOf = replicas.replicaOf.bind(replicas);
  vi.spyOn(replicas, 'openReplicaOf').mockImplementation((log) =>
    log.id === troubledLog.id ? undefined : openReplicaOf(log),
  );
  vi.spyOn(replicas, 'replicaOf').mockImplementation(async (log) => {
    if (log.id !== troubledLog.id) return await replicaOf(log);
    vi.restoreAllMocks();
    throw new Error('the catalog has not answered');
  });
  await send();
  expect(await ends()).toEqual([2, 2]);
});
