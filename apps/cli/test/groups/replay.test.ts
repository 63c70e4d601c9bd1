import { createTestCluster } from '@commitlog/agent';
import { type ConsumedLog, connect } from '@commitlog/client';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type ReplayedLog, replay } from '../../src/groups/replay.js';
import { outputInto } from '../command-line.js';

async function withTwoDeadLetters() {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  const client = await connect({ servers: cluster.addresses, insecure: true, deadlineMs: 2000 });
  onTestFinished(() => client.close());
  await client.logs.create('orders');
  for (const value of ['tea', 'milk']) await client.log('orders').append(Buffer.from(value));
  const failing = client.consumer({ group: 'shop', logs: 'orders', maxAttempts: 1 });
  void failing.run(() => Promise.reject(new Error('no money')));
  await expect.poll(() => failing.logs[0]?.cursor).toBe(2);
  await failing.close();
  return { cluster, client };
}

/** Starts a replay of two dead letters. The cluster stops when the first one is written. */
async function replayDuringOutage(signal: AbortSignal) {
  const { cluster, client } = await withTwoDeadLetters();
  let isStopped = false;
  const open = client.consumer.bind(client);
  vi.spyOn(client, 'consumer').mockImplementation((settings) => {
    const consumer = open(settings);
    const transform = consumer.transform.bind(consumer);
    consumer.transform = (target, handler) =>
      transform(target, async (record, context) => {
        if (record.offset === 1) {
          await vi.waitUntil(() => consumer.logs[0]?.cursor === 1, { timeout: 30_000 });
          await cluster.stop();
          isStopped = true;
        }
        return handler(record, context);
      });
    return consumer;
  });
  const shown: Buffer[] = [];
  const err = outputInto(shown, { isTerminal: true });
  const replayed = replay(client, 'shop', undefined, { clock: nodeClock, err, signal }).next();
  await expect.poll(() => isStopped).toBe(true);
  return { replayed: replayed.then(({ value }) => value as ReplayedLog), shown };
}

it('counts only the letters that were written when it is interrupted during an outage', async () => {
  const interruption = new AbortController();
  const { replayed } = await replayDuringOutage(interruption.signal);
  interruption.abort();
  expect(await replayed).toEqual({ log: 'orders', records: 1 });
});

it('says why it waits', async () => {
  const interruption = new AbortController();
  const { replayed, shown } = await replayDuringOutage(interruption.signal);
  await expect.poll(() => shown.join('')).toContain('waiting for the cluster: ');
  interruption.abort();
  await replayed;
});

it('waits for dead letters that a lagging follower does not have yet', async () => {
  const { client } = await withTwoDeadLetters();
  const open = client.consumer.bind(client);
  vi.spyOn(client, 'consumer').mockImplementation((settings) => {
    // Acts like a consumer on a lagging follower: at first it gets no records, and reports no lag.
    let staleReports = 3;
    const progress = (logs: readonly ConsumedLog[]): void => {
      settings.on?.progress?.(staleReports > 0 ? logs.map((log) => ({ ...log, lag: 0 })) : logs);
      staleReports -= logs.length;
      if (staleReports === 0) consumer.resume();
    };
    const consumer = open({ ...settings, on: { progress } });
    consumer.pause();
    return consumer;
  });
  const { signal } = new AbortController();
  const { value } = await replay(client, 'shop', undefined, { clock: nodeClock, err: outputInto([]), signal }).next();
  expect(value).toEqual({ log: 'orders', records: 2 });
});
