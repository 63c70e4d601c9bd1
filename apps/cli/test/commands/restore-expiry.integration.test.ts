import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { startedAt } from '../restored-node.js';

const dayMs = 86_400_000;

/** A backup of three records in `orders`, which keeps them for a day, and of one in `audit`. */
async function backedUp() {
  const { dir } = await scratch();
  const { client, environment } = await startedAt(join(dir, 'n1'), { bootstrap: true });
  await client.logs.create('orders', { partitions: 2, retention: { maxAge: '1d', maxBytes: 2 ** 30 } });
  await client.logs.create('audit');
  await client.logs.create('yearly', { retention: { maxAge: '365d' } });
  for (const key of ['a', 'b', 'c']) await client.log('orders').append('tea', { key });
  await client.log('audit').append('tea');
  const after = (days: number, line: string) => {
    const clock = Object.create(nodeClock, { wallMs: { value: () => Date.now() + days * dayMs } });
    return typed(line.split(' '), { cwd: dir, environment, clock });
  };
  expect(await after(0, 'backup backup')).toMatchObject({ status: 0 });
  return { dir, client, after };
}

const refusal = { status: 2, err: expect.stringContaining('would remove 3 records of "orders" at once') };
const warning = { status: 0, err: expect.stringContaining('will remove 3 records of "orders"') };
const quiet = { status: 0, err: expect.stringMatching(/^(?!.*retention)/s) };

it.each([
  ['log restore', (name: string) => `log restore orders --from backup --as ${name}`],
  ['restore', (name: string) => `restore backup ${name} --node-id n1`],
])('%s refuses an old or chosen point whose records would expire', async (_, restoreAs) => {
  const { dir, client, after } = await backedUp();
  expect(await after(10, restoreAs('old'))).toMatchObject(refusal);
  expect(await after(1.5, `${restoreAs('old')} --at 1h`)).toMatchObject(refusal);
  const names = await Array.fromAsync(client.logs.list({ prefix: 'old', deleted: true }));
  expect([names, existsSync(join(dir, 'old'))]).toEqual([[], false]);

  expect(await after(0.5, `${restoreAs('young')} --at 1h`)).toMatchObject(quiet);
  expect(await after(1.5, restoreAs('recent'))).toMatchObject(warning);
  expect(await after(10, `${restoreAs('accepted')} --allow-expiry`)).toMatchObject(warning);
  expect(await after(10, `${restoreAs('short')} --retention 5d`)).toMatchObject(refusal);
  expect(await after(10, `${restoreAs('unclear')} --retention 6m`)).toMatchObject({ status: 2 });
});

it.each([
  ['log restore', (name: string) => `log restore brief --from backup --as ${name}`],
  ['restore', (name: string) => `restore backup ${name} --node-id n1`],
])('%s --all-records counts the records that had expired at the point', async (_, restoreAs) => {
  const { client, after } = await backedUp();
  await client.logs.create('brief');
  const { timeMs } = await client.log('brief').append('tea');
  await after(0, 'backup backup');
  await client.logs.trim('brief', { before: 1 });
  await client.logs.change('brief', { retention: { maxAge: '1s' } });
  await expect.poll(() => Date.now() - timeMs).toBeGreaterThan(1000);
  await after(0, 'backup backup');

  expect(await after(0, restoreAs('empty'))).toMatchObject(quiet);
  expect(await after(0, `${restoreAs('all')} --all-records`)).toMatchObject({
    status: 2,
    err: expect.stringContaining('would remove 1 record of "brief"'),
  });
  expect(await after(0, `${restoreAs('kept')} --all-records --retention 1d`)).toMatchObject(quiet);
});

it('--retention raises maximum ages, and shortens none', async () => {
  const { dir, client, after } = await backedUp();
  const maxBytes = 2 ** 30;
  expect(await after(10, 'log restore orders --from backup --as kept --retention unlimited')).toMatchObject(quiet);
  for (const log of ['kept', 'kept/1']) expect((await client.logs.describe(log)).retention).toEqual({ maxBytes });

  expect(await after(10, 'restore backup new --node-id n1 --retention 30d')).toMatchObject(quiet);
  const { logs } = (await startedAt(join(dir, 'new'))).client;
  const described = await Promise.all(['orders', 'orders/1', 'audit', 'yearly'].map((log) => logs.describe(log)));
  const longer = { maxAgeMs: 30 * dayMs, maxBytes };
  expect(described.map(({ retention }) => retention)).toEqual([longer, longer, {}, { maxAgeMs: 365 * dayMs }]);
});
