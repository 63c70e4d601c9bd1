import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Agent, createAgent, createTestCluster, type TestCluster } from '@commitlog/agent';
import type { BackedUpLog } from '@commitlog/backup';
import { BackupError } from '@commitlog/backup';
import { BackupLog } from '@commitlog/backup/internal';
import { type Commitlog, connect, text } from '@commitlog/client';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { afterNextCut, withoutCuts } from '../cuts.js';

const silent = { debug() {}, info() {}, warn() {}, error() {} };

/** A cluster of one node, and its backup in `dir/backup`. */
class Cluster {
  readonly dir: string;
  readonly agent: Agent;
  readonly client: Commitlog<string>;

  private constructor(dir: string, agent: Agent, client: Commitlog<string>) {
    this.dir = dir;
    this.agent = agent;
    this.client = client;
  }

  /** Starts a node that was restored to `dir/node`. */
  static async start(dir: string, node: string): Promise<Cluster> {
    const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'http.addr': '127.0.0.1:0' };
    const settings = { 'node-id': node, 'data-dir': join(dir, node), insecure: true, ...addresses };
    const agent = createAgent(settings, { logger: silent });
    onTestFinished(() => agent.stop());
    await agent.start();
    return await Cluster.connect(dir, agent);
  }

  static async connect(dir: string, agent: Agent): Promise<Cluster> {
    const client = await connect({ servers: [agent.address], insecure: true, codec: text() });
    onTestFinished(() => client.close());
    return new Cluster(dir, agent, client);
  }

  run(...args: string[]) {
    const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: this.agent.address };
    return typed(args, { cwd: this.dir, environment });
  }

  /** Creates the log if it is missing. @returns its id */
  async append(name: string, ...values: string[]): Promise<string> {
    const { id } = await this.client.logs.create(name, { replicas: 1, contentType: 'text/plain' });
    const log = this.client.log(name);
    for (const value of values) await log.append(value);
    await log.close();
    return id;
  }

  async valuesOf(name: string): Promise<string[]> {
    const values: string[] = [];
    for await (const { value } of this.client.log(name).read({ from: 'start' })) values.push(value);
    return values;
  }

  async rename(name: string, as: string): Promise<void> {
    await this.client.logs.delete(name);
    await this.client.logs.undelete(name, { as });
  }

  /** Changes the list of logs in BACKUP.json. */
  async edit(change: (logs: BackedUpLog[]) => BackedUpLog[]): Promise<void> {
    const path = join(this.dir, 'backup/BACKUP.json');
    const contents = JSON.parse(await readFile(path, 'utf8'));
    await writeFile(path, JSON.stringify({ ...contents, checksum: undefined, logs: change(contents.logs) }));
  }
}

let shared: TestCluster;
beforeAll(async () => {
  shared = await createTestCluster({ nodes: 1, settings: { 'http.addr': '127.0.0.1:0' } });
});
afterAll(() => shared.stop());

/** The shared cluster without the logs and groups of earlier tests, and a new directory. */
async function started(): Promise<Cluster> {
  vi.restoreAllMocks();
  const cluster = await Cluster.connect((await scratch()).dir, shared.agents.get('n1')!);
  const { logs, groups } = cluster.client;
  for await (const { name } of groups.list()) await groups.delete(name);
  for await (const { name } of logs.list()) if (name !== 'default') await logs.delete(name);
  return cluster;
}

async function backUp(cluster: Cluster): Promise<void> {
  const { status, err } = await cluster.run('backup', 'backup');
  expect({ status, err: withoutVanished(err).replace(/^.* is not final\n/, '') }).toEqual({ status: 0, err: '' });
}

const withoutVanished = (err: string) =>
  err.replace(/commitlog: warning: these logs have vanished.*?To get one.*?\n/s, '');

/** Verifies the backup, and starts a new cluster from it. */
async function restore(cluster: Cluster, node = 'n2'): Promise<Cluster> {
  expect(await cluster.run('log', 'verify', 'backup')).toMatchObject({ status: 0 });
  const { status, err } = await cluster.run('restore', 'backup', node, '--node-id', node);
  expect({ status, err: err.replace(/.* could not read .*\n/g, '') }).toEqual({ status: 0, err: '' });
  return await Cluster.start(cluster.dir, node);
}

it.each([
  ['before', false],
  ['after', true],
])('separates a new log from a trimmed one that is undeleted %s a run', async (_, isLate) => {
  const cluster = await started();
  await cluster.append('a', 'trimmed');
  await cluster.client.logs.trim('a', { before: 1 });
  await backUp(cluster);
  await cluster.client.logs.delete('a');
  await cluster.append('a', 'new');
  if (isLate) await backUp(cluster);
  await cluster.client.logs.undelete('a', { as: 'b' });
  await cluster.append('b', 'old');
  await backUp(cluster);
  const restored = await restore(cluster);
  expect([await restored.valuesOf('a'), await restored.valuesOf('b')]).toEqual([['new'], ['old']]);
});

it('separates a new log that starts where the deleted one of its name ends', async () => {
  const cluster = await started();
  await cluster.append('a', 'old');
  await backUp(cluster);
  await cluster.client.logs.delete('a');
  await cluster.append('a', 'trimmed', 'new');
  await cluster.client.logs.trim('a', { before: 1 });
  await backUp(cluster);
  expect(await (await restore(cluster)).valuesOf('a')).toEqual(['new']);
});

it.each(['listed', 'dropped'])('avoids the directory that a %s log took over by name', async (state) => {
  const cluster = await started();
  const oldId = await cluster.append('a', 'old', 'older');
  await cluster.client.logs.delete('a');
  const newId = await cluster.append('a', 'new');
  await backUp(cluster);
  // Earlier releases let a new log continue the directory of a deleted one.
  await rename(join(cluster.dir, 'backup/logs', newId), join(cluster.dir, 'backup/logs', oldId));
  await cluster.edit((logs) => logs.map((log) => (log.id === newId ? { ...log, directory: oldId } : log)));
  await cluster.client.logs.undelete('a', { as: 'b' });
  // A log that starts at the end of a directory seems to continue it.
  if (state === 'listed') await cluster.client.logs.trim('b', { before: 1 });
  else await cluster.edit((logs) => logs.filter(({ id }) => id !== newId));
  await backUp(cluster);
  const restored = await restore(cluster);
  expect(await restored.valuesOf('a')).toEqual(['new']);
  expect(await restored.valuesOf('b')).toEqual(await cluster.valuesOf('b'));
});

/** Runs a backup in which one log cannot be read. @returns its standard error */
async function backUpWithout(cluster: Cluster, name: string): Promise<string> {
  const refusal = new BackupError('wrong-input', 'cannot read the log');
  const open = BackupLog.open.bind(BackupLog);
  const { id } = await cluster.client.logs.describe(name);
  const spy = vi.spyOn(BackupLog, 'open').mockImplementation(async (...args) => {
    const backup = await open(...args);
    const update = backup.update.bind(backup);
    backup.update = (log, options) => (options.logId === id ? Promise.reject(refusal) : update(log, options));
    return backup;
  });
  const { err } = await cluster.run('backup', 'backup').finally(() => spy.mockRestore());
  expect(err).toContain(`the log "${name}" was not backed up`);
  return err;
}

/** The log `a` was backed up and renamed to `b`, and there is a new log `a`. */
async function withReusedName(): Promise<Cluster> {
  const cluster = await started();
  await cluster.append('a', 'old');
  await backUp(cluster);
  await cluster.rename('a', 'b');
  await cluster.append('a', 'new');
  return cluster;
}

it('lists a renamed log once if the new log of its name cannot be read', async () => {
  const cluster = await withReusedName();
  await backUpWithout(cluster, 'a');
  const restored = await restore(cluster);
  expect(await restored.valuesOf('b')).toEqual(['old']);
  await expect(restored.client.logs.describe('a')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

it('keeps a renamed log that cannot be read under its new name', async () => {
  const cluster = await withReusedName();
  await backUpWithout(cluster, 'b');
  const restored = await restore(cluster);
  expect([await restored.valuesOf('a'), await restored.valuesOf('b')]).toEqual([['new'], ['old']]);
});

it('lists a log once that is renamed between two pages of the list', async () => {
  const cluster = await started();
  await cluster.append('a');
  withoutCuts(cluster.client);
  const { catalog } = cluster.agent.node.logs;
  const list = catalog.list.bind(catalog);
  vi.spyOn(catalog, 'list').mockImplementationOnce(async (options) => {
    const page = await list(options);
    await cluster.rename('a', 'z');
    return { ...page, hasMore: true };
  });
  await backUp(cluster);
  expect(await (await restore(cluster)).valuesOf('z')).toEqual([]);
});

it('backs up `--log` while the catalog cannot list the logs', async () => {
  const cluster = await started();
  await cluster.append('a', 'tea');
  vi.spyOn(cluster.agent.node.logs.catalog, 'list').mockRejectedValue(new Error('no majority'));
  const result = await cluster.run('backup', 'backup', '--log', 'a');
  expect(result).toMatchObject({ status: 0, err: expect.stringContaining('the settings of "a" are not updated') });
});

/** A backup of the log `m`. The next run has no cut, and calls `change` after listing. */
async function withChangeAfterListing(change: (cluster: Cluster) => Promise<unknown>, isListed = true) {
  const cluster = await started();
  await cluster.append('m', 'old');
  await backUp(cluster);
  const { catalog } = cluster.agent.node.logs;
  const list = catalog.list.bind(catalog);
  withoutCuts(cluster.client);
  vi.spyOn(catalog, 'list').mockImplementationOnce(async (options) => {
    const { logs } = await list(options);
    await change(cluster);
    // Without `m`, the page ends after `default`, and the next page starts after the new name.
    return isListed ? { logs, hasMore: false } : { logs: logs.slice(0, 1), hasMore: true };
  });
  return cluster;
}

it.each([
  ['before it is read', true],
  ['to an earlier page of the list', false],
])('keeps and reports a log that is renamed %s', async (_, isListed) => {
  const cluster = await withChangeAfterListing((each) => each.rename('m', 'a'), isListed);
  const { status, err } = await cluster.run('backup', 'backup');
  expect({ status, err }).toEqual({ status: 4, err: expect.stringContaining('the log "a" was not backed up') });
  const selected = await cluster.run('restore', 'backup', 'only', '--node-id', 'n3', '--log', 'a');
  expect(selected.err).toContain('the log "a" may lack records');
  expect(await (await restore(cluster)).valuesOf('a')).toEqual(['old']);
  await backUp(cluster);
});

it('takes a new cut if a log is renamed before it is read', async () => {
  const cluster = await started();
  await cluster.append('m', 'old');
  afterNextCut(cluster.client, () => cluster.rename('m', 'a'));
  await backUp(cluster);
  expect(await (await restore(cluster)).valuesOf('a')).toEqual(['old']);
});

it('drops a log that is deleted before it is read', async () => {
  const cluster = await withChangeAfterListing(({ client }) => client.logs.delete('m'));
  await backUp(cluster);
  const { client } = await restore(cluster);
  await expect(client.logs.describe('m')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

it.each(['source', 'fork'])('keeps forks and cursors if the %s cannot be read after a restore', async (unread) => {
  const first = await started();
  const source = await first.append('source', 'tea');
  const headers = { 'stream-forked-from': '/streams/source' };
  await fetch(`${first.agent.httpUrl}/streams/fork`, { method: 'PUT', headers });
  await first.append('results', 'dead');
  await first.client.log('fork').append('milk');
  await first.client.groups.reset('billing', { to: 'end', logs: ['source'] });
  await backUp(first);
  await first.edit((logs) => logs.map((log) => (log.name === 'results' ? { ...log, deadLettersOf: source } : log)));
  const second = await restore(first);
  // The second run starts from a list that has ids of both clusters.
  for (let run = 0; run < 2; run += 1) expect(await backUpWithout(second, unread)).not.toContain('warning');
  const { agent, client } = await restore(second, 'n3');
  expect(await (await fetch(`${agent.httpUrl}/streams/fork?offset=-1`)).text()).toBe('teamilk');
  expect((await client.groups.describe('billing')).logs).toMatchObject([{ log: 'source', cursor: 1 }]);
  expect((await client.logs.describe('results')).deadLettersOf).toBe((await client.logs.describe('source')).id);
});

const lossesIn = (warning: string) => warning.match(/(?<=^ {2}).*/gm);

it('warns and keeps the earlier list if a restored cluster is behind the backup', async () => {
  const first = await started();
  for (const name of ['grown', 'late', 'same']) await first.append(name, 'tea');
  for (const name of ['changed', 'unused']) await first.append(name);
  await first.client.groups.reset('billing', { to: 'start', logs: ['same'] });
  await backUp(first);
  const trial = await restore(first);
  for (const name of ['grown', 'late', 'unused', 'new']) await first.append(name, 'milk');
  await first.client.logs.change('changed', { retention: { maxAge: '30d' } });
  for (const group of ['billing', 'audit']) await first.client.groups.reset(group, { to: 'end', logs: ['same'] });
  await backUp(first);

  const err = await backUpWithout(trial, 'late');

  expect(lossesIn(err)).toEqual([
    'the log "changed" has other settings',
    'the log "grown" ends at offset 1 instead of 2',
    'the log "new" is missing',
    'the log "unused" ends at offset 0 instead of 1',
    'the group "audit" is missing',
    'the cursor of the group "billing" in "same" is 0 instead of 1',
  ]);
  await trial.client.logs.delete('unused');
  expect(withoutVanished(await backUpWithout(trial, 'late'))).not.toContain('warning');
  await trial.client.logs.delete('changed');
  await trial.client.groups.delete('billing');
  // The backup has the id of the restored cluster now, but has yet to compare this log.
  await trial.append('late', 'water');
  const second = await trial.run('backup', 'backup');
  expect(second.status).toBe(0);
  expect(lossesIn(withoutVanished(second.err))).toEqual(['the log "late" starts again in another directory']);
  await backUp(trial);
  const [, at = ''] = /--at (\S+)/.exec(err) ?? [];
  const { out } = await first.run('restore', 'backup', 'n3', '--node-id', 'n3', '--at', at);
  expect(out).toContain('restored 7 records of 7 logs, and 2 consumer groups');
});

/** A backup in which the entry of `b` has the given fields of the entry of `a`. */
async function withShared(...keys: ('id' | 'name' | 'directory')[]): Promise<Cluster> {
  const cluster = await started();
  for (const name of ['a', 'b']) await cluster.append(name, name);
  await backUp(cluster);
  await cluster.edit(([first, a, b]) => [
    first!,
    a!,
    { ...b!, ...Object.fromEntries(keys.map((key) => [key, a![key]])) },
  ]);
  return cluster;
}

it.each(['id', 'name', 'directory'] as const)('reports two logs with the same %s', async (key) => {
  const cluster = await withShared(key);
  const message = `expected one log with the ${key} "`;
  const verified = await cluster.run('log', 'verify', 'backup');
  expect(verified).toMatchObject({ status: 1, out: expect.stringContaining(`damage  BACKUP.json: ${message}`) });
  const restored = await cluster.run('restore', 'backup', 'n2', '--node-id', 'n2');
  expect(restored).toMatchObject({ status: 2, err: expect.stringContaining(message) });
});

it.each([[['name']], [['id', 'directory']]] as const)('repairs two entries with the same %j', async (keys) => {
  const cluster = await withShared(...keys);
  await backUp(cluster);
  const restored = await restore(cluster);
  expect([await restored.valuesOf('a'), await restored.valuesOf('b')]).toEqual([['a'], ['b']]);
});

it('refuses to continue a backup in which two logs share a directory', async () => {
  const { status, err } = await (await withShared('directory')).run('backup', 'backup');
  expect({ status, err }).toEqual({ status: 2, err: expect.stringContaining('expected one log with the directory') });
});
