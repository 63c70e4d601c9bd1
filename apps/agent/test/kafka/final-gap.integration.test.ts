import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeBatch, type RecordInput, stampBatch } from '@commitlog/record';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { createAgent, type LogToRestore, restoreDataDirectory } from '../../src/index.js';
import { connected, kafkajs } from './clients.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const patiently = { timeout: 30_000 };

async function* batchesOf(...records: RecordInput[]): AsyncGenerator<Buffer> {
  for (const [baseOffset, record] of records.entries()) {
    const batch = encodeBatch([record]);
    stampBatch(batch, { index: baseOffset + 1, term: 1, baseOffset, appendTime: 1 });
    yield batch;
  }
}

it('a group reaches the end of a topic that ends with a stub, and continues there', async () => {
  const parent = await mkdtemp(join(tmpdir(), 'commitlog-gap-'));
  onTestFinished(() => rm(parent, { recursive: true }));
  const dir = join(parent, 'data');
  const stub = { value: Buffer.alloc(0), headers: [{ key: 'commitlog-source', value: Buffer.from('x') }] };
  const log: LogToRestore = {
    ...{ id: 'old', name: 'state', createdMs: 1, settings: { replicas: 1, retention: {}, compaction: {} } },
    batches: batchesOf({ key: Buffer.from('a'), value: Buffer.from('1') }, stub),
    compacted: { firstOffset: 0, end: { nextOffset: 2, term: 1, appendTime: 1 } },
  };
  const init = {
    dir,
    nodeId: 'n1',
    clusterName: 'commitlog',
    batches: batchesOf({ value: Buffer.from('x') }),
    logs: [log],
  };
  await restoreDataDirectory(init, { files, clock, random });
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'kafka.listen': '127.0.0.1:0' };
  const agent = createAgent({ 'node-id': 'n1', 'data-dir': dir, insecure: true, ...addresses }, { logger });
  onTestFinished(() => agent.stop());
  await agent.start();

  const kafka = kafkajs([agent.kafkaAddress!]);
  const consumer = await connected(kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 }));
  await consumer.subscribe({ topic: 'state', fromBeginning: true });
  const offsets: string[] = [];
  // By default, kafkajs commits the offset of a marker only together with a later record.
  await consumer.run({ autoCommitThreshold: 1, eachMessage: async ({ message }) => void offsets.push(message.offset) });
  const admin = await connected(kafka.admin());
  await expect
    .poll(() => admin.fetchOffsets({ groupId: 'billing' }), patiently)
    .toMatchObject([{ partitions: [{ offset: '2' }] }]);
  await (await connected(kafka.producer())).send({ topic: 'state', messages: [{ key: 'a', value: '2' }] });
  await expect.poll(() => offsets, patiently).toEqual(['0', '2']);
});
