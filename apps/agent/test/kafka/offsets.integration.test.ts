import { baseOffsetOf, encodeBatch } from '@commitlog/record';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster({ kafka: true });
});
afterAll(() => cluster.stop());

const [earliest, highest] = [-2, -3];
const none = { errorCode: 0, offset: -1 };
const admin = () => connected(kafkajs(cluster.kafkaBrokers).admin());
const sessions = () => [...cluster.agents.values()].map(sessionOn);
const wires = () => Promise.all(cluster.kafkaBrokers.map((address) => wireTo(address)));

/** Creates a topic that only one of the three nodes stores, with a batch for each list of times. */
async function create(topic: string, batches: number[][], configs: Record<string, string> = {}) {
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }));
  const topics = [{ topic, replicationFactor: 1, configEntries }];
  await (await admin()).createTopics({ topics, waitForLeaders: false, timeout: 60_000 });
  const session = sessions()[0]!;
  const appended = [];
  for (const times of batches) {
    const batch = encodeBatch(times.map((time) => ({ value: Buffer.from(`${time}`), time })));
    appended.push(await session.append({ log: `${topic}/0` }, batch));
  }
  return appended;
}

it('finds records by their own times, through every node', async () => {
  await create('times', [
    [-1, 20, 10],
    [15, 40, 30, 40],
  ]);
  await create('untimed', [[-1]]);
  await create('unused', []);
  for (const wire of await wires()) {
    expect(await Promise.all([0, 21, 41, highest].map((time) => wire.offsetAt('times', time)))).toEqual([
      { errorCode: 0, offset: 1, time: 20 },
      { errorCode: 0, offset: 4, time: 40 },
      none,
      { errorCode: 0, offset: 4, time: 40 },
    ]);
    expect(await wire.offsetAt('times', 2 ** 62)).toEqual(none);
    for (const topic of ['untimed', 'unused']) {
      expect([await wire.offsetAt(topic, 0), await wire.offsetAt(topic, highest)]).toEqual([none, none]);
    }
  }
});

it('takes the time of the append only for the records without a time', async () => {
  const [appended] = await create('mixed', [[10, 0]]);
  const wire = await wireTo(cluster.kafkaBrokers[0]!);
  expect([await wire.offsetAt('mixed', 5), await wire.offsetAt('mixed', 11)]).toMatchObject([
    { offset: 0, time: 10 },
    { offset: 1, time: appended!.appendTime },
  ]);
});

it('searches by the time of the append if consumers get that', async () => {
  const [appended] = await create('stamped', [[10, 20]], { 'message.timestamp.type': 'LogAppendTime' });
  const first = { errorCode: 0, offset: 0, time: appended!.appendTime };
  const wire = await wireTo(cluster.kafkaBrokers[0]!);
  expect([await wire.offsetAt('stamped', 15), await wire.offsetAt('stamped', highest)]).toEqual([first, first]);
});

it('begins inside a batch after DeleteRecords, for the readers on every node', async () => {
  const log = 'cut/0';
  await create('cut', [Array.from({ length: 100 }, (_, at) => 1000 - at)]);
  // Two of the nodes pass the trim on.
  for (const [at, session] of sessions().entries()) {
    expect(await session.logs.trim({ log }, 10 + at, { isExact: true })).toBe(10 + at);
  }
  const client = await admin();
  // kafkajs needs the topic's metadata first.
  await client.fetchTopicOffsets('cut');
  await client.deleteTopicRecords({ topic: 'cut', partitions: [{ partition: 0, offset: '50' }] });
  for (const wire of await wires()) {
    for (const time of [earliest, 0, highest]) expect(await wire.offsetAt('cut', time)).toMatchObject({ offset: 50 });
    expect(await wire.fetch('cut', [49])).toMatchObject([{ errorCode: 1 }]);
    const [fetched] = await wire.fetch('cut', [50]);
    expect([fetched!.values[0], fetched!.values.length]).toEqual(['950', 50]);
  }
  for (const session of sessions()) {
    expect(await session.logs.info({ log })).toMatchObject({ startOffset: 50 });
    const starts: number[] = [];
    for await (const { bytes } of session.read({ log }, { from: 'start' })) {
      if (bytes.length > 0) starts.push(baseOffsetOf(bytes));
    }
    expect(starts).toEqual([50]);
  }
});
