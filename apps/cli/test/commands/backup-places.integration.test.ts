import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { BucketError, parseAddress } from '@commitlog/bucket';
import type { SimulatedBucket } from '@commitlog/bucket/simulated';
import { describe, expect, it, vi } from 'vitest';
import { newPlace, url } from '../backup-places.js';
import { type TypedOptions, typed } from '../command-line.js';
import { type ConnectedNode, oneNode } from '../one-node.js';
import { valuesOf } from '../restored-node.js';

const shared = oneNode();
const withPlace = async (kind: string) => newPlace(kind, await shared.emptied());

const wordsOf = async (node: ConnectedNode, log: string): Promise<string> =>
  (await valuesOf(node, log)).map((value) => value.split(' ')[0]).join(' ');

const listing = (fields: object): unknown => expect.arrayContaining([expect.objectContaining(fields)]);

describe.each(['directory', 'bucket'])('a backup in a %s', (kind) => {
  it('adds new records, and restores the remaining ones, partitions and cursors', async () => {
    const { client, place, json, append, restored } = await withPlace(kind);
    await client.logs.create('orders');
    await json('log create clicks --partitions 2');
    await json('produce --log clicks --key user', { input: [Buffer.from('left\nright\n')] });
    await append('orders', 'tea milk');
    await client.groups.reset('billing', { to: 'end', logs: ['orders'] });
    expect(await json('backup PLACE')).toMatchObject({
      dir: place,
      groups: 1,
      logs: listing({ log: 'orders', added: 2 }),
    });
    await append('orders', 'bread');
    await client.logs.trim('orders', { before: 1 });
    for (const added of [1, 0]) {
      expect((await json('backup PLACE')).logs).toEqual(listing({ log: 'orders', added, firstOffset: 0 }));
    }
    expect(await json('log verify PLACE')).toMatchObject({ dir: place, records: 5, unusedCopies: [] });

    const node = await restored();
    expect(await wordsOf(node, 'orders')).toBe('milk bread');
    expect((await node.client.groups.describe('billing')).logs).toMatchObject([{ cursor: 2 }]);
    const { out } = await typed(['consume', '--log', 'clicks', '--from', 'start'], node);
    expect(out).toBe('left\nright\n');
  });

  it('follows a compacted log, and repairs it', async () => {
    const { client, run, json, append, has, damage, restored } = await withPlace(kind);
    await client.logs.create('keys', { compact: true });
    await append('keys', 'secret', 'a');
    await json('backup PLACE --log keys');
    await append('keys', 'public', 'a');
    expect((await run('backup PLACE')).out).toMatch(/verified 1: .* 2 records/);
    expect(await has('secret')).toBe(true);
    await append('keys', 'other', 'b');
    await client.logs.compact('keys');
    expect((await run('backup PLACE')).out).toMatch(/verified 1: .* 2 records/);
    await json('backup PLACE --keep-within 1ms');
    expect(await has('secret')).toBe(false);

    await damage('public');
    expect(await run('log verify PLACE')).toMatchObject({ status: 1 });
    expect((await run('restore PLACE new --node-id n1')).err).toContain('nothing was restored');
    await json('backup PLACE --repair');
    await json('log verify PLACE');
    expect(await wordsOf(await restored(), 'keys')).toBe('public other');
  });

  it('continues and restores a single log, and refuses another one', async () => {
    const { client, run, json, append, restored } = await withPlace(kind);
    for (const log of ['orders', 'other']) {
      await client.logs.create(log);
      await append(log, 'tea');
    }
    await client.logs.trim('orders', { before: 1 });
    expect(await json('backup PLACE --log orders')).toMatchObject({ added: 0, nextOffset: 1 });
    for (const word of ['milk', 'bread']) {
      await append('orders', word);
      expect(await json('backup PLACE --log orders')).toMatchObject({ added: 1, firstOffset: 1 });
    }
    expect(await run('backup PLACE --log other')).toMatchObject({
      status: 2,
      err: expect.stringContaining('start another'),
    });
    expect(await json('log verify PLACE')).toMatchObject({ records: 2 });
    expect(await wordsOf(await restored(), 'default')).toBe('milk bread');
  });

  it('reports damage, and repairs it while the cluster has the records', async () => {
    const { client, run, json, append, damage } = await withPlace(kind);
    for (const log of ['orders', 'other']) await client.logs.create(log);
    await append('orders', 'tea milk bread');
    await append('other', 'intact');
    await json('backup PLACE');
    await damage('milk');
    expect(await run('log verify PLACE')).toMatchObject({
      status: 1,
      out: expect.stringContaining('(the log "orders")'),
    });
    expect((await json('backup PLACE --repair')).repaired).toBeGreaterThan(0);
    expect(await json('log verify PLACE')).toMatchObject({ records: 4 });

    await damage('milk');
    await client.logs.trim('orders', { before: 2 });
    expect(await run('backup PLACE --repair')).toMatchObject({
      status: 1,
      err: expect.stringContaining('no longer has'),
    });
    expect(await run('restore PLACE new --node-id n1 --all-records')).toMatchObject({ status: 1 });
    expect(await json('restore PLACE new --node-id n1 --all-records --skip-damaged')).toMatchObject({
      logs: listing({ log: 'other', records: 1 }),
      lost: listing({ log: 'orders' }),
    });
  });

  it('keeps a deleted log until its copy is deleted, and deletes no other', async () => {
    const { dir, client, run, json, append, has } = await withPlace(kind);
    expect((await run('backup PLACE --delete-copy logs/default')).err).toContain('not the backup of a cluster');
    expect(await readdir(dir)).toEqual([]);
    const [gone, used] = [await client.logs.create('gone'), await client.logs.create('used')];
    await append('gone', 'secret');
    await append('used', 'tea');
    await json('backup PLACE');
    await client.logs.delete('gone');
    await json('backup PLACE');
    expect(await run('backup PLACE --log used')).toMatchObject({ status: 2 });
    expect((await run('log verify PLACE')).out).toContain(`unused  logs/${gone.id}`);
    for (const copy of [`logs/${used.id}`, 'logs', 'BACKUP.json']) {
      const refused = await run(`backup PLACE --delete-copy logs/${gone.id} --delete-copy ${copy}`);
      expect(refused).toMatchObject({ status: 2, err: expect.stringContaining(`it has logs/${gone.id}`) });
    }
    expect(await has('secret')).toBe(true);

    await json(`backup PLACE --delete-copy PLACE/logs/${gone.id}`, { environment: {} });
    expect(await has('secret')).toBe(false);
    expect(await json('log verify PLACE')).toMatchObject({ records: 1, unusedCopies: [] });
  });

  it('deletes nothing until a damaged list is repaired, and then deletes that list', async () => {
    const { client, run, json, append, damage } = await withPlace(kind);
    const { id } = await client.logs.create('orders');
    await append('orders', 'tea');
    await json('backup PLACE');
    await damage('orders');
    for (const line of ['backup PLACE', `backup PLACE --delete-copy logs/${id}`]) {
      expect(await run(line)).toMatchObject({ status: 2, err: expect.stringContaining('--repair') });
    }
    await json('backup PLACE --repair');
    const [list] = (await json('log verify PLACE')).unusedCopies as string[];
    await json(`backup PLACE --delete-copy ${list}`);
    expect(await json('log verify PLACE')).toMatchObject({ records: 1, unusedCopies: [] });
  });

  it('recovers from a run against an older cluster as its warning says', async () => {
    const { client, run, json, append, restored } = await withPlace(kind);
    await client.logs.create('orders');
    await append('orders', 'tea');
    await json('backup PLACE');
    const older = await restored();
    await client.logs.create('later');
    await append('later', 'milk');
    await json('backup PLACE');
    const [advice] = /--at \S+/.exec((await run('backup PLACE', older)).err)!;

    const logs = listing({ log: 'later', records: 1 });
    expect((await json(`restore PLACE earlier --node-id n1 ${advice}`)).logs).toEqual(logs);
    await json('backup PLACE');
    expect((await json('restore PLACE again --node-id n1')).logs).toEqual(logs);
  });
});

it('backs up to a server without conditional writes only with the flag that its error names', async () => {
  const { bucket, run, json } = await withPlace('bucket');
  const put = bucket.put.bind(bucket);
  bucket.put = (key, content, options) =>
    options?.ifAbsent ? Promise.reject(new BucketError('unsupported', url, 'not implemented')) : put(key, content);
  const [flag] = /--s3-conditional-writes off/.exec((await run('backup PLACE')).err)!;
  await json(`backup PLACE ${flag}`);
});

describe.each(['backup PLACE', 'log verify PLACE', 'restore PLACE new --node-id n1'])('%s', (line) => {
  it('passes its flags to the bucket, and reports a refusal in one line', async () => {
    const { dir, bucket, run } = await withPlace('bucket');
    bucket.faultOf = () => 'deny';
    const openBucket = vi.fn<() => Promise<SimulatedBucket>>(async () => bucket);
    const flags = '--s3-endpoint http://127.0.0.1:1 --s3-region here --s3-credentials-file keys';
    const rules = '--s3-addressing host --s3-encryption aws:kms --s3-kms-key k --s3-upload-check checksum';
    expect(await run(`${line} ${flags} ${rules}`, { openBucket })).toMatchObject({
      status: 2,
      err: expect.stringMatching(/^commitlog: .*s3:\/\/acme.*\n$/),
    });
    expect(openBucket).toHaveBeenCalledWith({
      url,
      endpoint: 'http://127.0.0.1:1',
      region: 'here',
      credentials: { file: join(dir, 'keys') },
      addressing: 'host',
      encryption: 'aws:kms',
      kmsKey: 'k',
      uploadCheck: 'checksum',
    });
    expect(await readdir(dir)).toEqual([]);
  });

  it.each(['lists/', 'data/'])('ends at Ctrl-C while a request for %s hangs', async (prefix) => {
    const { client, bucket, run, json, append } = await withPlace('bucket');
    await client.logs.create('orders');
    await append('orders', 'tea');
    await json('backup PLACE');
    await append('orders', 'milk');
    const stop = new AbortController();
    bucket.faultOf = ({ key }) => {
      if (!key.startsWith(prefix)) return undefined;
      queueMicrotask(() => stop.abort());
      return 'hang';
    };
    expect(await run(line, { interruption: stop.signal })).toMatchObject({ status: 130 });
    bucket.faultOf = () => undefined;
    expect(await json('log verify PLACE')).toMatchObject({ records: 1 });
  });
});

it.each([
  { fault: 'deny', status: 2, isLeft: false },
  { fault: 'hang', status: 130, isLeft: true },
] as const)('removes or names the directory of a restore that ends with $status', async ({ fault, status, isLeft }) => {
  const { dir, client, bucket, run, json, append } = await withPlace('bucket');
  await client.logs.create('orders');
  await append('orders', 'tea');
  await json('backup PLACE');
  const stop = new AbortController();
  bucket.faultOf = () => {
    if (!existsSync(join(dir, 'new'))) return undefined;
    if (fault === 'hang') queueMicrotask(() => stop.abort());
    return fault;
  };
  expect(await run('restore PLACE new --node-id n1', { interruption: stop.signal })).toMatchObject({
    status,
    err: expect.stringMatching(isLeft ? /new is incomplete: .*Remove the directory, then try again\n$/ : /"deny"/),
  });
  expect(existsSync(join(dir, 'new'))).toBe(isLeft);
});

it.each([
  ['backup gs://acme', 'expected s3://BUCKET'],
  ['backup acme/cluster --s3-region here', '"acme/cluster" is a path'],
  ['backup acme/cluster --s3-conditional-writes off', '"acme/cluster" is a path'],
  ['backup PLACE --repair --delete-copy logs/default', 'cannot be used with'],
  ['restore new PLACE --node-id n1', 'cannot be in a bucket'],
  ['restore PLACE new --node-id n1', 'has no backup'],
  ['log verify PLACE', 'has no backup'],
])('refuses %s', async (line, message) => {
  const { dir, bucket, run } = await withPlace('bucket');
  const openBucket: TypedOptions['openBucket'] = async (settings) => {
    parseAddress(settings.url);
    return bucket;
  };
  expect(await run(line, { openBucket })).toMatchObject({ status: 2, err: expect.stringContaining(message) });
  expect([...(await readdir(dir)), ...bucket.objects.keys()]).toEqual([]);
});
