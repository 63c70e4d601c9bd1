import { cpSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { readIdentity } from '@commitlog/agent';
import { inspectLog } from '@commitlog/log';
import { nodeFiles as files } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { type StartedNode, startedAt, valuesOf } from '../restored-node.js';

const patiently = { timeout: 40_000, interval: 10 };
const names = ['a', 'b', 'c'];
const ownGroups = { 'small-log.max-bytes': '0' };

/** Runs a node until it uses its journal, and leaves in `crashed` what a power cut could leave. */
async function powerCut() {
  const { dir: root } = await scratch();
  const [running, crashed] = [join(root, 'running'), join(root, 'crashed')];
  const node = await startedAt(running, { bootstrap: true, ...ownGroups });
  for (const name of names) await node.client.logs.create(name);
  const values = ['first;'];
  await Promise.all(names.map((name) => node.client.log(name).append('first;')));
  await firstHandledBy(node);
  const cutsBatches = async () => {
    const value = `value ${values.length};`;
    values.push(value);
    await Promise.all(names.map((name) => node.client.log(name).append(value)));
    if (!(await readIdentity(running, { files }))?.hasJournal) return false;
    await node.client.groups.reset('billing', { to: 'end' });
    await rm(crashed, { recursive: true, force: true });
    // Synchronous, so that the node writes nothing meanwhile. As in a snapshot, the locks come too.
    cpSync(running, crashed, { recursive: true });
    const replicas = await replicasIn(crashed);
    const segments = await Promise.all(replicas.map((replica) => dropUnsynced(join(replica, 'log'))));
    const journal = await readFile(join(crashed, 'JOURNAL'), 'latin1');
    // Before the journal began, each log synced its segment, and SYNCED may not say so yet. No
    // power cut removes those values.
    const lost = values.filter((each) => segments.some((segment) => !segment.includes(each)));
    const isJournaled = (each: string) => journal.split(each).length > names.length;
    return segments.every((segment) => !segment.includes(value)) && lost.every(isJournaled);
  };
  await expect.poll(cutsBatches, patiently).toBe(true);
  return { root, node, running, crashed, values };
}

/** The next value that the group `billing` gets. */
async function firstHandledBy({ client }: StartedNode): Promise<unknown> {
  for await (const { value } of client.consumer({ group: 'billing', logs: 'a' })) return value;
  return undefined;
}

/** The directories of the replicas that use the journal. */
async function replicasIn(dir: string): Promise<string[]> {
  const replicas = await readdir(join(dir, 'logs'));
  return replicas.filter((name) => name !== 'default').map((name) => join(dir, 'logs', name));
}

/** Cuts the last segment where SYNCED says, and returns what is left of it. */
async function dropUnsynced(dir: string): Promise<Buffer> {
  const { file, bytes } = (await inspectLog({ dir }, { files })).segments.at(-1)!;
  await truncate(join(dir, file), bytes);
  return await readFile(join(dir, file));
}

async function contentAt(dir: string, settings = {}): Promise<string[][]> {
  const node = await startedAt(dir, settings);
  const content = await Promise.all(names.map((name) => valuesOf(node, name)));
  await node.stop();
  return content;
}

it('finds the records that only the journal has, in a start and in each tool', async () => {
  const { root, node, running, crashed, values } = await powerCut();
  const all = names.map(() => values);
  const replica = (await replicasIn(crashed))[0]!;
  const segment = join(replica, 'log', (await readdir(join(replica, 'log'))).sort()[0]!);
  const { size } = await stat(segment);
  const verified = async (dir: string) => lastLine((await typed(['log', 'verify', dir, '--json'])).out);
  expect(await verified(crashed)).toMatchObject({ isSound: true, records: names.length * values.length });
  expect(await verified(replica)).toMatchObject({ isSound: true, records: values.length });
  expect((await typed(['log', 'inspect', replica])).out).toContain(`next offset ${values.length},`);
  expect((await stat(segment)).size).toBe(size);
  expect(await typed(['restore', replica, join(root, 'one'), '--node-id', 'n1'])).toMatchObject({
    status: 2,
    err: expect.stringContaining('journal'),
  });

  for (const tool of ['verify', 'inspect']) {
    expect((await typed(['log', tool, running])).out).toMatch(/journal.* not .*applied/is);
  }
  await node.stop();
  expect(await readdir(running)).not.toContain('JOURNAL');
  expect((await readIdentity(running, { files }))?.hasJournal).toBeUndefined();

  const [source, restored] = [join(root, 'source'), join(root, 'restored')];
  cpSync(crashed, source, { recursive: true });
  expect(await typed(['restore', source, restored, '--node-id', 'n1'])).toMatchObject({ status: 0 });
  expect(await contentAt(restored)).toEqual(all);
  expect(await contentAt(source, ownGroups)).toEqual(all);

  for (const name of ['logs', 'logs/default', 'system']) {
    const path = join(crashed, name);
    const expectRefusal = () => expect(startedAt(crashed, ownGroups)).rejects.toThrow('the journal has records');
    await rename(path, join(root, 'unmounted'));
    await expectRefusal();
    await mkdir(path);
    await expectRefusal();
    cpSync(join(restored, name), path, { recursive: true });
    await expectRefusal();
    await rm(path, { recursive: true });
    await rename(join(root, 'unmounted'), path);
  }
  expect(await contentAt(crashed, ownGroups)).toEqual(all);
});

it.each([
  ['missing', (path: string) => rm(path), 0],
  ['damaged', (path: string) => truncate(path, 0), 1],
])('keeps the only node in quarantine until its %s journal is accepted', async (word, damage, keptFiles) => {
  const { root, node, crashed, values } = await powerCut();
  await node.stop();
  await damage(join(crashed, 'JOURNAL'));
  const reported = { status: 1, out: expect.stringMatching(new RegExp(`JOURNAL.*is\\s${word}`, 's')) };
  for (const dir of [crashed, ...(await replicasIn(crashed))]) {
    expect(await typed(['log', 'verify', dir])).toMatchObject(reported);
  }
  const restored = await typed(['restore', crashed, join(root, 'restored'), '--node-id', 'n1']);
  expect(restored.out + restored.err).toEqual(reported.out);

  const starting = startedAt(crashed, ownGroups);
  const shown = async () => lastLine((await typed(['quarantine', 'show', crashed, '--json'])).out);
  await expect.poll(shown, patiently).toHaveProperty('logs');
  const { logs } = (await shown()) as { logs: { name: string; endOffset: number }[] };
  expect(await typed(['quarantine', 'show', crashed])).toMatchObject(reported);
  expect((await typed(['quarantine', 'show', crashed])).out).toMatch(/a ends at offset.*only node/s);
  expect(await typed(['log', 'verify', crashed])).toMatchObject(reported);
  expect(await readdir(join(crashed, 'set-aside')).catch(() => [])).toHaveLength(keptFiles);
  expect(await typed(['quarantine', 'discard', crashed])).toMatchObject({
    status: 2,
    err: expect.stringContaining('only node'),
  });

  expect(await typed(['quarantine', 'accept', crashed])).toMatchObject({ status: 0 });
  const accepted = await starting;
  for (const { name, endOffset } of logs.filter((log) => names.includes(log.name))) {
    expect(endOffset).toBeLessThan(values.length);
    expect(await valuesOf(accepted, name)).toEqual(values.slice(0, endOffset));
  }
  await accepted.client.log('a').append('new');
  expect(await firstHandledBy(accepted)).toBe('new');
  await accepted.stop();
  expect(await typed(['log', 'verify', crashed])).toMatchObject({ status: 0 });
});
