import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Agent, createTestCluster } from '@commitlog/agent';
import { ApiChannel, ChannelCredentials, logV1 } from '@commitlog/api';
import { type Commitlog, connect, type LogHandle, text } from '@commitlog/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { afterNextCut } from '../cuts.js';
import { oneNode } from '../one-node.js';
import { agentAt } from '../restored-node.js';

const environmentOf = (...addresses: string[]) => ({
  COMMITLOG_INSECURE: 'true',
  COMMITLOG_SERVERS: addresses.join(','),
});
const open = async (...servers: string[]): Promise<Commitlog<string>> => {
  const client = await connect({ servers, insecure: true, codec: text(), deadline: '1min' });
  onTestFinished(() => client.close());
  return client;
};
const openDefault = async (...servers: string[]) => (await open(...servers)).log('default');

/** Everything that a reader sees of each record, except the term. */
async function contentOf(log: LogHandle<string>): Promise<string[]> {
  const found: string[] = [];
  for await (const record of log.read({ from: 'start', consistency: 'linearizable' })) {
    const { offset, key, value, headers, timeMs, producerTimeMs } = record;
    found.push(
      JSON.stringify([offset, `${key}`, value, headers.map((each) => `${each.value}`), timeMs, producerTimeMs]),
    );
  }
  return found;
}

interface ListedLog {
  readonly name: string;
  readonly directory?: string;
}

/** The lists of logs in a backup. */
async function listsIn(backup: string): Promise<{ logs: ListedLog[]; deletedLogs: ListedLog[] }> {
  return JSON.parse(await readFile(join(backup, 'BACKUP.json'), 'utf8'));
}

/** Starts a node on a restored directory. */
async function started(node: string, dir: string, settings: Record<string, string> = {}): Promise<Agent> {
  return await agentAt(dir, { 'node-id': node, 'voter.stable-for': '100 ms', ...settings });
}

describe('a backup', () => {
  const shared = oneNode({ 'http.addr': '127.0.0.1:0' });

  it('has every acknowledged record, also while others are appended, and becomes a new cluster', async () => {
    const { dir } = await scratch();
    const backup = join(dir, 'backup');
    const cluster = await createTestCluster({ nodes: 1 });
    onTestFinished(() => cluster.stop());
    const environment = environmentOf(...cluster.addresses);
    const log = await openDefault(...cluster.addresses);
    for (let at = 0; at < 30; at += 1) await log.append(`first ${at}`, { key: `${at}`, headers: { unit: 'cup' } });
    expect(await typed(['log', 'trim', '--before', '10'], { environment })).toMatchObject({ status: 0 });

    let isDone = false;
    const writing = (async () => {
      for (let at = 0; !isDone; at += 1) await log.append(`meanwhile ${at}`);
    })();
    for (let run = 0; run < 3; run += 1) {
      const { offset } = await log.append(`before run ${run}`);
      const { status, out, err } = await typed(['backup', backup, '--json'], { environment });
      expect({ status, err }).toEqual({ status: 0, err: '' });
      expect(lastLine(out)).toMatchObject({ firstOffset: 10 });
      expect(lastLine(out).nextOffset).toBeGreaterThan(offset);
    }
    isDone = true;
    await writing;
    const last = lastLine((await typed(['backup', backup, '--json'], { environment })).out);
    const idle = lastLine((await typed(['backup', backup, '--json'], { environment })).out);
    expect(idle).toMatchObject({ added: 0, firstOffset: 10, nextOffset: last.nextOffset });
    expect(await typed(['log', 'verify', backup])).toMatchObject({ status: 0 });

    const restored = await typed(['restore', backup, join(dir, 'n1'), '--node-id', 'n1'], { cwd: dir });
    expect(restored).toMatchObject({ status: 0, err: '' });
    expect(restored.out).toContain('after the run of the backup at');
    const n1 = await started('n1', join(dir, 'n1'));
    const n2 = await started('n2', join(dir, 'n2'), { join: n1.address });
    const before = await contentOf(log);
    expect(before[0]).toContain('first 10');
    for (const { address } of [n1, n2]) expect(await contentOf(await openDefault(address))).toEqual(before);

    const after = await open(n1.address);
    expect((await after.log('default').append('next')).offset).toBe(last.nextOffset);
    // The restored cluster continues the same backup. The old one has another history from here on.
    const added = await typed(['backup', backup, '--json'], { environment: environmentOf(n1.address) });
    expect(lastLine(added.out)).toMatchObject({ added: 1 });
    await log.append('elsewhere');
    const former = await typed(['backup', backup], { environment });
    expect(former).toMatchObject({ status: 0, err: expect.stringContaining('If this is the wrong cluster') });
  });

  it('keeps records compressed, so that retention by size keeps them after a restore', async () => {
    const { dir } = await scratch();
    const own = await createTestCluster({ nodes: 1 });
    onTestFinished(() => own.stop());
    const environment = environmentOf(...own.addresses);
    const input = [Buffer.from(`${'tea '.repeat(250)}\n`.repeat(2000))];
    expect(await typed(['produce', '--compression', 'lz4'], { environment, input })).toMatchObject({ status: 0 });
    expect(await typed(['backup', 'backup'], { environment, cwd: dir })).toMatchObject({ status: 0 });
    expect(await typed(['restore', 'backup', 'n1', '--node-id', 'n1'], { cwd: dir })).toMatchObject({ status: 0 });
    const restored = await started('n1', join(dir, 'n1'));
    const log = await openDefault(restored.address);
    expect(await contentOf(log)).toEqual(await contentOf(await openDefault(...own.addresses)));
    for await (const batch of log.read({ from: 'start' }).batches()) expect(batch.isCompressed).toBe(true);
  });

  it('has all logs with their settings, and continues from the restored cluster', async () => {
    const { dir } = await scratch();
    const { client, environment } = await shared.emptied();
    await client.logs.create('unused', { replicas: 1 });
    const { id: euId } = await client.logs.create('shops/eu', { replicas: 1, retention: { maxAge: '30d' } });
    await client.logs.create('trimmed', { replicas: 1 });
    const [eu, trimmed] = [client.log('shops/eu'), client.log('trimmed')];
    for (const value of ['tea', 'milk']) await eu.append(value);
    await trimmed.append('gone');
    expect(await typed(['log', 'trim', 'trimmed', '--before', '1'], { environment })).toMatchObject({ status: 0 });
    await typed(['backup', 'backup'], { cwd: dir, environment });
    await eu.append('water');
    await client.groups.reset('billing', { to: 'end', logs: ['shops/eu', 'default'] });
    const backup = await typed(['backup', 'backup', '--json'], { cwd: dir, environment });
    expect(backup).toMatchObject({ status: 0, err: '' });
    expect(lastLine(backup.out).logs).toContainEqual({ log: 'shops/eu', added: 1, firstOffset: 0, nextOffset: 3 });
    expect(await typed(['log', 'verify', 'backup'], { cwd: dir })).toMatchObject({ status: 0 });

    // As if the records after the cursor had been lost.
    const contents = join(dir, 'backup/BACKUP.json');
    const text = await readFile(contents, 'utf8');
    const isEnd = new RegExp(`(?<="cursors": \\{[^}]*"${euId}": )3`);
    expect(text).toMatch(isEnd);
    await writeFile(contents, text.replace(isEnd, '99').replace(/"checksum".*/, ''));
    const restored = await typed(['restore', 'backup', 'n1', '--node-id', 'n1'], { cwd: dir });
    expect(restored).toMatchObject({ status: 0, err: '' });
    const n1 = await started('n1', join(dir, 'n1'));
    const after = await open(n1.address);
    const settingsOf = async ({ logs }: Commitlog<string>) => {
      const found: object[] = [];
      for await (const log of logs.list()) found.push({ ...log, id: '' });
      // The settings of `default` are those of the nodes.
      return found.slice(1);
    };
    expect(await settingsOf(after)).toEqual(await settingsOf(client));
    expect(await contentOf(after.log('shops/eu'))).toEqual(await contentOf(eu));
    const n2 = await started('n2', join(dir, 'n2'), { join: n1.address });
    await expect.poll(() => n2.node.system.opened).toBeDefined();
    expect(await contentOf((await open(n2.address)).log('shops/eu'))).toEqual(await contentOf(eu));
    const { logs: cursors } = await after.groups.describe('billing');
    expect(cursors).toMatchObject([{ log: 'default' }, { log: 'shops/eu', cursor: 3, lag: 0 }]);
    expect((await after.log('trimmed').append('next')).offset).toBe(1);
    expect((await after.log('unused').append('first')).offset).toBe(0);

    const again = await typed(['backup', 'backup', '--json'], { cwd: dir, environment: environmentOf(n1.address) });
    expect(again).toMatchObject({ status: 0, err: '' });
    expect(lastLine(again.out).logs).toContainEqual({ log: 'shops/eu', added: 0, firstOffset: 0, nextOffset: 3 });
  });

  it('keeps the earlier cursors if a log could not be copied, because it may lack results', async () => {
    const { dir } = await scratch();
    const { client, environment } = await shared.emptied();
    const backup = () => typed(['backup', 'backup'], { cwd: dir, environment });
    const process = async (): Promise<void> => {
      for (const log of ['orders', 'invoices']) await client.log(log).append('tea');
      await client.groups.reset('billing', { to: 'end', logs: ['orders'] });
    };
    const { id: orders } = await client.logs.create('orders');
    const { id: invoices } = await client.logs.create('invoices');
    await process();
    await backup();
    await process();
    // The log no longer continues its directory.
    await rm(join(dir, 'backup/logs', invoices), { recursive: true });
    await cp(join(dir, 'backup/logs', orders), join(dir, 'backup/logs', invoices), { recursive: true });
    expect((await backup()).status).not.toBe(0);
    const { groups } = JSON.parse(await readFile(join(dir, 'backup/BACKUP.json'), 'utf8'));
    expect(groups).toMatchObject([{ name: 'billing', cursors: { [orders]: 1 } }]);
  });

  it('does not store a log that was created during the run as the one that had its name', async () => {
    const { dir } = await scratch();
    const { client, environment } = await shared.emptied();
    const fill = async (): Promise<void> => {
      await client.logs.create('orders');
      await client.log('orders').producer().append('tea');
    };
    await fill();
    afterNextCut(client, () => client.logs.delete('orders').then(fill));
    await typed(['backup', 'backup'], { cwd: dir, environment });
    const { id } = await client.logs.describe('orders');
    expect((await listsIn(join(dir, 'backup'))).logs).toMatchObject([{ name: 'default' }, { id, directory: id }]);
  });

  it('brings back what HTTP clients see of streams, also from the directory of a node', async () => {
    const { dir } = await scratch();
    const { agent, environment } = await shared.emptied();
    const send = async (method: string, stream: string, headers: Record<string, string> = {}, body?: string) => {
      const url = `${agent.httpUrl}/streams/${stream}`;
      const response = await fetch(url, { method, headers, ...(body !== undefined && { body }) });
      expect([method, stream, response.ok]).toEqual([method, stream, true]);
    };
    const [json, text] = [{ 'content-type': 'application/json' }, { 'content-type': 'text/plain' }];
    // The name of the fork comes before that of its source.
    await send('PUT', 'notes', { ...json, 'stream-ttl': '86400' }, '[1, 2, 3]');
    const fork = { 'stream-forked-from': '/streams/notes', 'stream-fork-offset': '0000000000000002_0000000000000000' };
    await send('PUT', 'a-fork', fork);
    await send('POST', 'a-fork', json, '[4]');
    await send('PUT', 'empty-fork', fork);
    await send('PUT', 'draft', text, 'hello');
    await send('PUT', 'final', { 'stream-forked-from': '/streams/draft' });
    await send('DELETE', 'draft');
    await send(
      'PUT',
      'closed',
      { ...text, 'stream-closed': 'true', 'stream-expires-at': '2099-01-01T00:00:00Z' },
      'end',
    );
    await send('PUT', 'emptied', { ...text, 'stream-closed': 'true' }, 'gone');
    expect(await typed(['log', 'trim', 'emptied', '--before', '1'], { environment })).toMatchObject({ status: 0 });

    const names = ['notes', 'a-fork', 'empty-fork', 'draft', 'final', 'closed', 'emptied'];
    const seenAt = (url: string | undefined) =>
      Promise.all(
        names.map(async (name) => {
          const { status, headers } = await fetch(`${url}/streams/${name}`, { method: 'HEAD' });
          const kept = ['content-type', 'stream-ttl', 'stream-expires-at', 'stream-closed', 'stream-next-offset'];
          const body = await (await fetch(`${url}/streams/${name}?offset=-1`)).text();
          return { name, status, headers: kept.map((header) => headers.get(header)), body };
        }),
      );
    const before = await seenAt(agent.httpUrl);
    expect(before.map(({ body }) => body)).toEqual([
      ...['[1,2,3]', '[1,2,4]', '[1,2]', expect.stringContaining('was deleted')],
      ...['hello', 'end', expect.any(String)],
    ]);
    expect(before.map(({ headers }) => headers[3])).toEqual([null, null, null, null, null, 'true', 'true']);

    expect(await typed(['backup', 'backup'], { cwd: dir, environment })).toMatchObject({ status: 0, err: '' });
    // A deleted log has a list of its own.
    const { logs, deletedLogs } = await listsIn(join(dir, 'backup'));
    expect(logs.map(({ name }) => name)).not.toContain('draft');
    expect(deletedLogs).toMatchObject([{ name: 'draft' }]);
    let source = 'backup';
    for (const node of ['n1', 'n2']) {
      const restored = await typed(['restore', source, node, '--node-id', node], { cwd: dir });
      expect(restored).toMatchObject({ status: 0, err: '' });
      const restarted = await started(node, join(dir, node), { 'http.addr': '127.0.0.1:0' });
      expect(await seenAt(restarted.httpUrl)).toEqual(before);
      // The repetition of the request that has created the fork.
      const again = await fetch(`${restarted.httpUrl}/streams/a-fork`, { method: 'PUT', headers: fork });
      expect(again.status).toBe(200);
      await restarted.stop();
      source = node;
    }
  });

  it('restores only the own records of a fork if its source is incomplete', async () => {
    const { dir } = await scratch();
    const { agent, environment } = await shared.emptied();
    const json = { 'content-type': 'application/json' };
    const send = async (url: string | undefined, method: string, stream: string, init: RequestInit = {}) => {
      const { status } = await fetch(`${url}/streams/${stream}`, { method, headers: json, ...init });
      return status;
    };
    const { httpUrl } = agent;
    const forkOf = (source: string) => ({ headers: { 'stream-forked-from': `/streams/${source}` } });
    expect(await send(httpUrl, 'PUT', 'orders', { body: '[1, 2]' })).toBe(201);
    expect(await typed(['backup', 'early'], { cwd: dir, environment })).toMatchObject({ status: 0, err: '' });
    expect(await send(httpUrl, 'POST', 'orders', { body: '[3]' })).toBe(204);
    expect(await send(httpUrl, 'PUT', 'copy', forkOf('orders'))).toBe(201);
    expect(await send(httpUrl, 'POST', 'copy', { body: '[4]' })).toBe(204);
    expect(await send(httpUrl, 'PUT', 'empty-copy', forkOf('orders'))).toBe(201);
    expect(await send(httpUrl, 'PUT', 'old', { body: '[5]' })).toBe(201);
    expect(await send(httpUrl, 'PUT', 'copy-of-old', forkOf('old'))).toBe(201);
    expect(await send(httpUrl, 'DELETE', 'old')).toBe(204);
    expect(await typed(['backup', 'late'], { cwd: dir, environment })).toMatchObject({ status: 0, err: '' });

    // As if the second run had not been able to read `orders` and `copy-of-old`.
    const early = await listsIn(join(dir, 'early'));
    const late = await listsIn(join(dir, 'late'));
    const copies = late.logs.filter(({ name }) => name === 'copy' || name === 'empty-copy');
    const deleted = late.deletedLogs.filter(({ name }) => name === 'old');
    expect([copies.length, deleted.length]).toEqual([2, 1]);
    for (const { directory } of [...copies, ...deleted]) {
      if (directory === undefined) continue;
      await cp(join(dir, 'late/logs', directory), join(dir, 'early/logs', directory), { recursive: true });
    }
    const logs = [...early.logs, ...copies];
    const contents = { ...early, checksum: undefined, logs, deletedLogs: [...early.deletedLogs, ...deleted] };
    await writeFile(join(dir, 'early/BACKUP.json'), JSON.stringify(contents));
    const restored = await typed(['restore', 'early', 'n1', '--node-id', 'n1'], { cwd: dir });
    expect(restored).toMatchObject({ status: 0, err: '' });

    const { httpUrl: url } = await started('n1', join(dir, 'n1'), { 'http.addr': '127.0.0.1:0' });
    expect(await send(url, 'POST', 'orders', { body: '[6, 7]' })).toBe(204);
    expect(await send(url, 'POST', 'empty-copy', { body: '[8]' })).toBe(204);
    const bodyOf = async (stream: string) => await (await fetch(`${url}/streams/${stream}?offset=-1`)).text();
    expect(await Promise.all(['orders', 'copy', 'empty-copy'].map(bodyOf))).toEqual(['[1,2,6,7]', '[4]', '[8]']);
    // No fork needs the deleted stream, so its name is free.
    expect(await send(url, 'PUT', 'old')).toBe(201);
  });

  it('continues and restores the backup of one log, as earlier releases made it', async () => {
    const { dir } = await scratch();
    const { client, environment } = await shared.emptied();
    const log = client.log('default');
    await log.append('first');
    await typed(['backup', 'old', '--log', 'default'], { cwd: dir, environment });
    await log.append('second');
    const continued = await typed(['backup', 'old'], { cwd: dir, environment });
    expect(continued).toMatchObject({ status: 0, out: expect.stringContaining('only the log "default"') });
    await typed(['restore', 'old', 'n1', '--node-id', 'n1'], { cwd: dir });
    const n1 = await started('n1', join(dir, 'n1'));
    expect(await contentOf(await openDefault(n1.address))).toEqual(await contentOf(log));
  });

  it('refuses a gap, a directory in use, and a source without a log', async () => {
    const { dir } = await scratch();
    const { client, environment } = await shared.emptied();
    const log = client.log('default');
    await log.append('kept');
    await typed(['backup', 'backup', '--log', 'default'], { cwd: dir, environment });
    await typed(['backup', 'cluster'], { cwd: dir, environment });
    for (let at = 0; at < 3; at += 1) await log.append(`${at}`);
    const { offset } = await log.append('first');
    await typed(['log', 'trim', '--before', `${offset}`], { environment });
    const gap = await typed(['backup', 'backup'], { cwd: dir, environment });
    expect(gap).toMatchObject({ status: 2, err: expect.stringMatching(/has deleted the records.*another backup/) });
    // In the backup of a cluster, the log starts again, and the earlier records stay.
    const again = await typed(['backup', 'cluster', '--json'], { cwd: dir, environment });
    expect(again).toMatchObject({ status: 0, err: expect.stringContaining('the backup has a gap') });
    expect(lastLine(again.out)).toMatchObject({ firstOffset: offset, nextOffset: offset + 1 });
    expect(await readdir(join(dir, 'cluster/logs'))).toEqual(expect.arrayContaining(['default', 'default.2']));

    // The root of a file system has the first one anyway.
    await mkdir(join(dir, 'used', 'lost+found'), { recursive: true });
    await writeFile(join(dir, 'used', 'notes'), '');
    const used = await typed(['restore', 'backup', 'used', '--node-id', 'n1'], { cwd: dir });
    expect(used).toMatchObject({ status: 2, err: expect.stringContaining('name a new directory') });
    const none = await typed(['restore', 'used', 'n1', '--node-id', 'n1'], { cwd: dir });
    expect(none.status).toBe(2);
  });
});

/** Opens a producer. @returns its id */
async function producerAt(target: string): Promise<number> {
  const channel = new ApiChannel({ target }, { credentials: ChannelCredentials.createInsecure() });
  try {
    const { producerId } = await channel.client(logV1.LogDefinition).openProducer({ log: '', name: 'shop' });
    return Number(producerId);
  } finally {
    channel.close();
  }
}

it('one remaining node becomes a new cluster after the loss of a quorum', async () => {
  const { dir } = await scratch();
  await using cluster = await createTestCluster({ nodes: 2 });
  await cluster.startNode('n3', { 'data-dir': join(dir, 'n3') });
  const n3 = cluster.agents.get('n3')!;
  await expect.poll(() => n3.node.log.member.status.configuration.configuration.voters.length).toBe(3);
  const client = await open(...cluster.addresses);
  const log = client.log('default');
  const values = Array.from({ length: 200 }, (_, at) => `${at}`);
  await Promise.all(values.map((value) => log.append(value)));
  const before = await contentOf(log);
  await client.logs.create('orders', { replicas: 3 });
  await client.log('orders').append('tea');
  await expect.poll(() => n3.node.log.endOffset).toBe(values.length);
  const { logs } = n3.node;
  const orders = async () => logs.replicas.replicaOf((await logs.catalog.find('orders', { isCurrent: true }))!.log);
  await expect.poll(async () => (await orders())?.endOffset).toBe(1);
  const producer = await producerAt((await cluster.leader()).address);
  for (const node of ['n1', 'n2', 'n3']) await cluster.stopNode(node);

  const restored = await typed(['restore', 'n3', 'new', '--node-id', 'n3'], { cwd: dir });
  expect(restored).toMatchObject({ status: 0, err: '' });
  expect(restored.out).toContain('acknowledged while this node was down or behind');
  const { address } = await started('n3', join(dir, 'new'));
  const after = await open(address);
  expect(await contentOf(after.log('default'))).toEqual(before);
  expect((await after.log('default').append('next')).offset).toBe(values.length);
  expect(await contentOf(after.log('orders'))).toEqual([expect.stringContaining('tea')]);
  // No program of the old cluster can use the id of a new producer.
  expect(await producerAt(address)).toBeGreaterThan(producer + 1_000_000);
});
