import { cpSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, stat, truncate } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { readIdentity } from '@commitlog/agent';
import { inspectLog } from '@commitlog/log';
import { nodeFiles as files } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { startedAt, valuesOf } from '../restored-node.js';

const patiently = { timeout: 40_000, interval: 10 };
const names = ['default', 'a', 'b', 'c'];
const ownGroups = { 'small-log.max-bytes': '0' };

/** Runs a node until it uses its journal, and leaves in `crashed` what a power cut could leave. */
async function powerCut() {
  const { dir: root } = await scratch();
  const [running, crashed] = [join(root, 'running'), join(root, 'crashed')];
  const node = await startedAt(running, { bootstrap: true, ...ownGroups });
  for (const name of names.slice(1)) await node.client.logs.create(name);
  const values: string[] = [];
  const cutsBatches = async () => {
    const value = `value ${values.length};`;
    values.push(value);
    await Promise.all(names.map((name) => node.client.log(name).append(value)));
    if (!(await readIdentity(running, { files }))?.hasJournal) return false;
    await rm(crashed, { recursive: true, force: true });
    // Synchronous, so that the node writes nothing meanwhile.
    cpSync(running, crashed, { recursive: true, filter: (path) => !basename(path).startsWith('LOCK') });
    const logs = await readdir(join(crashed, 'logs'));
    const segments = await Promise.all(logs.map((log) => dropUnsynced(join(crashed, 'logs', log, 'log'))));
    const journal = await readFile(join(crashed, 'JOURNAL'), 'latin1');
    // Before the journal began, each log synced its segment, and SYNCED may not say so yet. No
    // power cut removes those values.
    const lost = values.filter((each) => segments.some((segment) => !segment.includes(each)));
    const isJournaled = (each: string) => journal.split(each).length > names.length;
    return segments.every((segment) => !segment.includes(value)) && lost.every(isJournaled);
  };
  await expect.poll(cutsBatches, patiently).toBe(true);
  await node.stop();
  return { root, running, crashed, values };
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
  const { root, running, crashed, values } = await powerCut();
  const all = names.map(() => values);
  expect(await readdir(running)).not.toContain('JOURNAL');
  expect((await readIdentity(running, { files }))?.hasJournal).toBeUndefined();

  const ofDefault = join(crashed, 'logs/default');
  const segment = join(ofDefault, 'log', (await readdir(join(ofDefault, 'log'))).sort()[0]!);
  const { size } = await stat(segment);
  const verified = async (dir: string) => lastLine((await typed(['log', 'verify', dir, '--json'])).out);
  expect(await verified(crashed)).toMatchObject({ isSound: true, records: names.length * values.length });
  expect(await verified(ofDefault)).toMatchObject({ isSound: true, records: values.length });
  expect((await stat(segment)).size).toBe(size);

  const [source, restored] = [join(root, 'source'), join(root, 'restored')];
  cpSync(crashed, source, { recursive: true });
  expect(await typed(['restore', source, restored, '--node-id', 'n1'])).toMatchObject({ status: 0 });
  expect(await contentAt(restored)).toEqual(all);
  expect(await contentAt(source, ownGroups)).toEqual(all);

  for (const name of ['logs', 'logs/default', 'system']) {
    const path = join(crashed, name);
    const expectRefusal = () =>
      expect(startedAt(crashed, ownGroups)).rejects.toThrow('the journal has its last records');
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

it('keeps a node in quarantine whose journal is lost, until an operator decides', async () => {
  const { root, crashed, values } = await powerCut();
  await rm(join(crashed, 'JOURNAL'));
  const missing = expect.stringMatching(/JOURNAL.*is\smissing/s);
  expect(await typed(['log', 'verify', crashed])).toMatchObject({ status: 1, out: missing });
  const ofDefault = join(crashed, 'logs/default');
  expect(await typed(['log', 'verify', ofDefault])).toMatchObject({ status: 1, out: missing });
  const restored = await typed(['restore', crashed, join(root, 'restored'), '--node-id', 'n1']);
  expect(restored.out + restored.err).toEqual(missing);

  const starting = contentAt(crashed, ownGroups);
  await expect.poll(() => typed(['quarantine', 'show', crashed]), patiently).toMatchObject({ status: 1, out: missing });
  expect(await typed(['quarantine', 'accept', crashed])).toMatchObject({ status: 0 });
  for (const kept of await starting) expect(kept).toEqual(values.slice(0, Math.min(kept.length, values.length - 1)));
  expect(await typed(['log', 'verify', crashed])).toMatchObject({ status: 0 });
});
