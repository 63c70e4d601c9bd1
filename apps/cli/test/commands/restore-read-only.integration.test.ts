import { appendFile, readdir, readFile, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { typed } from '../command-line.js';
import { oneNode } from '../one-node.js';
import { preparedDirectory } from '../prepared-directory.js';

const { environment } = oneNode();
const withBackup = preparedDirectory(backUp);

async function backUp(cwd: string): Promise<void> {
  for (const line of ['tea\n', 'milk\n']) await typed(['produce'], { environment, input: [Buffer.from(line)] });
  expect(await typed(['backup', 'backup'], { cwd, environment })).toMatchObject({ status: 0 });
}

/** The modification time of everything in a directory, and the bytes of each file. */
async function stateOf(dir: string) {
  const names = ['', ...(await readdir(dir, { recursive: true })).sort()];
  return await Promise.all(
    names.map(async (name) => {
      const found = await stat(join(dir, name));
      return { name, changedMs: found.mtimeMs, bytes: found.isFile() && (await readFile(join(dir, name), 'hex')) };
    }),
  );
}

async function backedUp() {
  const { dir } = await withBackup();
  const run = (...args: string[]) => typed(args, { cwd: dir, environment });
  const logDir = join(dir, 'backup/logs/default');
  const segment = join(logDir, (await readdir(logDir)).find((name) => name.endsWith('.log'))!);
  /** Runs a command, and expects that it leaves the backup unchanged. */
  const read = async (...args: string[]) => {
    const before = await stateOf(join(dir, 'backup'));
    const result = await run(...args);
    expect(await stateOf(join(dir, 'backup'))).toEqual(before);
    return result;
  };
  return { logDir, segment, read, restore: () => read('restore', 'backup', 'n1', '--node-id', 'n1') };
}

it.each([
  'restore backup n1 --node-id n1',
  'restore backup/logs/default n1 --node-id n1',
  'log verify backup',
  'log inspect backup/logs/default',
])('%s leaves the backup unchanged', async (command) => {
  const { read } = await backedUp();
  expect(await read(...command.split(' '))).toMatchObject({ status: 0 });
});

it('restores a backup with a torn end, and leaves that end in the backup', async () => {
  const { segment, restore } = await backedUp();
  await appendFile(segment, 'the beginning of a batch');
  expect(await restore()).toMatchObject({ status: 0, err: '' });
});

it('refuses a truncated backup', async () => {
  const { segment, restore } = await backedUp();
  await truncate(segment, 70);
  const { status, err } = await restore();
  expect(err).toContain('cannot read the batches');
  expect(status).not.toBe(0);
});

it('refuses a backup that is being written', async () => {
  const { logDir, restore } = await backedUp();
  const lock = await nodeFiles.lock(logDir);
  const { status, err } = await restore();
  await lock.release();
  expect(err).toContain('is in use by process');
  expect(status).not.toBe(0);
});
