import { createTestCluster } from '@commitlog/agent';
import { type ConsumedLog, connect } from '@commitlog/client';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type ReplayedLog, replay } from '../../src/groups/replay.js';
import { outputInto, typed } from '../command-line.js';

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
  const err = outputInto(shown);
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

it('says why it waits, also without a terminal', async () => {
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

/** Starts a replay while another one has the log, and makes no progress. */
async function secondReplay() {
  const { client } = await withTwoDeadLetters();
  const first = client.consumer({ group: 'shop.replay', logs: 'orders.dead' });
  first.pause();
  void first.run(() => {});
  await expect.poll(() => first.logs.length).toBe(1);
  const shown: Buffer[] = [];
  const { signal } = new AbortController();
  const replayed = replay(client, 'shop', undefined, { clock: nodeClock, err: outputInto(shown), signal }).next();
  await Promise.race([replayed, vi.waitUntil(() => shown.length > 0, { timeout: 60_000 })]);
  expect(shown.join('')).toContain('waiting for "orders.dead"');
  return { client, first, replayed, shown };
}

it('waits for another replay, and continues where that one has stopped', async () => {
  const { first, replayed } = await secondReplay();
  await first.close();
  expect((await replayed).value).toEqual({ log: 'orders', records: 2 });
});

it('fails if the dead letters get another name', async () => {
  const { client, replayed } = await secondReplay();
  await client.logs.delete('orders.dead');
  await client.logs.undelete('orders.dead', { as: 'orders.dead.old' });
  await expect(replayed).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

it.each([
  ['orders.dead', ['tea', 'milk']],
  ['orders', ['sugar']],
])('replays nothing if another log gets the name "%s"', async (name, expected) => {
  const { client, first, replayed } = await secondReplay();
  await client.logs.delete(name);
  await client.logs.create(name);
  await client.log(name).producer().append(Buffer.from('sugar'));
  await first.close();
  await expect(replayed).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  const values: string[] = [];
  for await (const { value } of client.log('orders').read({ from: 'start' })) values.push(`${value}`);
  expect(values).toEqual(expected);
});

it('warns about dead letters that were trimmed since the last replay', async () => {
  const { client, first, replayed, shown } = await secondReplay();
  await client.logs.trim('orders.dead', { before: 2 });
  await first.close();
  await replayed;
  expect(shown.join('')).toContain('skipped 2 trimmed records of "orders.dead"');
});

it('reports the finished logs if a later one fails', async () => {
  const { cluster, client } = await withTwoDeadLetters();
  await client.logs.create('returns');
  await client.log('returns').append(Buffer.from('cup'));
  const failing = client.consumer({ group: 'shop', logs: 'returns', maxAttempts: 1 });
  void failing.run(() => Promise.reject(new Error('broken')));
  await expect.poll(() => failing.logs[0]?.cursor).toBe(1);
  const other = client.consumer({ group: 'shop.replay', logs: 'returns.dead' });
  other.pause();
  void other.run(() => {});
  await expect.poll(() => other.logs.length).toBe(1);

  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: cluster.addresses.join() };
  const result = typed(['group', 'replay', 'shop'], { environment });
  await expect.poll(() => client.log('orders').get(3)).toBeDefined();
  await client.logs.delete('returns.dead');
  expect(await result).toMatchObject({ status: 4, err: expect.stringContaining('replayed 2 records to "orders"') });
});

it('says what a failed replay has finished in the failing log', async () => {
  const { client } = await withTwoDeadLetters();
  const open = client.consumer.bind(client);
  vi.spyOn(client, 'consumer').mockImplementation((settings) => {
    const consumer = open(settings);
    const transform = consumer.transform.bind(consumer);
    consumer.transform = (target, handler) =>
      transform(target, async (record, context) => {
        if (record.offset === 1) {
          await vi.waitUntil(() => consumer.logs[0]?.cursor === 1, { timeout: 30_000 });
          await client.logs.delete('orders');
        }
        return handler(record, context);
      });
    return consumer;
  });
  const shown: Buffer[] = [];
  const { signal } = new AbortController();
  const replayed = replay(client, 'shop', undefined, { clock: nodeClock, err: outputInto(shown), signal }).next();
  await expect(replayed).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  expect(shown.join('')).toContain('replayed at least 1 record to "orders"');
});

it('warns about each trimmed log, and describes the group of the replay only once', async () => {
  const { client } = await withTwoDeadLetters();
  await client.logs.create('returns');
  for (const value of ['tea', 'milk']) await client.log('returns').append(Buffer.from(value));
  const failing = client.consumer({ group: 'shop', logs: 'returns', maxAttempts: 1 });
  void failing.run(() => Promise.reject(new Error('no receipt')));
  await expect.poll(() => failing.logs[0]?.cursor).toBe(2);
  await failing.close();
  for (const log of ['orders.dead', 'returns.dead']) await client.logs.trim(log, { before: 2 });
  const { groups } = client;
  vi.spyOn(client, 'groups', 'get').mockReturnValue(groups);
  const describe = vi.spyOn(groups, 'describe');
  const shown: Buffer[] = [];
  const components = { clock: nodeClock, err: outputInto(shown), signal: new AbortController().signal };
  for await (const _ of replay(client, 'shop', undefined, components));
  expect(shown.join('').match(/skipped 2 trimmed records/g)).toHaveLength(2);
  expect(describe.mock.calls.map(([group]) => group)).toEqual(['shop', 'shop.replay']);
});
