import { cp, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { createTestCluster } from '@commitlog/agent';
import { connect, text } from '@commitlog/client';
import { expect, it, onTestFinished } from 'vitest';
import { typed } from '../command-line.js';

const patiently = { timeout: 40_000, interval: 100 };

async function newDirectory(): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), 'commitlog-quarantine-'));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  return root;
}

/** Changes `IDENTITY` as if the node had crashed with a journal, which is then missing. */
async function expectJournal(dir: string): Promise<void> {
  const stored = await readFile(join(dir, 'IDENTITY'));
  const identity = { ...JSON.parse(stored.toString('utf8', 8)), hasJournal: true };
  const changed = Buffer.concat([stored.subarray(0, 8), Buffer.from(JSON.stringify(identity))]);
  changed.writeUInt32LE(crc32(changed.subarray(4)), 0);
  await writeFile(join(dir, 'IDENTITY'), changed);
}

it('a node repairs a damaged replica by itself, and an older copy waits for a decision', async () => {
  const root = await newDirectory();
  const cluster = await createTestCluster({ nodes: 1, settings: { 'data-dir': join(root, 'n1') } });
  onTestFinished(() => cluster.stop());
  const start = (node: string) => cluster.startNode(node, { 'data-dir': join(root, node) });
  const status = () => typed(['cluster', 'status', '--insecure', '--servers', cluster.addresses[0]!]);
  const healthy = () => expect.poll(status, patiently).toMatchObject({ status: 0 });
  const [dir, copy] = [join(root, 'n3'), join(root, 'copy')];
  await Promise.all(['n2', 'n3'].map(start));
  await healthy();
  const client = await connect({ servers: [...cluster.addresses], insecure: true, codec: text() });
  onTestFinished(() => client.close());
  await client.logs.create('orders', {});
  await client.log('orders').append('tea');
  await expect.poll(() => [...cluster.agents.get('n3')!.node.logs.replicas.open()], patiently).toHaveLength(1);
  const { self } = cluster.agents.get('n3')!.node.log.member;
  await cluster.stopNode('n3');
  await cp(dir, copy, { recursive: true });

  await writeFile(join(dir, 'system/raft/log/MANIFEST'), 'damaged');
  const { node } = await start('n3');
  await expect.poll(() => node.hasCaughtUp, patiently).toBe(true);
  await healthy();
  expect(node.log.member.self).toBe(self);
  expect(node.system.opened!.member.self).not.toBe(self);
  expect(await readdir(join(dir, 'logs'))).toEqual(await readdir(join(copy, 'logs')));

  const generations = async (of: string) =>
    JSON.parse((await readFile(join(root, of, 'GENERATIONS'))).toString('utf8', 8));
  const { run } = (await generations('n3')).runs.at(-1);
  await expect.poll(async () => JSON.stringify(await generations('n1')), patiently).toContain(run);
  await cluster.stopNode('n3');
  await rm(dir, { recursive: true });
  await rename(copy, dir);
  // The node may find out before or after its start has ended.
  const outcome = await start('n3').then(
    () => 'started',
    (error: { code?: string }) => error.code,
  );
  expect(['started', 'quarantined']).toContain(outcome);
  await expect
    .poll(status, patiently)
    .toMatchObject({ status: 1, out: expect.stringMatching(/n3\sis\sin\squarantine/) });
  await cluster.stopNode('n3');
  expect(await typed(['quarantine', 'show', dir])).toMatchObject({
    status: 1,
    out: expect.stringContaining('older copy'),
  });

  const starting = start('n3');
  const shown = async () => (await typed(['quarantine', 'show', dir])).out;
  await expect.poll(shown, patiently).toMatch(/orders ends at offset [01]\n/);
  expect(await typed(['quarantine', 'discard', dir])).toMatchObject({ status: 0 });
  expect((await starting).node.log.member.self).not.toBe(self);
  await healthy();
  expect(await typed(['quarantine', 'show', dir])).toMatchObject({ status: 0 });
  const kept = join(dir, 'set-aside', `data-${node.identity.storageId}`);
  expect(await typed(['restore', kept, join(root, 'rescued'), '--node-id', 'n1'])).toMatchObject({ status: 0 });
}, 180_000);

it('names the logs without another replica when it discards a node, and goes on', async () => {
  const root = await newDirectory();
  const dir = join(root, 'n2');
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  const { node } = await cluster.startNode('n2', { 'data-dir': dir });
  const client = await connect({ servers: [...cluster.addresses], insecure: true, codec: text() });
  onTestFinished(() => client.close());
  let name = '';
  const isOnSecondNode = async () => {
    name += 'x';
    await client.logs.create(name, { replicas: 1 });
    await client.log(name).append('tea');
    return [...node.logs.replicas.open()].some(([log]) => log.name === name);
  };
  await expect.poll(isOnSecondNode, patiently).toBe(true);
  await cluster.stopNode('n2');
  await expectJournal(dir);

  const starting = cluster.startNode('n2', { 'data-dir': dir });
  const shown = async () => (await typed(['quarantine', 'show', dir])).out;
  await expect.poll(shown, patiently).toContain(`  ${name} ends at offset 1, and has no other replica\n`);
  const { status, out } = await typed(['quarantine', 'discard', dir]);
  expect([status, out]).toEqual([
    0,
    expect.stringMatching(`no other replica.*\n  ${name} ends at offset 1\n\nDecided`),
  ]);
  await starting;
}, 120_000);

it.each(['show', 'discard', 'accept'])('%s refuses a path that is no data directory', async (command) => {
  const root = await newDirectory();
  for (const dir of [root, join(root, 'missing')]) {
    expect(await typed(['quarantine', command, dir])).toMatchObject({ status: 2, err: expect.stringContaining(dir) });
  }
  expect(await readdir(root)).toEqual([]);
});
