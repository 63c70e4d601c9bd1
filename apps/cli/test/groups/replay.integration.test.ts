import { join } from 'node:path';
import { type AgentSettings, createAgent } from '@commitlog/agent';
import { connect, text } from '@commitlog/client';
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

  // As if the backup had read the cursor before the last letter was written.
  expect(await run('group', 'reset', 'bill', '--to', '2')).toMatchObject({ status: 0 });
  expect(await run('backup', 'backup')).toMatchObject({ status: 0 });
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

it('a reset delivers all records again, and says how to give up their letters', async () => {
  const { client, run } = await start((await scratch()).dir, 'n1', { bootstrap: true });
  await client.logs.create('orders');
  for (const value of ['1', '2']) await client.log('orders').append(value);
  const consume = async (handler: (value: string) => unknown): Promise<void> => {
    const consumer = client.consumer({ group: 'bill', logs: 'orders', maxAttempts: 1 });
    void consumer.run(async ({ value }) => void (await handler(value)));
    await expect.poll(() => consumer.logs[0]?.cursor, patience).toBe(2);
    await consumer.close();
  };
  await consume(() => Promise.reject(new Error('no money')));
  const reset = (...args: string[]) => run('group', 'reset', 'bill', '--to', ...args);
  const giveUp = 'group reset bill.replay --log orders.dead --to end';
  const warned = { status: 0, err: expect.stringMatching(`2 pending dead letters .*: commitlog ${giveUp}`) };
  expect(await reset('end')).toMatchObject({ status: 0, err: '' });
  expect(await reset('start', '--dry-run')).toMatchObject(warned);
  expect(await reset('start')).toMatchObject(warned);
  const values: string[] = [];
  await consume((value) => values.push(value));
  expect(values).toEqual(['1', '2']);
  await run(...giveUp.split(' '));
  expect(await reset('start')).toMatchObject({ status: 0, err: '' });
});
