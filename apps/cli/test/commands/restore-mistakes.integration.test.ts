import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Files, Lock } from '@commitlog/runtime';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { packageDirectory, program, scratch, typed, typedUntil } from '../command-line.js';
import { oneNode } from '../one-node.js';
import { preparedDirectory } from '../prepared-directory.js';
import { startedAt } from '../restored-node.js';

const { environment } = oneNode();

/** Appends lines to `default`, and backs the cluster up to `backup`. */
async function backUp(cwd: string, lines: string, node = { environment }): Promise<void> {
  const options = { cwd, environment: node.environment };
  await typed(['produce'], { ...options, input: [Buffer.from(lines)] });
  expect(await typed(['backup', 'backup'], options)).toMatchObject({ status: 0 });
}

const withBackup = preparedDirectory((dir) => backUp(dir, 'tea\n'));

/** On a node of its own, so that the other backups stay small. */
const withLargeBackup = preparedDirectory(async (dir) => {
  const node = await startedAt((await scratch()).dir, { bootstrap: true });
  await backUp(dir, `${'x'.repeat(999)}\n`.repeat(2000), node);
});

/** Has a backup in `backup`, and its log as of the run before in `earlier`. */
const withTwoRuns = preparedDirectory(async (dir) => {
  await backUp(dir, 'tea\n');
  await cp(join(dir, 'backup/logs/default'), join(dir, 'earlier'), { recursive: true });
  await backUp(dir, 'milk\n');
});

/** A directory with a backup in `backup`. */
async function backedUp() {
  const { dir } = await withBackup();
  const run = (...args: string[]) => typed(args, { cwd: dir, environment });
  /** Expects that the restore is refused before it creates a directory. */
  const refuses = async (args: readonly string[], message: string): Promise<void> => {
    const before = await readdir(dir);
    expect(await run('restore', ...args)).toMatchObject({ status: 2, err: expect.stringContaining(message) });
    expect(await readdir(dir)).toEqual(before);
  };
  return { dir, run, refuses };
}

const usual = ['backup', 'n1', '--node-id', 'n1'];

it.each([
  [['backup', 'n1', '--node-id', 'node 1'], '--node-id: expected 1 to 64 letters'],
  [[...usual, '--cluster-name', 'Prod'], '--cluster-name: expected 1 to 255 lower-case letters'],
  [['', 'n1', '--node-id', 'n1'], 'Is a variable not set?'],
  [['backup', '', '--node-id', 'n1'], 'Is a variable not set?'],
])('refuses restore %j', async (args, message) => {
  await (await backedUp()).refuses(args, message);
});

it('refuses a backup whose first run was interrupted', async () => {
  const { dir, refuses } = await backedUp();
  await writeFile(join(dir, 'backup/BACKUP.json'), JSON.stringify({ version: 1, logs: [], groups: [] }));
  await refuses(usual, 'lists no logs');
});

it('names the log whose directory is missing from a backup', async () => {
  const { dir, refuses } = await backedUp();
  await rm(join(dir, 'backup/logs/default'), { recursive: true });
  await refuses(usual, 'lacks the records of the log "default"');
});

it('says what it expects in a directory that is not a backup', async () => {
  const { dir, refuses } = await backedUp();
  await rm(join(dir, 'backup/BACKUP.json'));
  await refuses(usual, 'is neither a backup nor the data directory of a node');
});

it('reports a damaged IDENTITY in one line', async () => {
  const { dir, run, refuses } = await backedUp();
  await run('restore', ...usual);
  await writeFile(join(dir, 'n1/IDENTITY'), 'junk');
  await refuses(['n1', 'new', '--node-id', 'n1'], 'IDENTITY cannot be read');
});

it('reports a data directory that cannot be created', async () => {
  const { dir, refuses } = await backedUp();
  await symlink('unmounted/disk', join(dir, 'n1'));
  await refuses(usual, 'n1 cannot be written');
});

it('restores a log that ends before the offset in BACKUP.json, with a warning', async () => {
  const { dir, run } = await backedUp();
  const path = join(dir, 'backup/BACKUP.json');
  const unchecked = (await readFile(path, 'utf8')).replace(/"checksum".*/, '');
  await writeFile(path, unchecked.replace(/"nextOffset": \d+/, '"nextOffset": 99'));
  const { status, err } = await run('restore', ...usual);
  expect(err).toMatch(/^commitlog: warning: the log "default" ends at offset \d+, but BACKUP.json expects 99/);
  expect(status).toBe(0);
});

it.skipIf(process.platform === 'win32').each([1, 4, 16, 1000])(
  'reports a disk that is full after %i blocks',
  async (blocks) => {
    const { dir } = await withLargeBackup();
    const command = [process.execPath, program, '-C', dir, 'restore', ...usual];
    // The limit on the file size acts like a full disk.
    const child = spawn('sh', ['-c', `ulimit -f ${blocks}; exec "$@"`, 'sh', ...command], { cwd: packageDirectory });
    const [err, [status]] = await Promise.all([text(child.stderr), once(child, 'close')]);
    expect({ status, err }).toEqual({ status: 2, err: expect.stringMatching(/^commitlog: .*n1 is incomplete: .*\n$/) });
    expect(await readdir(join(dir, 'n1'))).not.toContain('IDENTITY');
  },
);

it('reports a full disk that only a sync notices', async () => {
  const { dir } = await backedUp();
  const syncDirectory: Files['syncDirectory'] = async (path) => {
    if (path.endsWith('n1/logs/default/log')) throw Object.assign(new Error('over quota'), { code: 'EDQUOT' });
    await nodeFiles.syncDirectory(path);
  };
  const result = await typed(['restore', ...usual], { cwd: dir, files: { ...nodeFiles, syncDirectory } });
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('n1 is incomplete: the disk') });
});

it('reports a disk that has no space for the directory of a log', async () => {
  const { dir } = await backedUp();
  const makeDirectory: Files['makeDirectory'] = async (path, ...rest) => {
    if (path.includes('n1/logs/default')) throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    await nodeFiles.makeDirectory(path, ...rest);
  };
  const result = await typed(['restore', ...usual], { cwd: dir, files: { ...nodeFiles, makeDirectory } });
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('n1 is incomplete: the disk') });
});

it('says what to do after it was interrupted', async () => {
  const { dir, run } = await backedUp();
  const stopped = await typedUntil('n1/RESERVE', ['restore', ...usual], { cwd: dir });
  expect(stopped).toMatchObject({
    status: 130,
    err: expect.stringMatching(/n1 is incomplete: .*Remove the directory/),
  });
  expect(await readdir(join(dir, 'n1'))).not.toContain('IDENTITY');
  await rm(join(dir, 'n1'), { recursive: true });
  expect(await run('restore', ...usual)).toMatchObject({ status: 0 });
});

/** Restores a backup, and calls `change` just before the records of its only log are read. */
async function restoreDuring(dir: string, change: (logDir: string) => Promise<void>) {
  const logDir = join(dir, 'backup/logs/default');
  let [opened, last] = [0, 0];
  const open: Files['open'] = async (path, ...rest) => {
    if (path.startsWith(logDir) && path.endsWith('.log') && ++opened === last) await change(logDir);
    return await nodeFiles.open(path, ...rest);
  };
  const restore = (to: string) =>
    typed(['restore', 'backup', to, '--node-id', 'n1'], { cwd: dir, files: { ...nodeFiles, open } });
  await restore('counted');
  [opened, last] = [0, opened];
  return await restore('n1');
}

it('says that a backup was changed while it was read', async () => {
  const { dir } = await withTwoRuns();
  // Like a run of `backup` that cuts the file back after a failed write.
  const result = await restoreDuring(dir, (logDir) => cp(join(dir, 'earlier'), logDir, { recursive: true }));
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('was changed while it was read') });
  expect(await readdir(join(dir, 'n1'))).not.toContain('IDENTITY');
});

it('names the process that is still changing a backup', async () => {
  const { dir } = await withTwoRuns();
  let lock: Lock | undefined;
  const result = await restoreDuring(dir, async (logDir) => {
    await cp(join(dir, 'earlier'), logDir, { recursive: true });
    lock = await nodeFiles.lock(logDir);
  });
  await lock?.release();
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('is in use by process') });
});
