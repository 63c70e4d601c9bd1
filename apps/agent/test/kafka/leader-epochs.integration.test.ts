import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rewindLogs } from '@commitlog/groups';
import { errorCodes } from '@commitlog/kafka';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { offsetForLeaderEpochV4 } from '@platformatic/kafka/apis';
import { expect, it, onTestFinished } from 'vitest';
import { createAgent, restoreDataDirectory } from '../../src/index.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

async function* oneRecord(): AsyncGenerator<Buffer> {
  const batch = encodeBatch([{ value: Buffer.from('kept') }]);
  stampBatch(batch, { index: 1, term: 1, baseOffset: 0, appendTime: 1 });
  yield batch;
}

/** A node whose log `default` was restored with one record. */
async function restored() {
  const parent = await mkdtemp(join(tmpdir(), 'commitlog-epochs-'));
  onTestFinished(() => rm(parent, { recursive: true }));
  const init = { dir: join(parent, 'data'), nodeId: 'n1', clusterName: 'commitlog', batches: oneRecord() };
  await restoreDataDirectory(init, { files, clock, random });
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'kafka.listen': '127.0.0.1:0' };
  const agent = createAgent({ 'node-id': 'n1', 'data-dir': init.dir, insecure: true, ...addresses }, { logger });
  onTestFinished(() => agent.stop());
  await agent.start();
  const admin = await connected(kafkajs([agent.kafkaAddress!]).admin());
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] });
  const wire = await wireTo(agent.kafkaAddress!);
  const epochOf = async (topic: string) => (await wire.metadata([topic])).topics[0]!.partitions[0]!.leaderEpoch;
  const endOf = async (name: string, partitionIndex: number, leaderEpoch: number) => {
    const partitions = [{ partitionIndex, leaderEpoch, currentLeaderEpoch: await epochOf(name) }];
    const asked = offsetForLeaderEpochV4.api.async(wire.connection, -1, [{ name, partitions }]);
    // The library swaps the partition and the error code, and so throws the answer for partition 1.
    const { topics }: Awaited<typeof asked> = await asked.catch((error) => error.response);
    return Number(topics[0]!.partitions[0]!.endOffset);
  };
  return { agent, wire, epochOf, endOf };
}

it('tells a consumer of the former cluster where a restored log went back', async () => {
  const { wire, epochOf, endOf } = await restored();
  await wire.produce('default', 0, ['new']);
  const epoch = await epochOf('default');
  expect(await wire.fetch('default', [2], { epoch: 0 })).toMatchObject([{ errorCode: errorCodes.FENCED_LEADER_EPOCH }]);
  expect(await endOf('default', 0, 0)).toBe(1);
  expect(await wire.fetch('default', [1], { epoch })).toMatchObject([{ values: ['new'], epochs: [epoch] }]);
  expect(await endOf('default', 0, epoch)).toBeGreaterThanOrEqual(2);
});

it('a topic that the backup lacked has none of the records of the former cluster', async () => {
  const { wire, epochOf, endOf } = await restored();
  await wire.produce('orders', 0, ['new']);
  expect(await endOf('orders', 0, 0)).toBe(0);
  expect(await endOf('orders', 0, await epochOf('orders'))).toBeGreaterThanOrEqual(1);
});

it('an old epoch of one partition keeps no records from the others', async () => {
  const { wire, epochOf } = await restored();
  await wire.produce('orders', 1, ['new']);
  const answers = await wire.fetch('orders', [0, 0], { epoch: [0, await epochOf('orders')] });
  expect(answers).toMatchObject([{ errorCode: errorCodes.FENCED_LEADER_EPOCH }, { values: ['new'] }]);
});

it('a recovery ends the epoch only of its partitions, at the lowest of their ends', async () => {
  const { agent, wire, epochOf, endOf } = await restored();
  for (const partition of [0, 1]) await wire.produce('orders', partition, ['a', 'b', 'c']);
  const { id } = (await sessionOn(agent).names.resolve('orders/1', 'current'))!;
  const recover = (end: number) => rewindLogs(new Map([[id, end]]), { store: agent.node.system.store, clock, random });
  const first = await epochOf('orders');
  await recover(1);
  const second = await epochOf('orders');
  await recover(2);
  const third = await epochOf('orders');
  expect([await endOf('orders', 1, first), await endOf('orders', 1, second)]).toEqual([1, 2]);
  expect(await endOf('orders', 0, first)).toBeGreaterThanOrEqual(3);
  const errorAt = async (epoch: number) => (await wire.fetch('orders', [0], { epoch }))[0]!.errorCode;
  expect([await errorAt(-1), await errorAt(second), await errorAt(third), await errorAt(third + 1)]).toEqual([
    ...[0, errorCodes.FENCED_LEADER_EPOCH, 0, errorCodes.UNKNOWN_LEADER_EPOCH],
  ]);
});
