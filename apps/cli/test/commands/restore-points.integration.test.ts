import { existsSync } from 'node:fs';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Commitlog, connect } from '@commitlog/client';
import { nodeClock } from '@commitlog/runtime/node';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { newPlace } from '../backup-places.js';
import { oneNode } from '../one-node.js';
import { startedAt, valuesOf } from '../restored-node.js';

const shared = oneNode();
const dayMs = 86_400_000;
/** Only the clock of the command's machine is ahead. */
const ahead = (days: number) => ({
  clock: Object.create(nodeClock, { wallMs: { value: () => Date.now() + days * dayMs } }),
});
/** For the next run, this time has passed in the cluster too. */
function after(days: number) {
  const options = ahead(days);
  vi.spyOn(clients, 'clusterTimeMs').mockImplementationOnce(async () => options.clock.wallMs());
  return options;
}
let clients: Commitlog;
beforeAll(async () => {
  await using client = await connect({ servers: [shared.environment.COMMITLOG_SERVERS!], insecure: true });
  clients = Object.getPrototypeOf(client);
});
const rangeOf = (report: Record<string, unknown>, name: string) => {
  const { firstOffset, nextOffset } = (report.logs as Record<string, unknown>[]).find(({ log }) => log === name) ?? {};
  return [firstOffset, nextOffset];
};

describe.each(['directory', 'bucket'])('in a %s', (kind) => {
  async function withOrders() {
    const place = await newPlace(kind, await shared.emptied());
    await place.client.logs.create('orders', { retention: { maxAgeMs: 300 * dayMs }, contentType: 'text/plain' });
    await place.append('orders', 'first second third');
    let restores = 0;
    return { ...place, restore: (flags = '') => place.json(`restore PLACE n${++restores} --node-id n1 ${flags}`) };
  }

  it('restores a deleted log and its cursor together with a log of a later point', async () => {
    const { client, append, run, json, dir } = await withOrders();
    await client.logs.create('other');
    await append('other', 'one');
    for await (const _ of client.log('orders').read({ cursor: 'billing' }));
    await json('backup PLACE');
    await client.logs.delete('orders');
    await append('other', 'two');
    for await (const _ of client.log('other').read({ cursor: 'billing' }));

    expect((await run('backup PLACE')).err).toContain('have vanished since the last run:\n  orders\n');
    expect(await run('backup PLACE')).toMatchObject({ status: 0, err: '' });
    expect((await json('backup PLACE --list --log orders')).points).toMatchObject([{ ranges: [{ nextOffset: 3 }] }]);
    const { err } = await run('restore PLACE new --node-id n1 --log orders --log other');
    expect(err).toContain('the log "orders" comes from the last restore point that has it');
    const restored = await startedAt(join(dir, 'new'));
    expect(await valuesOf(restored, 'orders')).toHaveLength(3);
    const { logs } = await restored.client.groups.describe('billing');
    expect(Object.fromEntries(logs.map(({ log, cursor }) => [log, cursor]))).toEqual({ orders: 3, other: 2 });
  });

  it('begins where the log began, and warns of a gap', async () => {
    const { client, append, run, json, restore } = await withOrders();
    const first = await json('backup PLACE');
    await append('orders', 'fourth');
    await client.logs.trim('orders', { before: 2 });
    const second = await json('backup PLACE');

    expect(rangeOf(await restore(), 'orders')).toEqual([2, 4]);
    expect(rangeOf(await restore('--all-records'), 'orders')).toEqual([0, 4]);
    expect(rangeOf(await restore(`--at ${first.point}`), 'orders')).toEqual([0, 3]);

    await append('orders', 'fifth sixth seventh');
    await client.logs.trim('orders', { before: 6 });
    expect((await run('backup PLACE')).err).toContain(
      `the log "orders", offsets 4 to 5\nTo restore the records before the gap, add --at ${second.point}.`,
    );
    expect(rangeOf(await restore(`--at ${second.point}`), 'orders')).toEqual([2, 4]);
    expect(await run('restore PLACE none --node-id n1 --at 1h')).toMatchObject({
      status: 2,
      err: expect.stringContaining(`the oldest is of ${first.point}`),
    });
  });

  it.each(['', '--log orders'])('removes only with --keep-within what only old points need: %s', async (flags) => {
    const { client, append, json, has, restore } = await withOrders();
    await client.logs.create('other');
    await append('other', 'deleted');
    await json(`backup PLACE ${flags}`);
    await client.logs.trim('orders', { before: 2 });
    await client.logs.delete('other');
    await json(`backup PLACE ${flags}`, after(20));
    await json(`backup PLACE --keep-within 30d ${flags}`, after(29));
    await json(`backup PLACE ${flags}`, after(40));
    expect([await has('first '), await has('deleted ')]).toEqual([true, flags === '']);

    await json(`backup PLACE --keep-within 30d ${flags}`, after(41));

    expect([await has('second '), await has('deleted '), await has('third ')]).toEqual([false, false, true]);
    expect((await json('backup PLACE --list')).points).toHaveLength(4);
    expect(rangeOf(await restore('--log orders --all-records'), 'orders')).toEqual([2, 3]);
    await json('log verify PLACE');
  });

  it('restores the overwritten keys of a compacted log, even after an unclear age', async () => {
    const { client, append, run, json, dir } = await withOrders();
    await client.logs.create('users', { compact: true });
    await append('users', 'ann', 'a');
    await append('users', 'bob', 'b');
    const { point } = await json('backup PLACE');
    await append('users', 'bert', 'b');
    await client.logs.compact('users');
    await json('backup PLACE');
    expect(await run('backup PLACE --keep-within 7m', after(40))).toMatchObject({ status: 1 });

    expect(await run(`restore PLACE new --node-id n1 --at ${point}`)).toMatchObject({ status: 0, err: '' });
    const values = await valuesOf(await startedAt(join(dir, 'new')), 'users');
    expect(values).toEqual([expect.stringMatching(/^ann /), expect.stringMatching(/^bob /)]);
  });

  it('keeps the name and settings of one plain log, which still becomes default without --log', async () => {
    const { json, restore, dir } = await withOrders();
    await json('backup PLACE --log orders');
    expect(await json('backup PLACE')).toMatchObject({ log: 'orders' });

    expect((await restore()).logs).toMatchObject([{ log: 'default', records: 3 }]);
    await restore('--log orders');
    const { client } = await startedAt(join(dir, 'n2'));
    const settings = { retention: { maxAgeMs: 300 * dayMs }, contentType: 'text/plain' };
    expect(await client.logs.describe('orders')).toMatchObject(settings);
  });

  it('lets a rehearsal write only to a backup of its own', async () => {
    const { run, json, restore, dir } = await withOrders();
    await json('backup PLACE');
    await json('backup one --log orders');
    await restore('--rehearsal');
    const { environment } = await startedAt(join(dir, 'n1'));

    for (const line of ['backup PLACE', 'backup PLACE --repair', 'backup one --log orders']) {
      expect(await run(line, { environment })).toMatchObject({
        status: 2,
        err: expect.stringContaining('--rehearsal'),
      });
    }
    expect((await json('backup PLACE --list')).points).toHaveLength(1);
    await json('backup own', { environment });
    await json('backup own', { environment });
    expect((await run('backup own --list')).out).toContain('current, rehearsal');
  });

  it("gets the original's state back after another cluster has continued the backup", async () => {
    const { json, restore, dir } = await withOrders();
    const { point } = await json('backup PLACE');
    await restore();
    const { environment, client } = await startedAt(join(dir, 'n1'));
    await client.log('orders').append('a test');
    await json('backup PLACE', { environment });

    const points = (await json('backup PLACE --list')).points as { clusterId: string }[];
    expect(new Set(points.map(({ clusterId }) => clusterId)).size).toBe(2);
    expect(rangeOf(await restore(`--at ${point}`), 'orders')).toEqual([0, 3]);
  });

  it('lets a cluster from an earlier point continue the backup, although `default` has grown', async () => {
    const { append, run, json, restore, dir } = await withOrders();
    const { point } = await json('backup PLACE');
    await append('default', 'later');
    await json('backup PLACE');
    await restore(`--at ${point}`);
    const { environment } = await startedAt(join(dir, 'n1'));

    const first = await run('backup PLACE', { environment });

    expect(first).toMatchObject({ status: 0, err: expect.stringContaining('the log "default" ends at offset') });
    expect(await run('backup PLACE', { environment })).toMatchObject({ status: 0, err: '' });
  });

  it('keeps the point of the last run however old it is', async () => {
    const { client, json, restore } = await withOrders();
    await json('backup PLACE');
    await client.logs.delete('orders');

    await json('backup PLACE --keep-within 1d', after(9));

    expect(rangeOf(await restore('--log orders'), 'orders')).toEqual([0, 3]);
  });

  /** Only the first two of three points have `orders`, and a new log has its name. */
  async function withVanishedOrders() {
    const place = await withOrders();
    for (const _ of [1, 2]) await place.json('backup PLACE');
    await place.client.logs.delete('orders');
    await place.client.logs.create('orders');
    await place.json('backup PLACE');
    return { ...place, points: async () => (await place.json('backup PLACE --list')).points as { time: string }[] };
  }

  it.each(['7m', '30'])('copies and removes nothing with %s, and names the log that `min` removes', async (age) => {
    const { run, has, points } = await withVanishedOrders();
    const [, second, third] = await points();

    const unclear = await run(`backup PLACE --keep-within ${age}`, after(1));
    expect(unclear).toMatchObject({ status: 1, err: expect.stringContaining(`--keep-within ${age}: expected`) });
    expect((await points()).slice(-3)).toMatchObject([{ time: second!.time }, { time: third!.time }, {}]);
    expect(await has('first ')).toBe(true);

    const removing = await run('backup PLACE --keep-within 7min --json', after(2));
    expect(removing.err).toContain('removes the last copy of these logs:\n  orders\n');
    expect(removing.out).toContain('"removedLogs":["orders"]');
    expect(await has('first ')).toBe(false);
    expect(await run('backup PLACE --keep-within 7min', after(3))).toMatchObject({ status: 0, err: '' });
  });

  it.each([
    [365, '365 d ahead of'],
    [-365, '365 d behind'],
  ])('removes nothing with a clock that is off by %i days', async (days, words) => {
    const { run, has, points } = await withVanishedOrders();

    const result = await run('backup PLACE --keep-within 1ms', ahead(days));

    expect(result).toMatchObject({ status: 0, err: expect.stringContaining(`clock is ${words} the cluster's`) });
    expect(await has('first ')).toBe(true);
    const ages = (await points()).map(({ time }) => Math.abs(Date.now() - Date.parse(time)));
    expect(ages.filter((ms) => ms < dayMs)).toHaveLength(4);
  });

  it('leaves a deleted copy out of earlier points', async () => {
    const { client, run, json } = await withOrders();
    const { point } = await json('backup PLACE');
    await client.logs.delete('orders');
    await json('backup PLACE');
    await json(`backup PLACE --delete-copy ${(await json('log verify PLACE')).unusedCopies}`);

    const restored = await run(`restore PLACE new --node-id n1 --at ${point}`);
    expect(restored).toMatchObject({ status: 0, err: expect.stringContaining('"orders" is left out') });
    expect(await run('restore PLACE none --node-id n1 --log orders')).toMatchObject({ status: 2 });
  });

  it('leaves no directory if it finds damage', async () => {
    const { run, json, damage, dir } = await withOrders();
    await json('backup PLACE');
    await damage('second ');

    const refused = await run('restore PLACE new --node-id n1');

    expect(refused).toMatchObject({ status: 1, err: expect.stringContaining('nothing was restored') });
    expect(existsSync(join(dir, 'new'))).toBe(false);
  });
});

it('downloads each object once for a restore', async () => {
  const { client, append, json, bucket } = await newPlace('bucket', await shared.emptied());
  await client.logs.create('orders');
  await client.logs.create('users', { compact: true });
  for (const log of ['orders', 'users']) await append(log, 'first second', 'key');
  await json('backup PLACE');
  const getRange = vi.spyOn(bucket, 'getRange');

  await json('restore PLACE new --node-id n1');

  // The check of access reads one byte.
  const keys = getRange.mock.calls.flatMap(([key, { bytes }]) => (bytes > 1 ? key : []));
  expect(keys.sort()).toEqual([...bucket.objects.keys()].filter((key) => key.startsWith('data/')).sort());
});

it('downloads neither trimmed records nor other logs', async () => {
  const { client, append, json, bucket } = await newPlace('bucket', await shared.emptied());
  for (const log of ['orders', 'other']) await client.logs.create(log);
  for (const log of ['orders', 'other']) await append(log, 'unwanted unwanted unwanted');
  await json('backup PLACE');
  await client.logs.trim('orders', { before: 3 });
  await append('orders', 'tea');
  await json('backup PLACE');
  const getRange = vi.spyOn(bucket, 'getRange');

  expect(rangeOf(await json('restore PLACE new --node-id n1 --log orders'), 'orders')).toEqual([3, 4]);

  const keys = getRange.mock.calls.flatMap(([key, { bytes }]) => (bytes > 1 ? key : []));
  expect(keys.map((key) => bucket.objects.get(key)!.includes('unwanted'))).toEqual([false]);
});

/** A directory whose last run had a record that the log has lost since. */
async function withTrimmedLog(flags = '') {
  const place = await newPlace('directory', await shared.emptied());
  await place.client.logs.create('orders');
  await place.append('orders', 'first second');
  await place.json(`backup PLACE ${flags}`);
  await place.client.logs.trim('orders', { before: 1 });
  return place;
}

it('keeps the records of a backup without points for the whole time', async () => {
  const { json, has, place } = await withTrimmedLog('--log orders');
  await rm(join(place, 'LOG.json'));

  await json('backup PLACE --log orders --keep-within 30d', after(40));
  expect(await has('first ')).toBe(true);
  await json('backup PLACE --log orders --keep-within 30d', after(71));
  expect(await has('first ')).toBe(false);
});

it('names the copy of a vanished log that no point has, when it removes it', async () => {
  const { client, run, json, has, place } = await withTrimmedLog();
  const { id } = await client.logs.delete('orders');
  await json('backup PLACE');
  for (const name of await readdir(place)) if (name.startsWith('BACKUP-')) await rm(join(place, name));

  await json('backup PLACE', after(1));
  expect(await has('first ')).toBe(true);

  expect((await run('backup PLACE --keep-within 7min', after(2))).err).toContain(`logs/${id}\n`);
  expect(await has('first ')).toBe(false);
});

it("leaves the user's own files in the backup", async () => {
  const { json, place } = await withTrimmedLog();
  await writeFile(join(place, 'logs/cron.txt'), 'mine');

  await json('backup PLACE --keep-within 1d', after(2));

  expect(existsSync(join(place, 'logs/cron.txt'))).toBe(true);
});

it('warns of a vanished log although the run fails after its publication', async () => {
  const { client, append, run, json, bucket } = await newPlace('bucket', await shared.emptied());
  await client.logs.create('orders');
  await append('orders', 'first');
  await json('backup PLACE');
  await client.logs.delete('orders');
  bucket.faultOf = ({ method, key }) => (method === 'delete' && key.startsWith('lists/') ? 'deny' : undefined);

  expect(await run('backup PLACE')).toMatchObject({ status: 2, err: expect.stringContaining('have vanished') });
});

it('reports a point whose records are missing, until a repair takes its log out', async () => {
  const { client, run, json, place } = await withTrimmedLog();
  const { id } = await client.logs.delete('orders');
  await json('backup PLACE');
  await rm(join(place, 'logs', id), { recursive: true });

  expect(await run('log verify PLACE')).toMatchObject({ status: 1, out: expect.stringContaining('"orders" had at') });
  expect((await run('backup PLACE --repair')).err).toContain('"orders" is removed from the restore points');
  await json('log verify PLACE');
});

it('removes no records while a point is damaged, until a repair removes that point', async () => {
  const { run, json, has, place } = await withTrimmedLog();
  for (const days of [20, 21]) await json('backup PLACE', after(days));
  await writeFile(join(place, (await readdir(place)).sort().findLast((name) => name.startsWith('BACKUP-'))!), '{');

  expect((await run('backup PLACE --keep-within 30d', after(31))).err).toContain('no old records are removed');
  expect(await has('first ')).toBe(true);
  expect(await run('log verify PLACE')).toMatchObject({ status: 1 });
  expect((await run('backup PLACE --list')).out).toContain('damaged');
  expect((await run('backup PLACE --repair')).err).toContain('a damaged restore point is removed');
  await json('log verify PLACE');
});

it.each([
  ['backup PLACE --keep-within soon', 'such as'],
  ['backup PLACE --list --repair', 'cannot be used with'],
  ['backup PLACE --list', 'neither a backup'],
  ['restore PLACE new --node-id n1 --at 2027', 'Expected a time'],
])('refuses `%s`', async (line, message) => {
  const { run } = await newPlace('directory', await shared.emptied());

  expect(await run(line)).toMatchObject({ status: 2, err: expect.stringContaining(message) });
});
