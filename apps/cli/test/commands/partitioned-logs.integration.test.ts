import { join } from 'node:path';
import { partitionOf } from '@commitlog/api';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';
import { startedAt, valuesOf } from '../restored-node.js';

const node = oneNode({ 'http.addr': '127.0.0.1:0' });
const run = (command: string, input = '') =>
  typed(command.split(' '), {
    environment: { ...node.environment, COMMITLOG_DEADLINE: '60s' },
    input: [Buffer.from(input)],
  });
const outOf = async (command: string, input?: string): Promise<string> => {
  const result = await run(command, input);
  if (result.status !== 0) throw new Error(`${command}: ${result.err}`);
  return result.out;
};
const jsonOf = async (command: string) => JSON.parse(await outOf(`${command} --json`));

it('uses a partitioned log by its name, from creation to purge', async () => {
  await outOf('log create orders --partitions 3 --hash murmur2 --content-type application/json');
  const keys = ['1', '2', '3', '4', '5', '6'];
  await outOf('produce --log orders --key-field id', keys.map((key) => `{"id":${key}}\n`).join(''));
  const { records } = await jsonOf('consume --log orders');
  expect(records.map(({ key, log }: Record<string, string>) => [key, log]).sort()).toEqual(
    keys.map((key) => [key, `orders/${partitionOf(key, { count: 3, hash: 'murmur2' })}`]),
  );
  expect((await jsonOf('consume --log orders --limit 4')).records).toHaveLength(4);
  expect((await jsonOf('consume --log orders --group g --no-follow')).records).toHaveLength(6);
  expect(await jsonOf('log info orders')).toMatchObject({ records: 6 });
  expect((await outOf('log list')).match(/orders\S*/g)).toEqual(['orders']);
  expect((await outOf('log list orders/')).match(/orders\S*/g)).toHaveLength(3);
  expect(await outOf('produce --log orders', '{}\n'.repeat(1000))).toBe('appended 1,000 records to 3 partitions\n');
  for (const command of [
    'consume --log orders --from 1',
    'log trim orders --before 1',
    'log recover orders --dry-run',
  ]) {
    expect((await run(command)).err).toContain('"orders/0" to "orders/2"');
  }
  await outOf('log change orders --retention 7d');
  await outOf('log delete orders --yes');
  await outOf('log undelete orders');
  expect(await outOf('log describe orders/2')).toContain('kept for 7 d');
  await outOf('log delete orders/1 --yes');
  expect(await outOf('log describe orders')).toMatch(/missing +orders\/1.* orders\/2 +(\S+) +\1 +\1\n$/s);
  const { servers } = await jsonOf('log describe orders/2');
  expect((await jsonOf('log describe orders')).logs[1]).toMatchObject({ servers, leader: servers[0] });
  for (const command of ['consume --log orders', 'consume --log orders --group g --no-follow']) {
    expect(await run(command)).toMatchObject({ status: 4, err: expect.stringContaining('orders/1') });
  }
  await outOf('log delete orders --yes');
  await outOf('log purge --prefix orders --yes');
  expect(await outOf('log list --deleted')).toBe('no logs\n');
});

it('creates a log with --if-missing only once', async () => {
  expect(await outOf('log create once --if-missing --partitions 2')).toContain('created the log "once"');
  expect(await jsonOf('log create once --if-missing --retention 7d')).toMatchObject({ partitions: 2 });
});

it('adopts existing logs, and measures them', async () => {
  for (const name of ['old/0', 'old/1']) await outOf(`log create ${name}`);
  expect(await outOf('log create old --partitions 2')).toContain('commitlog log adopt old --partitions 2');
  await outOf('log adopt old --partitions 2');
  expect(await jsonOf('bench both --log old --records 5 --warm-up 1 --verify')).toMatchObject({
    consume: { records: 5 },
    verified: true,
  });
});

it('adds partitions after a question, while produce and consume run', async () => {
  await outOf('log create wide --partitions 2');
  for (const [flags, problem] of [
    ['--partitions 3 --yes', 'expected a multiple of 2'],
    ['--unordered', 'needs --partitions'],
    ['--partitions 4', /cannot be undone.*--yes/s],
  ] as const) {
    expect(await run(`log change wide ${flags}`)).toMatchObject({ status: 2, err: expect.stringMatching(problem) });
  }
  const keys = '12345678'.split('');
  const lines = Buffer.from(keys.map((key) => `{"id":${key}}\n`).join(''));
  const followed = jsonOf('consume --log wide --follow --limit 16');
  async function* input() {
    yield lines;
    await outOf('consume --log wide --follow --limit 8');
    expect(await jsonOf('log change wide --partitions 4 --yes')).toMatchObject({ partitions: 4, unconfirmed: [] });
    yield lines;
  }
  const produce = 'produce --log wide --key-field id --name importer';
  expect(await typed(produce.split(' '), { environment: node.environment, input: input() })).toMatchObject({
    out: 'appended 16 records to 4 partitions\n',
  });
  const records: Record<string, string>[] = (await followed).records;
  for (const key of keys) {
    const homes = [2, 4].map((count) => `wide/${partitionOf(key, { count, hash: 'crc32' })}`);
    expect(records.filter((record) => record.key === key).map(({ log }) => log)).toEqual(homes);
  }
  expect(await outOf('log describe wide')).toMatch(/grown +from 2 to 4\n +hash/);
  expect((await jsonOf('consume --log wide --group wide --no-follow')).records).toHaveLength(16);
  expect(await jsonOf('bench both --log wide --records 5 --warm-up 1 --verify')).toMatchObject({ verified: true });
});

/** A log that has grown from 1 to 2 partitions. Both have values of the key `a`. */
async function withMovedKey(name: string): Promise<void> {
  await outOf(`log create ${name} --partitions 1`);
  await outOf(`produce --log ${name} --key a`, 'oldest\nold\n');
  await outOf(`log change ${name} --partitions 2 --yes`);
  await outOf(`produce --log ${name} --key a`, 'new');
}

it('names the command that ends the wait for a partition which a group has left', async () => {
  await withMovedKey('left');
  await outOf('consume --log left/0 --group left --limit 1');
  const waiting = outOf('consume --log left/1 --group left --limit 1');
  const remedy = 'group reset left --log left/0 --to end';
  await expect.poll(() => outOf('group describe left'), { timeout: 60_000 }).toContain(remedy);
  await outOf(remedy);
  expect(await waiting).toBe('new\n');
});

it('finds no older value of a key whose newest record was trimmed', async () => {
  await withMovedKey('cut');
  expect(await run('log trim cut/1 --before 1')).toMatchObject({ status: 0, err: '' });
  expect(await run('get --log cut a')).toMatchObject({ status: 1, out: '' });
});

it('finds a key from another partitioner', async () => {
  await outOf('log create mixed --partitions 2');
  await outOf('produce --log mixed/0 --key a', 'stray');
  expect(await outOf('get --log mixed a')).toBe('stray\n');
});

it('refuses a misplaced key in a compacted log until that is lifted, also after a restore', async () => {
  await outOf('log create placed --compact --partitions 2');
  await outOf('produce --log placed --key a', 'old');
  await expect.poll(() => jsonOf('log describe placed'), { timeout: 60_000 }).toMatchObject({ keyPlacement: 'hash' });
  expect(await outOf('log describe placed')).toMatch(/keys +accepted only in the partition of their hash/);
  expect((await run('produce --log placed/0 --key a', 'new')).err).toContain('expected a key in partition 1');
  expect((await run('log change placed/0 --key-placement any')).err).toContain('expected a partitioned log');
  expect(await outOf('log change placed --key-placement any')).toContain('keys accepted in any partition');
  await outOf('produce --log placed/0 --key a', 'new');
  expect(await outOf('get --log placed a')).toBe('new\n');

  const backup = join((await scratch()).dir, 'backup');
  await outOf(`backup ${backup} --log placed`);
  await outOf(`log restore placed --from ${backup} --as restored`);
  expect(await jsonOf('log describe restored')).toMatchObject({ keyPlacement: 'any' });
});

it('continues the producer of a POST in the next partitions of its key', async () => {
  await outOf('log create clicks --partitions 1 --content-type application/json');
  const post = async (sequence: number, epoch = 1, body: RequestInit['body'] = `${sequence}`) => {
    const producer = { 'producer-id': 'p', 'producer-epoch': `${epoch}`, 'producer-seq': `${sequence}` };
    const headers = { ...producer, 'content-type': 'application/json', 'record-key': 'a' };
    const answer = await fetch(`${node.url()}/streams/clicks`, { method: 'POST', body, headers, duplex: 'half' });
    return `${answer.status} ${answer.headers.get('producer-expected-seq') ?? answer.headers.get('record-partition')}`;
  };
  expect(await post(0)).toBe('200 clicks/0');
  await outOf('log change clicks --partitions 2 --yes');
  expect([await post(0), await post(2), await post(0, 0)]).toEqual(['204 clicks/0', '409 1', '403 clicks/0']);
  expect([await post(1), await post(1), await post(2)]).toEqual(['200 clicks/1', '204 clicks/1', '200 clicks/1']);
  async function* duringGrowth() {
    yield Buffer.from(' ');
    await outOf('log change clicks --partitions 4 --yes');
    yield Buffer.from('3');
  }
  expect(await post(3, 1, duringGrowth())).toBe('200 clicks/3');
  expect(await outOf('consume --log clicks')).toBe('0\n1\n2\n3\n');
  // The key returns to a partition that expects sequence 3.
  await outOf('log change clicks --partitions 11 --unordered --yes');
  expect([await post(3), await post(4), await post(5)]).toEqual(['204 clicks/3', '200 clicks/1', '200 clicks/1']);
});

it('spreads POSTs without a key, and keeps each producer in one partition', async () => {
  await outOf('log create jobs --partitions 2 --content-type text/plain');
  const post = async (headers: Record<string, string>) => {
    const answer = await fetch(`${node.url()}/streams/jobs`, { method: 'POST', body: 'job', headers });
    return `${answer.status} ${answer.headers.get('record-partition')}`;
  };
  const ids = 'abcdefgh'.split('');
  const postAll = (sequence: number) =>
    Promise.all(ids.map((id) => post({ 'producer-id': id, 'producer-epoch': '0', 'producer-seq': `${sequence}` })));
  const first = await postAll(0);
  expect(new Set(first)).toEqual(new Set(['200 jobs/0', '200 jobs/1']));
  expect(new Set(await Promise.all(ids.map(() => post({}))))).toEqual(new Set(['204 jobs/0', '204 jobs/1']));
  await outOf('log change jobs --partitions 4 --yes');
  expect(await postAll(0)).toEqual(first.map((answer) => answer.replace('200', '204')));
  expect(await postAll(1)).toEqual(first);
});

it('routes a POST by its key, with a producer for each key', async () => {
  await outOf('log create web --partitions 2 --content-type application/json');
  const url = `${node.url()}/streams/web`;
  const post = (headers: Record<string, string>, body = '0') =>
    fetch(url, { method: 'POST', body, headers: { 'content-type': 'application/json', ...headers } });
  const producer = { 'producer-id': 'p', 'producer-epoch': '0', 'producer-seq': '0' };
  // At least two of the keys share a partition.
  for (const key of ['Zoë', 'b', 'd']) {
    const headers = { ...producer, 'record-key': encodeURIComponent(key) };
    const log = `web/${partitionOf(key, { count: 2, hash: 'crc32' })}`;
    const [first, repeated] = [await post(headers, '[1,2]'), await post(headers, '[1,2]')];
    expect([first.status, repeated.status, first.headers.get('record-partition')]).toEqual([200, 204, log]);
    expect((await jsonOf(`tail --log ${log} -n 2`)).records).toMatchObject([
      { key, value: '1' },
      { key, value: '2' },
    ]);
  }
  for (const headers of [
    { 'stream-closed': 'true' },
    { 'record-key': 'Zoë' },
    { 'record-key': '5%' },
    { 'record-key': 'b', 'stream-closed': 'true' },
  ]) {
    expect((await post(headers)).status).toBe(400);
  }
  expect(await (await fetch(url)).text()).toContain('"web/0" to "web/1"');
  expect(await jsonOf('log info web')).toMatchObject({ records: 6 });
});

it('keeps a partitioned log through backup and restore, and selects it by name', async () => {
  const { dir } = await scratch();
  const first = await startedAt(join(dir, 'data'), { bootstrap: true });
  const settings = { hash: 'murmur2', contentType: 'text/plain', retention: { maxAgeMs: 86_400_000 } } as const;
  await (await first.client.partitioned('orders', 3, settings)).append('tea', { key: 'a' });
  await first.client.logs.change('orders/0', { retention: {} });
  await first.client.logs.create('other');
  const backUp = async (name: string, ...flags: string[]) =>
    (await typed(['backup', join(dir, name), ...flags], { environment: first.environment })).status;
  const only = ['--log', 'orders'];
  expect([
    await backUp('all'),
    await backUp('all', ...only),
    await backUp('one', ...only),
    await backUp('one'),
  ]).toEqual([0, 2, 0, 0]);
  await first.stop();

  for (const source of ['all', 'one', 'data']) {
    const path = join(dir, `from-${source}`);
    const restore = ['restore', join(dir, source), path, '--node-id', 'n1', ...(source === 'one' ? [] : only)];
    expect(await typed(restore)).toMatchObject({ status: 0, err: '' });
    const restored = await startedAt(path);
    const { client } = restored;
    expect(await client.logs.describe('orders')).toMatchObject({ ...settings, partitions: 3, missing: [] });
    expect(await valuesOf(restored, (await client.partitioned('orders')).partitionOf('a').name)).toEqual(['tea']);
    await expect(client.logs.describe('other')).rejects.toThrow('no log');
  }
});

it('restores a log as it was before a growth during its backup, and after it', async () => {
  const { dir } = await scratch();
  const first = await startedAt(join(dir, 'data'), { bootstrap: true });
  const keys = '12345678'.split('');
  const append = async ({ client }: typeof first, value: string) =>
    (await client.partitioned('orders', 1)).appendBatch(keys.map((key) => ({ key, value })));
  await append(first, 'before');
  const grown = {
    earlierPartitions: [1],
    logs: [{ partition: { generationEnds: [8] } }, { partition: { generationEnds: [0] } }],
  };
  const grow = async () => {
    await first.client.logs.change('orders', { partitions: 2 });
    // A record that is appended before the fence still counts towards the earlier generation.
    await expect.poll(() => first.client.logs.describe('orders'), { timeout: 60_000 }).toMatchObject(grown);
    await append(first, 'after');
  };
  let growth: Promise<unknown> | undefined;
  const open: typeof nodeFiles.open = async (path, ...how) => {
    if (path.includes('MANIFEST')) growth ??= grow();
    await growth;
    return await nodeFiles.open(path, ...how);
  };
  const world = { environment: first.environment, files: { ...nodeFiles, open } };
  const backUp = ['backup', join(dir, 'backup'), '--log', 'orders'];
  expect(await typed(backUp, world)).toMatchObject({ status: 0 });
  expect(await typed(['restore', join(dir, 'backup'), join(dir, 'cut'), '--node-id', 'n1'])).toMatchObject({ err: '' });
  const atCut = await startedAt(join(dir, 'cut'));
  expect(await atCut.client.logs.describe('orders')).toMatchObject({ partitions: 1 });
  expect(await valuesOf(atCut, 'orders/0')).toHaveLength(8);
  await atCut.stop();
  expect(await typed(backUp, world)).toMatchObject({ status: 0 });
  await first.stop();

  for (const source of ['backup', 'data']) {
    const path = join(dir, `from-${source}`);
    expect(await typed(['restore', join(dir, source), path, '--node-id', 'n1'])).toMatchObject({ status: 0, err: '' });
    const restored = await startedAt(path);
    expect(await restored.client.logs.describe('orders')).toMatchObject(grown);
    expect([...(await valuesOf(restored, 'orders/0')), ...(await valuesOf(restored, 'orders/1'))]).toHaveLength(16);
    await expect(restored.client.log('orders/0').append('late', { key: '1' })).rejects.toThrow('has grown');
  }
});

it('keeps the name and the settings of a Kafka topic through backup and restore', async () => {
  const { dir } = await scratch();
  const first = await startedAt(join(dir, 'data'), { bootstrap: true });
  const name = `_${'x'.repeat(248)}`;
  const settings = { compaction: { tombstoneMs: 3_600_000 }, kafka: { 'max.message.bytes': '200' } };
  await first.client.logs.create('other');
  await first.agent.node.logs.catalog.partitioned.open(name, { count: 2, settings });
  await first.client.log(`${name}/1`).append('tea', { key: 'a' });
  await first.client.logs.change(name, { retention: { maxAge: '1d' } });
  const { environment } = first;
  expect((await typed(['log', 'describe', name], { environment })).out).toMatch(
    /compaction +by key, tombstones are kept for 1 h\n +last run +none yet\n +kafka +max\.message\.bytes=200\n/,
  );
  expect(await typed(['backup', join(dir, 'backup')], { environment })).toMatchObject({ status: 0 });
  await first.stop();

  for (const source of ['backup', 'data']) {
    const path = join(dir, `from-${source}`);
    expect(await typed(['restore', join(dir, source), path, '--node-id', 'n1'])).toMatchObject({ status: 0, err: '' });
    const restored = await startedAt(path);
    expect(await restored.client.logs.describe(name)).toMatchObject({ ...settings, logs: [settings, settings] });
    expect(await valuesOf(restored, `${name}/1`)).toEqual(['tea']);
    await expect(restored.client.log(`${name}/0`).append('tea')).rejects.toThrow('only records with a key');
  }
});

it('reads and gives up the dead letters of all partitions by one name', async () => {
  const { client } = await node.emptied();
  const { partitions } = await client.partitioned('jobs', 3);
  const consumer = client.consumer({ group: 'work', logs: 'jobs', maxAttempts: 1, on: { error() {} } });
  const running = consumer.run(() => Promise.reject(new Error('no')));
  expect(await outOf('consume --log jobs.dead')).toBe('');
  const followed = outOf('consume --log jobs.dead --follow --limit 2');
  await partitions[0]!.append('a');
  await partitions[2]!.append('b');
  expect((await followed).split('\n').sort()).toEqual(['', 'a', 'b']);
  await Promise.all([consumer.close(), running]);

  const letters = [{ log: 'jobs/0.dead' }, { log: 'jobs/2.dead' }];
  expect(await jsonOf('consume --log jobs.dead')).toMatchObject({ records: letters });
  expect(await outOf('consume --log jobs.dead --limit 1')).toBe('a\n');
  expect((await run('consume --log jobs.dead --from 1')).err).toContain('"jobs/0.dead" to "jobs/2.dead"');
  expect((await run('consume --log other.dead')).err).toContain('no log "other.dead"');
  await outOf('group reset work.replay --log jobs.dead --to end');
  expect((await client.groups.describe('work.replay')).logs).toMatchObject(
    letters.map((log) => ({ ...log, cursor: 1 })),
  );
});
