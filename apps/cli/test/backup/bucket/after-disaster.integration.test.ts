import { join } from 'node:path';
import { decodeList, encodeList, listKeys } from '@commitlog/backup/internal';
import { expect, it } from 'vitest';
import { newPlace, url } from '../../backup-places.js';
import { oneNode } from '../../one-node.js';
import { startedAt, valuesOf } from '../../restored-node.js';

const shared = oneNode();

async function backedUp(flags: string) {
  const { dir, client, bucket, run } = await newPlace('bucket', await shared.emptied());
  await client.logs.create('orders');
  const orders = client.log('orders');
  await orders.append('tea');
  await run(`backup ${url} ${flags}`);
  return { dir, orders, objects: bucket.objects, run };
}

it.each([
  { kind: 'a cluster', flags: '', log: 'orders' },
  { kind: 'one log', flags: '--log orders', log: 'default' },
])('continues the backup of $kind that was lost during a run, and restored', async ({ flags, log }) => {
  const { dir, orders, objects, run } = await backedUp(flags);
  const complete = new Map(objects);
  await orders.append('milk');
  await run(`backup ${url} ${flags}`);
  // Turns that run into one that has published only its progress.
  for (const [key, content] of complete) objects.set(key, content);
  const listAt = (number: number) => decodeList(objects.get(listKeys(number)[0])!, number, url);
  const unfinished = encodeList({ ...listAt(2), number: 3, progress: listAt(3).copies }, url);
  for (const key of listKeys(3)) objects.set(key, unfinished);

  await run(`restore ${url} first --node-id n1`);
  const restored = await startedAt(join(dir, 'first'));
  await restored.client.log(log).append('bread');
  const result = await run(`backup ${url} ${flags.replace('orders', log)}`, restored);
  expect(result).toMatchObject({ status: 0 });
  expect(result.err).not.toContain('starts again');
  expect([...objects.values()].some((content) => content.includes('milk'))).toBe(true);
  const setAside = /damaged\/\S+/.exec(result.err)?.[0];
  expect((await run(`log verify ${url}`)).out).toContain(`unused  ${setAside}`);
  expect(await run(`backup ${url} --delete-copy ${setAside}`)).toMatchObject({ status: 0 });
  expect([...objects.values()].some((content) => content.includes('milk'))).toBe(false);
  await run(`restore ${url} second --node-id n1`);
  expect(await valuesOf(await startedAt(join(dir, 'second')), log)).toEqual(['tea', 'bread']);
});

it('restores one log that has lost both of its lists only with --skip-damaged', async () => {
  const { objects, run } = await backedUp('--log orders');
  const [key, spareKey] = listKeys(2);
  objects.delete(key);
  expect(await run(`restore ${url} first --node-id n1`)).toMatchObject({ status: 0 });
  objects.delete(spareKey);
  expect((await run(`restore ${url} second --node-id n1`)).err).toContain('--skip-damaged');
  const forced = await run(`restore ${url} third --node-id n1 --skip-damaged`);
  expect(forced.out).toContain('1 record');
});
