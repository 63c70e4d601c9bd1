import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Agent, createAgent, readIdentity } from '@commitlog/agent';
import { type Commitlog, connect, text } from '@commitlog/client';
import { type Log, openLog } from '@commitlog/log';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { preparedDirectory } from '../prepared-directory.js';

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const patiently = { timeout: 20_000 };
const large = 'x'.repeat(30_000);

interface Node {
  readonly agent: Agent;
  readonly client: Commitlog<string>;
  stop(): Promise<void>;
}

async function started(dir: string, settings: { readonly bootstrap?: boolean } = {}): Promise<Node> {
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'http.addr': '127.0.0.1:0' };
  const agent = createAgent(
    { 'node-id': 'n1', 'data-dir': dir, insecure: true, 'small-log.max-bytes': '64 KiB', ...addresses, ...settings },
    { logger: silent },
  );
  onTestFinished(() => agent.stop());
  await agent.start();
  const client = await connect({ servers: [agent.address], insecure: true, codec: text(), deadline: '20s' });
  onTestFinished(() => client.close());
  const stop = async (): Promise<void> => {
    await client.close();
    await agent.stop();
  };
  return { agent, client, stop };
}

async function contentOf({ client }: Node, name: string): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const { offset, value, timeMs } of client.log(name).read({ from: 'start', consistency: 'linearizable' })) {
    found.push([offset, value, timeMs]);
  }
  return found;
}

async function entryOf({ agent }: Node, name: string) {
  return (await agent.node.logs.catalog.find(name, { isCurrent: true }))!;
}

/** Appends to a small log until it has a group of its own, and its carrier has released it. */
async function grow(node: Node, name: string): Promise<void> {
  const carrierId = (await entryOf(node, name)).log.carrier;
  for (let at = 0; at < 3; at += 1) await node.client.log(name).append(large);
  await expect.poll(async () => (await entryOf(node, name)).log.carrier, patiently).toBeUndefined();
  const { id } = (await entryOf(node, name)).log;
  const [, carrier] = [...node.agent.node.logs.replicas.groups()].find(([log]) => log.id === carrierId)!;
  await expect.poll(() => carrier.carried(id).isReleased, patiently).toBe(true);
}

/** Restores `old` to `new`. Returns the number of records in each log, and the missing logs. */
async function restore(cwd: string): Promise<{ records: Record<string, number>; missing: string[] }> {
  await rm(join(cwd, 'new'), { recursive: true, force: true });
  const { status, out, err } = await typed(['restore', 'old', 'new', '--node-id', 'n1', '--json'], { cwd });
  expect({ status, err }).toEqual({ status: 0, err: '' });
  const { logs, missing } = lastLine(out) as { logs: { log: string; records: number }[]; missing: string[] };
  return { records: Object.fromEntries(logs.map(({ log, records }) => [log, records])), missing };
}

it('restores small, trimmed, closed and moved logs from the directory of a node', async () => {
  const { dir } = await scratch();
  const old = await started(join(dir, 'old'), { bootstrap: true });
  const names = ['emptied', 'moved', 'orders', 'trimmed'];
  for (const name of [...names, 'empty']) await old.client.logs.create(name);
  for (const value of ['tea', 'milk', 'water']) for (const name of names) await old.client.log(name).append(value);
  await old.agent.node.logs.catalog.activate((await entryOf(old, 'empty')).log.id);
  const headers = { 'content-type': 'text/plain', 'stream-closed': 'true' };
  await fetch(`${old.agent.httpUrl}/streams/closed`, { method: 'PUT', headers, body: 'end' });
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: old.agent.address };
  for (const [name, before] of Object.entries({ trimmed: '2', emptied: '3' })) {
    expect(await typed(['log', 'trim', name, '--before', before], { environment })).toMatchObject({ status: 0 });
  }
  await grow(old, 'moved');
  await old.client.log('moved').append('after the move');
  for (const name of ['closed', 'emptied', 'empty', 'orders', 'trimmed']) {
    expect((await entryOf(old, name)).log.carrier).toBeDefined();
  }
  const all = ['closed', 'empty', ...names];
  const before = await Promise.all(all.map((name) => contentOf(old, name)));
  await old.stop();

  expect(await typed(['log', 'verify', 'old'], { cwd: dir })).toMatchObject({ status: 0 });
  const records = { default: 0, closed: 1, emptied: 0, empty: 0, moved: 7, orders: 3, trimmed: 1 };
  expect(await restore(dir)).toEqual({ records, missing: [] });
  const restored = await started(join(dir, 'new'));
  for (const name of ['closed', 'emptied', 'orders', 'trimmed']) {
    expect((await entryOf(restored, name)).log.carrier).toBeDefined();
  }
  const listed: string[] = [];
  for await (const { name } of restored.client.logs.list()) listed.push(name);
  expect(listed.sort()).toEqual(['default', ...all].sort());
  expect(await Promise.all(all.map((name) => contentOf(restored, name)))).toEqual(before);
  for (const [name, offset] of Object.entries({ empty: 0, emptied: 3, moved: 7, orders: 3, trimmed: 3 })) {
    expect(await restored.client.log(name).append('next')).toMatchObject({ offset });
  }
  const closed = await fetch(`${restored.agent.httpUrl}/streams/closed`, { method: 'HEAD' });
  expect(closed.headers.get('stream-closed')).toBe('true');
  const small = await contentOf(restored, 'trimmed');
  await grow(restored, 'trimmed');
  expect((await contentOf(restored, 'trimmed')).slice(0, 2)).toEqual(small);
});

it('reads the carrier once for many small logs, and reports them if it is missing', async () => {
  const { dir } = await scratch();
  const old = await started(join(dir, 'old'), { bootstrap: true });
  await old.client.log('default').append('tea');
  const names = Array.from({ length: 30 }, (_, at) => `log-${at}`);
  await Promise.all(names.map((name) => old.client.logs.create(name)));
  await Promise.all(names.map((name) => old.client.log(name).append(name)));
  const carrier = join(dir, 'old/logs', (await entryOf(old, 'log-0')).replicas[0]!.id);
  await old.stop();

  const list = vi.spyOn(nodeFiles, 'list');
  onTestFinished(() => list.mockRestore());
  expect((await restore(dir)).records).toMatchObject(Object.fromEntries(names.map((name) => [name, 1])));
  // Opening a log lists its directory.
  const listings = list.mock.calls.filter(([path]) => path.startsWith(carrier)).length;
  expect(listings).toBeGreaterThan(0);
  expect(listings).toBeLessThan(names.length / 2);

  await rm(carrier, { recursive: true });
  const { records, missing } = await restore(dir);
  expect([records, missing.toSorted()]).toEqual([{ default: 1 }, names.toSorted()]);
});

it('reports small logs as missing if their trimmed carrier has lost its snapshot', async () => {
  const { dir } = await scratch();
  const old = await started(join(dir, 'old'), { bootstrap: true });
  await old.client.log('default').append('tea');
  for (const name of ['early', 'late']) await old.client.logs.create(name);
  for (const name of ['early', 'late', 'late']) await old.client.log(name).append(name);
  const carrier = `logs/${(await entryOf(old, 'late')).replicas[0]!.id}/log`;
  await old.stop();
  await changeLog(dir, carrier, (log) => log.trimBefore(log.tail.index));
  const { records, missing } = await restore(dir);
  expect([records, missing.toSorted()]).toEqual([{ default: 1 }, ['early', 'late']]);
  // This catalog is older than the first append to `late`.
  await dropLastEntry(dir, 'system/raft/log');
  expect((await restore(dir)).missing).toContain('late');
});

it('warns that a trimmed log without its snapshot may have been closed', async () => {
  const { dir, own } = await withMovedLog();
  await rm(join(dir, 'old', own, '../SNAPSHOT'));
  for (const path of [own, 'logs/default/log']) await changeLog(dir, path, (log) => log.trimBefore(log.tail.index));
  const { status, err } = await typed(['restore', 'old', 'new', '--node-id', 'n1'], { cwd: dir });
  expect(status).toBe(0);
  for (const name of ['default', 'moved']) {
    expect(err).toContain(`warning: the snapshot of the log "${name}" is lost. If the log was closed, close it again`);
  }
});

/** A stopped node whose log `moved` has moved with 4 records, and the paths of its Raft logs. */
const withMovedLog = preparedDirectory(async (dir) => {
  const node = await started(join(dir, 'old'), { bootstrap: true });
  await node.client.log('default').append('tea');
  await node.client.logs.create('moved');
  await node.client.log('moved').append('tea');
  const pathOfReplica = async () => `logs/${(await entryOf(node, 'moved')).replicas[0]!.id}/log`;
  const carrier = await pathOfReplica();
  await grow(node, 'moved');
  const own = await pathOfReplica();
  await node.stop();
  return { own, carrier, catalog: 'system/raft/log' };
});

/** Removes the last entry of a Raft log, as if the node had not received it. */
async function dropLastEntry(dir: string, path: string): Promise<void> {
  await changeLog(dir, path, (log) => log.truncateAfter(log.tail.index - 1));
}

async function changeLog(dir: string, path: string, change: (log: Log) => Promise<unknown>): Promise<void> {
  const components = { files: nodeFiles, clock: nodeClock };
  const { clusterId: cluster } = (await readIdentity(join(dir, 'old'), components))!;
  const log = await openLog({ dir: join(dir, 'old', path), create: false, cluster }, components);
  await change(log);
  await log.close();
}

const whole = { records: { default: 1, moved: 4 }, missing: [] };
const withoutLog = { records: { default: 1 }, missing: ['moved'] };

it("takes a released log from its own replica if the node's catalog is older", async () => {
  const { dir, catalog } = await withMovedLog();
  // Undo the end of the move, the note of the replica's disk, and the choice of the founders.
  for (const expected of [whole, whole, withoutLog]) {
    await dropLastEntry(dir, catalog);
    expect(await restore(dir)).toEqual(expected);
  }
});

it('does not restore an incomplete replica of a log that has moved', async () => {
  const { dir, own, carrier, catalog } = await withMovedLog();
  // The replica ends with entries of its first election.
  await expect.poll(() => dropLastEntry(dir, own).then(() => restore(dir)), patiently).toEqual(withoutLog);
  // The carrier has not released the log yet.
  await dropLastEntry(dir, carrier);
  expect(await restore(dir)).toEqual(whole);
  // The log is still moving.
  await dropLastEntry(dir, catalog);
  expect(await restore(dir)).toEqual(whole);
  await rm(join(dir, 'old', carrier), { recursive: true });
  expect(await restore(dir)).toEqual(withoutLog);
});
