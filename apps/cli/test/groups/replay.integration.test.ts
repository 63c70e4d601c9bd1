import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type AgentSettings, createAgent } from '@commitlog/agent';
import { type Commitlog, type Consumer, connect, text } from '@commitlog/client';
import { expect, it, onTestFinished } from 'vitest';
import { scratch, typed } from '../command-line.js';

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const patience = { timeout: 60_000 };

async function start(dir: string, node: string, others: AgentSettings = {}) {
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'http.addr': '127.0.0.1:0' };
  const settings = { 'node-id': node, 'data-dir': join(dir, node), insecure: true, ...addresses, ...others };
  const agent = createAgent(settings, { logger: silent });
  onTestFinished(() => agent.stop());
  await agent.start();
  const client = await connect({ servers: agent.address, insecure: true, codec: text() });
  onTestFinished(() => client.close());
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: agent.address };
  return {
    client,
    run: (...args: string[]) => typed(args, { cwd: dir, environment }),
    get: async (path: string): Promise<unknown> => await (await fetch(`${agent.httpUrl}${path}`)).json(),
    metrics: async () => await (await fetch(`http://${agent.adminAddress}/metrics`)).text(),
  };
}

it('counts pending letters everywhere, and continues a replay after a restore', async () => {
  const { dir } = await scratch();
  const { client, run, get, metrics } = await start(dir, 'n1', { bootstrap: true });
  for (const log of ['orders', 'bills', 'orders.dead'])
    await client.logs.create(log, { contentType: 'application/json' });
  for (const value of ['1', '2', '3']) await client.log('orders').append(value);
  const [settings, target] = [
    { group: 'bill', logs: 'orders', maxAttempts: 1 },
    { to: 'bills', codec: text() },
  ];
  const failing = client.consumer(settings);
  void failing.run(() => Promise.reject(new Error('no money')));
  await expect.poll(() => failing.logs[0]?.cursor, patience).toBe(3);
  await failing.close();
  const log = (await client.groups.describe('bill')).logs[0]!.deadLetterLog!;
  expect([await get(`/streams/${log}`), await get('/streams/orders.dead')]).toEqual([[1, 2, 3], []]);

  expect((await run('group', 'replay', 'bill')).out).toContain('replayed 3 dead letters; 3 pending');
  const first = client.consumer(settings);
  await first.transform(target, ({ value }) => {
    void first.close();
    return { value };
  });
  expect((await run('group', 'describe', 'bill')).out).toContain('2 pending dead letters');
  expect(await get('/console/group?group=bill')).toMatchObject({ logs: [{ deadLetters: { log, count: 2 } }] });
  expect(await metrics()).toContain('commitlog_group_pending_dead_letters{group="bill",log="orders"} 2');

  expect(await run('backup', 'backup')).toMatchObject({ status: 0 });
  // As if the backup had read the cursor before the last letter was written.
  const path = join(dir, 'backup', 'BACKUP.json');
  const { checksum: _, ...contents } = JSON.parse(await readFile(path, 'utf8'));
  contents.groups[0].cursors[(await client.groups.describe('bill')).logs[0]!.logId] = 2;
  await writeFile(path, JSON.stringify(contents));
  expect(await run('restore', 'backup', 'n2', '--node-id', 'n2')).toMatchObject({ status: 0, err: '' });
  const restored = await start(dir, 'n2');
  const second = restored.client.consumer(settings);
  void second.transform(target, ({ value }) => ({ value }));
  await expect.poll(() => restored.get('/streams/bills'), patience).toEqual([1, 2, 3]);
  await second.close();
  expect(await restored.metrics()).toContain('commitlog_group_pending_dead_letters{group="bill",log="orders"} 0');
  await restored.client.logs.delete('orders');
  await expect(restored.client.logs.describe(log)).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  await restored.client.logs.undelete('orders');
  const undeleted = async () => (await restored.client.groups.describe('bill')).logs[0]?.deadLetterLog;
  await expect.poll(undeleted).toBeDefined();
  expect(await restored.get(`/streams/${await undeleted()}`)).toEqual([1, 2, 3]);
});

/** The group `bill` has made dead letters of the four records of `orders`. */
async function withLetters() {
  const { dir } = await scratch();
  const node = await start(dir, 'n1', { bootstrap: true });
  await node.client.logs.create('orders');
  for (const value of ['0', '1', '2', '3']) await node.client.log('orders').append(value);
  await consume(node.client, ['0', '1', '2', '3']);
  return { dir, ...node };
}

/** Runs `bill` until it has caught up, and returns the values that its handler got. */
async function consume(client: Commitlog<string>, failing: string[], seek?: { to: number; values: number }) {
  const values: string[] = [];
  const consumer = client.consumer({ group: 'bill', logs: 'orders', maxAttempts: 1 });
  void consumer.run(({ value }) => {
    values.push(value);
    if (failing.includes(value)) throw new Error('no money');
  });
  await expect.poll(() => consumer.logs[0]?.cursor, patience).toBeDefined();
  if (seek !== undefined) consumer.seek('orders', seek.to);
  await expect.poll(() => values.length >= (seek?.values ?? 0) && consumer.logs[0]?.cursor, patience).toBe(4);
  await consumer.close();
  return values;
}

const pendingOf = async ({ groups }: Commitlog<string>) => (await groups.describe('bill')).logs[0]!.deadLetters;

/** Replays the pending letters, and returns their values. */
async function replayed(client: Commitlog<string>): Promise<string[]> {
  const values: string[] = [];
  for await (const _ of client.groups.replay('bill'));
  const consumer = client.consumer({ group: 'bill', logs: 'orders' });
  void consumer.run(({ value }) => void values.push(value));
  await expect.poll(() => pendingOf(client), patience).toBe(0);
  await consumer.close();
  return values;
}

it('after a reset, a record has one pending letter, and none if it is processed', async () => {
  const { client, run } = await withLetters();
  const reset = (...args: string[]) => run('group', 'reset', 'bill', '--to', ...args);
  const warned = { status: 0, err: expect.stringContaining('4 pending dead letters') };
  expect(await reset('end')).toMatchObject({ status: 0, err: '' });
  expect(await reset('1', '--dry-run')).toMatchObject(warned);
  expect(await reset('1')).toMatchObject(warned);
  expect(await consume(client, ['2'])).toEqual(['1', '2', '3']);
  expect(await pendingOf(client)).toBe(2);
  expect(await replayed(client)).toEqual(['0', '2']);
});

it('a reset of the replay makes superseded letters pending again', async () => {
  const { client, run } = await withLetters();
  await client.groups.reset('bill', { to: { offset: 1 } });
  await consume(client, []);
  expect(await pendingOf(client)).toBe(1);
  expect(await run('group', 'reset', 'bill.replay', '--log', 'orders.dead', '--to', 'start')).toMatchObject({
    status: 0,
  });
  expect(await replayed(client)).toEqual(['0', '1', '2', '3']);
});

it('a seek back supersedes letters, also for a replay to the source', async () => {
  const { client, run } = await withLetters();
  expect(await consume(client, ['2'], { to: 1, values: 3 })).toEqual(['1', '2', '3']);
  expect(await run('group', 'replay', 'bill', '--to-source')).toMatchObject({ status: 0 });
  expect((await run('consume', '--log', 'orders', '--from', '4')).out).toBe('0\n2\n');
});

it('a letter stays pending if a trim, a reset or a seek skips its record', async () => {
  const { client } = await withLetters();
  await client.groups.reset('bill', { to: 'start' });
  await client.logs.trim('orders', { before: 1 });
  await client.groups.reset('bill', { to: { offset: 2 } });
  const values: string[] = [];
  const on = { assigned: () => queueMicrotask(() => consumer.seek('orders', 3)) };
  const consumer: Consumer<string> = client.consumer({ group: 'bill', logs: 'orders', on });
  void consumer.run(({ value }) => void values.push(value));
  await expect.poll(() => values, patience).toEqual(['3']);
  await consumer.close();
  expect(await replayed(client)).toEqual(['0', '1', '2']);
});

it('a restore keeps a reset, and the letters that an earlier one has superseded', async () => {
  const { dir, client, run } = await withLetters();
  await client.groups.reset('bill', { to: { offset: 3 } });
  await consume(client, []);
  await client.groups.reset('bill', { to: { offset: 1 } });
  expect(await run('backup', 'backup')).toMatchObject({ status: 0 });
  expect(await run('restore', 'backup', 'n2', '--node-id', 'n2')).toMatchObject({ status: 0, err: '' });
  const restored = (await start(dir, 'n2')).client;
  expect(await pendingOf(restored)).toBe(3);
  expect(await consume(restored, ['2'])).toEqual(['1', '2', '3']);
  expect(await replayed(restored)).toEqual(['0', '2']);
});

it('takes the name of the dead letters of partitions, or refuses it without advice to create it', async () => {
  const { dir } = await scratch();
  const { client, run } = await start(dir, 'n1', { bootstrap: true });
  await client.logs.create('orders', { partitions: 3 });
  for (const partition of [0, 2]) await client.log(`orders/${partition}`).append(`from ${partition}`);
  const failing = client.consumer({ group: 'bill', logs: 'orders', maxAttempts: 1 });
  void failing.run(() => Promise.reject(new Error('no money')));
  await expect.poll(() => failing.logs.filter(({ cursor }) => cursor === 1), patience).toHaveLength(2);
  await failing.close();

  const { status, out } = await run('consume', '--group', 'audit', '--log', 'orders.dead', '--no-follow');
  expect({ status, lines: out.trim().split('\n').sort() }).toEqual({ status: 0, lines: ['from 0', 'from 2'] });
  expect((await run('group', 'reset', 'audit', '--log', 'orders.dead', '--to', 'start')).out).toContain(
    'orders/2.dead',
  );
  for (const command of [
    'log info',
    'log describe',
    'log delete --yes',
    'log change --retention 1d',
    'log trim --before 1',
  ]) {
    const refused = await run(...command.split(' '), 'orders.dead');
    expect.soft(refused.err, command).toContain('"orders/0.dead"');
  }
  await expect(client.table('orders.dead')).rejects.toThrow('"orders/0.dead"');
});
