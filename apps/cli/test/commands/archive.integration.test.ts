import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { connect } from '@commitlog/client';
import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { startedAt, valuesOf } from '../restored-node.js';

const url = 's3://acme/archive';

/** A node with a bucket. Commands go to the node that was started last. */
async function withBucket() {
  const { dir } = await scratch();
  const bucket = new SimulatedBucket({ url }, { clock: nodeClock, random: nodeRandom });
  const environment: Record<string, string> = {};
  const start = async (name: string, settings = {}) => {
    const node = await startedAt(join(dir, name), { 'http.addr': '127.0.0.1:0', ...settings }, bucket);
    Object.assign(environment, node.environment);
    return node;
  };
  const openBucket = async (named: { url: string }) =>
    named.url === url ? bucket : new SimulatedBucket({ url: named.url }, { clock: nodeClock, random: nodeRandom });
  const run = (line: string) => typed(line.split(' '), { cwd: dir, environment, openBucket });
  const restore = (line: string) => run(`restore ${line} --node-id n1`);
  return { dir, bucket, start, run, restore, first: await start('first', { bootstrap: true, 'target-voters': 1 }) };
}

it('sets and shows the archive in commands and the console, and keeps it in a backup', async () => {
  const { first, run, restore, start } = await withBucket();
  const ask = (path: string, method = 'GET') => fetch(`${first.agent.httpUrl}/console/${path}`, { method });
  expect(await run('log create orders --partitions 2 --archive-after 2d')).toMatchObject({ status: 0 });
  expect((await run('log describe orders')).out).toContain('all are kept, archived after 2 d');
  const tooShort = { status: 2, err: expect.stringContaining('before they are archived') };
  expect(await run('log change orders --retention 2d')).toMatchObject(tooShort);
  const changed = await run('log change orders --retention 30d');
  expect(changed).toMatchObject({ out: expect.stringContaining('archived after 2 d'), err: '' });
  expect(await run('log change orders --archive-after 40d')).toMatchObject(tooShort);
  expect((await run('log change orders --archive-after 500ms')).err).toContain('at least 1s');
  expect((await run('log change orders --archive-after off')).out).toContain('archiving is off');
  expect((await run('log change orders --compact')).err).toContain('it has an archive');
  expect((await ask('change-log?log=orders&archive-after=soon', 'POST')).status).toBe(400);
  await ask('change-log?log=orders&archive-after=12h', 'POST');
  const shown = { settings: { archiveAfter: '12h' }, archive: { bytes: 0, backlogBytes: 0 } };
  expect(await (await ask('log?log=orders')).json()).toMatchObject(shown);
  await first.client.logs.change('orders', { partitions: 4, archive: { after: '1h' } });
  await first.client.log('orders/0').append('tea');
  await run('backup backup');
  await first.stop();

  expect((await restore(`backup kept --archive ${url}`)).out).toContain(`Set archive.url to ${url}`);
  expect(await valuesOf(await start('kept'), 'orders/0')).toEqual(['tea']);
  expect(lastLine((await run('log describe orders --json')).out).archive).toEqual({ afterMs: 3_600_000 });
  expect((await run('log info orders')).out).toMatch(/has 1 record .* and 0 B archived/);
  await run('log delete orders --yes');
  expect((await run('log purge orders --yes')).out).toContain('archived ones after an hour');

  expect(await run('log create short --retention 1d --archive-after 2d')).toMatchObject(tooShort);

  expect((await restore('backup dropped')).err).toContain('"orders" will have no archive');
  await start('dropped');
  expect((await run('log describe orders --json')).out).toMatch(/^(?!.*archive).*orders\/3/s);
});

it('restores archived records from a backup, from nodes, and from both', async () => {
  const { dir, bucket, first, run, restore, start } = await withBucket();
  await first.client.logs.create('orders', { archive: { after: '1d' } });
  // Then a restore archives all records, so the test need not wait for their age.
  await first.client.logs.change('orders', { archive: false });
  for (const value of ['water', 'tea', 'milk']) await first.client.log('orders').append(value);
  await run('backup backup');
  await first.stop();

  bucket.faultOf = () => 'deny';
  expect(await restore(`backup second --archive ${url}`)).toMatchObject({ status: 2 });
  expect(existsSync(join(dir, 'second'))).toBe(false);
  bucket.faultOf = ({ key }) => (key.includes('/logs/') ? 'deny' : undefined);
  expect((await restore(`backup failed --archive ${url}`)).err).toContain('failed is incomplete');
  bucket.faultOf = () => undefined;
  expect((await restore(`backup second --archive ${url}`)).err).toContain('archiving is off for "orders"');
  const key = [...bucket.objects.keys()].find((each) => each.includes('/logs/'))!;
  const second = await start('second');
  await second.client.logs.trim('orders', { before: 1 });
  // This backup has no term in common with the records on the disk.
  expect(await run('backup later')).toMatchObject({ status: 0 });
  await second.client.log('orders').append('bread');
  expect((await run('log info orders')).out).toMatch(/archived +\d+ B, offsets 1 to 2\n *backlog +none/);
  await second.stop();
  const replica = (await readdir(join(dir, 'second/logs'))).find((name) => name !== 'default')!;
  expect((await run(`log inspect second/logs/${replica}/log`)).out).toMatch(/archived +offsets \d to 2/);

  for (const flag of ['', ' --source-archive s3://acme/typo', ' --archive s3://acme/new']) {
    const refused = await restore(`second none --skip-damaged${flag}`);
    expect(refused).toMatchObject({ status: 2, err: expect.stringContaining('archive.url as --source-archive') });
  }
  bucket.faultOf = (request) => (request.method === 'list' || request.key !== key ? undefined : 'deny');
  expect(await restore(`second none --archive ${url} --skip-damaged`)).toMatchObject({ status: 2 });
  bucket.faultOf = () => undefined;
  expect((await restore(`second local --source-archive ${url}`)).out).toMatch(/orders +3 +1 to 3/);
  expect(await restore(`second third --archive ${url}`)).toMatchObject({ status: 0 });

  bucket.objects.delete(key);
  expect(await valuesOf(await start('third'), 'orders')).toEqual(['tea', 'milk', 'bread']);
  expect((await restore(`second none --archive ${url}`)).err).toContain(`${key}: the object does not exist`);
  expect(existsSync(join(dir, 'none'))).toBe(false);
  expect((await restore('second later both --archive s3://acme/new')).out).toMatch(/orders +3 +1 to 3/);
  for (const target of [`rest --source-archive ${url}`, 'disk --source-archive none']) {
    expect((await restore(`second ${target} --skip-damaged --keep newest`)).out).toMatch(/orders +1 +3 /);
  }
});

/** A node with three archived records and a local one, of which it has read none. */
async function withArchivedLog() {
  const { bucket, first, run, restore, start } = await withBucket();
  await first.client.logs.create('orders', { archive: { after: '1d' } });
  await first.client.logs.change('orders', { archive: false });
  for (const value of ['water', 'tea', 'milk']) await first.client.log('orders').append(value);
  await run('backup backup');
  await first.stop();
  await restore(`backup second --archive ${url}`);
  const node = await start('second');
  await node.client.log('orders').append('bread');
  return { bucket, run, node, key: [...bucket.objects.keys()].find((each) => each.includes('/logs/'))! };
}

it('tells a reader whether the archive is down or damaged, and where records continue', async () => {
  const { bucket, node, key } = await withArchivedLog();
  const hasty = await connect({ servers: [node.agent.address], insecure: true, deadline: '1s' });
  onTestFinished(() => hasty.close());
  bucket.faultOf = () => 'deny';
  const outage = { code: 'UNAVAILABLE', retryable: true, archive: { problem: 'unavailable' } };
  const warned = once(process, 'warning');
  await expect(hasty.log('orders').get(1)).rejects.toMatchObject(outage);
  expect(String(await warned)).toContain('a read of log "orders" waits, because the archive is unavailable');
  bucket.faultOf = () => undefined;
  bucket.objects.delete(key);
  const damage = { code: 'UNAVAILABLE', archive: { problem: 'damaged', continueAt: 3 } };
  await expect(node.client.log('orders').get(1)).rejects.toMatchObject({ ...damage, offset: 1 });
  await expect(valuesOf(node, 'orders')).rejects.toMatchObject(damage);
});

/** A node whose log `audit` has three archived records, and a backup of them. */
async function withArchivedRecords() {
  const world = await withBucket();
  const { first, run, restore, start, bucket } = world;
  await first.client.logs.create('audit', { archive: { after: '1d' } });
  await first.client.logs.change('audit', { archive: false });
  for (const value of ['water', 'tea', 'milk']) await first.client.log('audit').append(value);
  await run('backup original');
  await first.stop();
  await restore(`original second --archive ${url}`);
  const archiving = await start('second');
  expect(await run('backup backup')).toMatchObject({ status: 0 });
  await archiving.client.log('audit').append('bread');
  // A new process has no objects in its cache.
  await archiving.stop();
  const archived = [...bucket.objects].filter(([key]) => key.includes('/logs/'));
  for (const [key] of archived) bucket.objects.delete(key);
  return { ...world, archived, node: await start('second') };
}

it('continues a backup after the archive has lost records that the backup has', async () => {
  const { run, restore } = await withArchivedRecords();

  expect(await run('backup backup')).toMatchObject({ status: 0, err: '' });
  expect((await restore('backup whole')).out).toMatch(/audit +4 +0 to 3/);
});

it('copies the records and cursors after a lost object, and completes them in a repair', async () => {
  const { dir, run, restore, node, archived, bucket } = await withArchivedRecords();
  for await (const _ of node.client.log('audit').read({ cursor: 'billing', from: 'end' }));

  for (const command of ['backup new', 'backup new --partial']) {
    await node.client.log('audit').append('salt');
    const incomplete = await run(command);
    expect(incomplete).toMatchObject({ status: 1, err: expect.stringContaining('lacks records before offset 3') });
  }
  expect(await restore('new none')).toMatchObject({ status: 1, err: expect.stringContaining('damaged: 0 to 2') });
  expect((await restore('new rest --skip-damaged --keep newest')).out).toMatch(/1 consumer group.*audit +3 +3 to 5/s);
  const copies = await readdir(join(dir, 'new/logs'));
  expect((await run('backup new --repair')).err).toContain('lacks records before offset 3');
  expect(await readdir(join(dir, 'new/logs'))).toEqual(copies);

  for (const [key, content] of archived) bucket.objects.set(key, content);
  expect(await run('backup new --repair')).toMatchObject({ status: 0, err: '' });
  expect((await restore('new whole')).out).toMatch(/audit +6 +0 to 5/);
});

it('tells readers over HTTP that the bucket hangs', async () => {
  const { bucket, node, run } = await withArchivedLog();
  bucket.faultOf = ({ key }) => (key.includes('/logs/') ? 'hang' : undefined);
  const cause = /the archive is unavailable: .*no answer for/;
  const textOf = async (path: string, headers = {}) => {
    let text = '';
    for await (const chunk of (await fetch(`${node.agent.httpUrl}/${path}`, { headers })).body!) {
      text += Buffer.from(chunk);
      if (cause.test(text)) break;
    }
    return text;
  };
  const id = (await fetch(`${node.agent.httpUrl}/streams/orders`, { method: 'HEAD' })).headers.get(
    'stream-next-offset',
  );
  const [events, reconnected, ...others] = await Promise.all([
    textOf('events/orders'),
    textOf('streams/orders?offset=-1&live=sse', { 'last-event-id': id!.replace('4_', '1_') }),
    textOf('streams/orders'),
    textOf('console/records?log=orders&offset=0'),
  ]);
  for (const text of [events, reconnected, ...others]) expect(text).toMatch(cause);
  for (const text of [events, reconnected]) expect(text).toMatch(/event: waiting\ndata: {"reason":.*\nid: /);
  expect((await run('cluster status')).out).toContain('no answer for');
});

it('verifies archived records only with --archive, and says so', async () => {
  const { bucket, run, key } = await withArchivedLog();
  const intact = await run('cluster verify --archive');
  expect(intact).toMatchObject({ status: 0, out: expect.stringContaining('intact in archives: 3 records') });
  const content = bucket.objects.get(key)!;
  content[content.length - 2]! ^= 1;
  const unread = await run('cluster verify');
  expect(unread).toMatchObject({ status: 0, out: expect.stringContaining('not read: 3 archived records of orders') });
  const line = `damaged in the archive of orders, offsets 0 to 2: ${url}/${key}`;
  expect(await run('cluster verify --archive')).toMatchObject({ status: 1, out: expect.stringContaining(line) });
});

it('claims the archive only after a confirmation, and deletes the foreign claims', async () => {
  const { bucket, first, run } = await withBucket();
  await first.client.logs.create('orders', { archive: { after: '1d' } });
  const claim = [...bucket.objects.keys()].find((key) => key.endsWith('/ARCHIVE'))!.replace('ARCHIVE', 'claims/other');
  bucket.objects.set(claim, Buffer.alloc(0));
  expect(await run('cluster claim-archive')).toMatchObject({ status: 2, err: expect.stringContaining('--yes') });
  expect(lastLine((await run('cluster claim-archive --yes --json')).out)).toEqual({ deletedClaims: 1 });
  expect(bucket.objects.has(claim)).toBe(false);
});
