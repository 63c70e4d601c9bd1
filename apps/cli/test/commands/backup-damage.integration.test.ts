import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CommitlogError, type LogHandle } from '@commitlog/client';
import type { Files } from '@commitlog/runtime';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { type ConnectedNode, oneNode } from '../one-node.js';
import { startedAt } from '../restored-node.js';

const shared = oneNode();

/** The shared node with four records in each log, and a new directory. */
async function withLogs(...names: string[]) {
  return await withLogsOn(await shared.emptied(), (await scratch()).dir, names);
}

async function withLogsOn(node: ConnectedNode, dir: string, names: readonly string[]) {
  const ids: string[] = [];
  for (const name of names) ids.push((await node.client.logs.create(name)).id);
  for (let at = 0; at < 4; at += 1)
    await Promise.all(names.map((name) => node.client.log(name).append(`<${name} ${at}>`)));
  const run = (line: string) => typed(line.split(' '), { cwd: dir, environment: node.environment });
  /** Flips a bit of a text in each segment below a directory. */
  const flip = async (below: string, text: string): Promise<void> => {
    for (const name of (await readdir(join(dir, below), { recursive: true })).filter((each) => each.endsWith('.log'))) {
      const bytes = await readFile(join(dir, below, name));
      if (bytes.includes(text)) bytes[bytes.indexOf(text)]! ^= 1;
      await writeFile(join(dir, below, name), bytes);
    }
  };
  const restore = async (sources: string, flags = '') => {
    const { status, out, err } = await run(`restore ${sources} new --node-id n1 --json ${flags}`.trim());
    expect({ status, err }).toMatchObject({ status: 0 });
    await rm(join(dir, 'new'), { recursive: true });
    const { logs, lost } = lastLine(out) as { logs: Record<string, unknown>[]; lost: object[] };
    return { lost, ...Object.fromEntries(logs.map((log) => [log.log, [log.firstOffset, log.nextOffset]])) };
  };
  return { dir, node, ids, run, flip, restore };
}

it('restores the rest of a damaged backup or node, and lists the lost offsets', async () => {
  const { dir } = await scratch();
  const node = await startedAt(join(dir, 'old'), { bootstrap: true });
  const { run, flip, restore } = await withLogsOn(node, dir, ['a', 'b']);
  await run('backup backup');
  await node.client.logs.create('later');
  await node.stop();
  await cp(join(dir, 'old'), join(dir, 'other'), { recursive: true });
  for (const source of ['backup', 'old']) {
    await flip(source, '<a 1>');
    const err = expect.stringMatching(/the log "a", offsets 1 to 3 \(damaged: 1\).*--skip-damaged/);
    expect(await run(`restore ${source} new --node-id n1`)).toMatchObject({ status: 1, err });
    expect(await readdir(dir)).not.toContain('new');
    const lost = [{ log: 'a', firstOffset: 1, nextOffset: 4 }];
    expect(await restore(source, '--skip-damaged')).toMatchObject({ a: [0, 1], b: [0, 4], lost });
  }
  expect(await restore('old', '--skip-damaged --keep newest')).toMatchObject({ a: [2, 4] });

  await flip('other', '<a 2>');
  await flip('other/system', 'later');
  expect((await run('restore other new --node-id n1')).err).toContain('after damage in the catalog');
  expect(await restore('other old')).toMatchObject({ a: [0, 4], later: [0, 0], lost: [] });
});

it('restores no record of a node whose outcome a damaged marker hides', async () => {
  const { dir } = await scratch();
  const node = await startedAt(join(dir, 'old'), { bootstrap: true });
  const { run, flip, restore } = await withLogsOn(node, dir, ['a']);
  for (const value of ['<a 4>', '<a 5>']) await node.client.transaction([{ log: 'a', records: [{ value }] }]);
  await node.stop();
  await cp(join(dir, 'old'), join(dir, 'other'), { recursive: true });
  await flip('old/logs', '{"kind":"commit"');
  const err = expect.stringMatching(/the log "a", offsets 4 to 5 .* hides which records are committed.*--skip-damaged/);
  expect(await run('restore old new --node-id n1')).toMatchObject({ status: 1, err });
  expect(await restore('old', '--skip-damaged')).toMatchObject({ a: [0, 4], lost: [{ log: 'a', firstOffset: 4 }] });
  expect(await restore('old other')).toMatchObject({ a: [0, 6], lost: [] });
});

it('repairs a backup from the cluster, as far as that has the records', async () => {
  const { dir, node, ids, run, flip, restore } = await withLogs('a', 'b');
  await run('backup backup');
  await flip('backup', '<a 3>');
  expect(await run('log verify backup')).toMatchObject({ status: 1, out: expect.stringMatching(/"a".*--repair/s) });
  await writeFile(join(dir, 'backup/logs', ids[1]!, 'MANIFEST'), 'junk');
  expect(await restore('backup', '--skip-damaged')).toMatchObject({ lost: [{ log: 'a' }, { log: 'b' }] });
  const usual = await run('backup backup --json');
  expect(lastLine(usual.out)).toMatchObject({ repaired: 1, failed: [{ log: 'b' }] });
  expect(usual.err).toContain('add --repair');

  // The first repair has sealed this segment, so a usual run does not read it.
  await flip('backup', '<a 0>');
  await writeFile(join(dir, 'backup/BACKUP.json'), '{');
  expect(await run('backup backup --repair')).toMatchObject({ status: 0, out: expect.stringContaining('repaired 1') });
  expect(await run('log verify backup')).toMatchObject({ status: 0 });
  expect(await restore('backup')).toMatchObject({ a: [0, 4], b: [0, 4] });

  await flip('backup', '<a 1>');
  await node.client.logs.trim('a', { before: 2 });
  const err = expect.stringMatching(/"a".*at offset 1, and the cluster no longer has/);
  expect(await run('backup backup --repair')).toMatchObject({ status: 1, err });
});

it('copies a log again that continues without records of its backup', async () => {
  const { dir, node, ids, run, restore } = await withLogs('a', 'b');
  await node.client.log('b').append('lost');
  await run('backup backup');
  const [a, b] = ids.map((id) => join(dir, 'backup/logs', id));
  await cp(b!, a!, { recursive: true });
  expect(await run('backup backup')).toMatchObject({ status: 2, err: expect.stringContaining('add --repair') });
  expect(await run('backup backup --repair')).toMatchObject({
    status: 0,
    err: expect.stringContaining(`stay in ${a}`),
  });
  expect(await restore('backup')).toMatchObject({ a: [0, 4] });
});

it('goes on past stopped logs, and copies their remaining replicas', async () => {
  const { node, ids, run, restore } = await withLogs('a', 'b', 'c', 'd', 'e');
  const handles: LogHandle = Object.getPrototypeOf(node.client.log('default'));
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
  const { read } = handles;
  const spy = vi.spyOn(handles, 'read').mockImplementation(function (this: LogHandle, options) {
    const isGone = ids.slice(0, 3).includes(options?.logId ?? '');
    const needsQuorum = options?.logId === ids[3] && options?.consistency !== 'committed';
    if (isGone || needsQuorum) throw new CommitlogError('UNAVAILABLE', 'no leader');
    return read.call(this, options);
  });
  onTestFinished(() => spy.mockRestore());
  const { status, err } = await run('backup backup');
  expect(status).toBe(3);
  expect(err).toContain('the log "c" was not backed up');
  expect(err).toContain('the log "d" was backed up, but records from offset 4 may be missing');
  expect(await restore('backup')).toEqual({ default: [0, 0], d: [0, 4], e: [0, 4], lost: [] });
});

it('gets the cursors of a group without its lag', async () => {
  const { groups } = (await withLogs('a')).node.client;
  await groups.reset('g', { to: 'end', logs: ['a'] });
  const { end, lag, lagMs, unfinished, deadLetters, ...rest } = (await groups.describe('g')).logs[0]!;
  expect([rest.cursor, end, lag, lagMs, unfinished, deadLetters]).toEqual([4, 4, 0, 0, 0, 0]);
  expect((await groups.describe('g', { lag: false })).logs).toEqual([rest]);
});

it('leaves no incomplete log if the disk fails during a first copy, also of a large log', async () => {
  const { dir, node, ids, run, restore } = await withLogs('a', 'large');
  for (let at = 0; at < 3; at += 1) await node.client.log('large').append('x'.repeat(2_200_000));
  const open: Files['open'] = async (path, ...rest) => {
    if (path.endsWith(`${ids[0]}/SYNCED`)) throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    return await nodeFiles.open(path, ...rest);
  };
  const options = { cwd: dir, environment: node.environment, files: { ...nodeFiles, open } };
  expect(await typed(['backup', 'backup'], options)).toMatchObject({ status: 2 });
  expect(await readdir(join(dir, 'backup/logs'))).not.toContain(ids[0]);
  expect(await run('backup backup')).toMatchObject({ status: 0, err: '' });
  expect(await run('log verify backup')).toMatchObject({ status: 0 });
  expect(await restore('backup')).toMatchObject({ a: [0, 4], large: [0, 7] });
});

it('still reports a damaged log after a repair that could not read it', async () => {
  const { dir, node, ids, run, restore } = await withLogs('a');
  await run('backup backup');
  await writeFile(join(dir, 'backup/logs', ids[0]!, 'MANIFEST'), 'junk');
  const handles: LogHandle = Object.getPrototypeOf(node.client.log('default'));
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
  const { read } = handles;
  const spy = vi.spyOn(handles, 'read').mockImplementation(function (this: LogHandle, options) {
    if (options?.from === 'start' && options.logId === ids[0]) throw new CommitlogError('UNAVAILABLE', 'no leader');
    return read.call(this, options);
  });
  onTestFinished(() => spy.mockRestore());
  expect(await run('backup backup --repair')).toMatchObject({ status: 3 });
  expect(await run('log verify backup')).toMatchObject({ status: 1 });
  expect(await restore('backup', '--skip-damaged')).toMatchObject({ lost: [{ log: 'a' }] });
  spy.mockRestore();
  expect(await run('backup backup')).toMatchObject({ status: 0 });
  expect(await restore('backup')).toMatchObject({ a: [0, 4] });
});

it('notices a changed digit in BACKUP.json, and restores from its copy or without a list', async () => {
  const { dir, ids, run, restore } = await withLogs('a');
  await run('backup backup');
  const path = join(dir, 'backup/BACKUP.json');
  await writeFile(path, (await readFile(path, 'utf8')).replace('"nextOffset": 4', '"nextOffset": 0'));
  expect(await run('log verify backup')).toMatchObject({ status: 1, out: expect.stringContaining('checksum') });
  expect((await run('restore backup new --node-id n1')).err).toContain('--skip-damaged');
  expect((await run('backup backup')).err).toContain('--repair');
  expect(await restore('backup', '--skip-damaged')).toMatchObject({ a: [0, 4] });
  await writeFile(path, '{');
  await rm(`${path}.copy`);
  expect(await restore('backup', '--skip-damaged')).toMatchObject({ [ids[0]!]: [0, 4] });
});
