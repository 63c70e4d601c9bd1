import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { blankOf, encodeBatch, stampBatch } from '@commitlog/record';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { createAgent, restoreDataDirectory } from '../../src/index.js';
import { connected, kafkajs } from './clients.js';
import { wireTo } from './wire.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** Each letter is a record whose time is 100 plus its offset. Batches in capitals become blanks. */
async function* batchesOf(...texts: string[]): AsyncGenerator<Buffer> {
  let baseOffset = 0;
  for (const [at, letters] of texts.entries()) {
    const batch = encodeBatch(
      letters.split('').map((each, i) => ({ value: Buffer.from(each), time: 100 + baseOffset + i })),
    );
    stampBatch(batch, { index: at + 1, term: 1, baseOffset, appendTime: 1000 });
    baseOffset += letters.length;
    yield letters === letters.toUpperCase() ? blankOf(batch) : batch;
  }
}

it('consumers and searches by time pass blanks at the start, in the middle and at the end', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-blanks-'));
  onTestFinished(() => rm(dir, { recursive: true, maxRetries: 5 }));
  const logs = Object.entries({ mixed: ['AB', 'ab', 'ABC', 'C', 'c', 'BC'], aborted: ['AB', 'C'] }).map(
    ([name, texts]) => ({
      ...{ id: name, name, createdMs: 1, settings: { replicas: 1, retention: {} } as const },
      batches: batchesOf(...texts),
    }),
  );
  const init = { dir, nodeId: 'n1', clusterName: 'commitlog', batches: batchesOf('a'), logs };
  await restoreDataDirectory(init, { files, clock, random });
  const any = '127.0.0.1:0';
  const addresses = { listen: any, 'admin-addr': any, 'kafka.listen': any, 'gossip.profile': 'local' } as const;
  const agent = createAgent({ 'node-id': 'n1', 'data-dir': dir, insecure: true, ...addresses }, { logger });
  onTestFinished(() => agent.stop());
  await agent.start();

  const consumer = await connected(kafkajs([agent.kafkaAddress!]).consumer({ groupId: 'all', maxWaitTimeInMs: 50 }));
  const found: string[] = [];
  const reached: Record<string, string> = {};
  consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => {
    reached[payload.topic] = payload.lastOffset;
  });
  await consumer.subscribe({ topics: ['mixed', 'aborted'], fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void found.push(`${message.offset}:${message.value}`) });
  await expect.poll(() => reached, { timeout: 60_000 }).toEqual({ mixed: '10', aborted: '2' });
  expect(found).toEqual(['2:a', '3:b', '8:c']);

  const wire = await wireTo(agent.kafkaAddress!);
  const offsetsIn = (topic: string) =>
    Promise.all([0, 104, 109, -3].map(async (time) => (await wire.offsetAt(topic, time)).offset));
  expect(await offsetsIn('mixed')).toEqual([2, 8, -1, 8]);
  expect(await offsetsIn('aborted')).toEqual([-1, -1, -1, -1]);
});
