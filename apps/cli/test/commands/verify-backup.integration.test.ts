import { cp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const { environment } = oneNode();

/** A directory with a sound backup in `backup`. */
async function backedUp() {
  const { dir } = await scratch();
  const run = (...args: string[]) => typed(args, { cwd: dir, environment });
  const appendAndBackUp = async (): Promise<number> => {
    await typed(['produce'], { environment, input: [Buffer.from('tea\n')] });
    return lastLine((await run('backup', 'backup', '--json')).out).nextOffset as number;
  };
  await appendAndBackUp();
  expect(await run('log', 'verify', 'backup')).toMatchObject({ status: 0 });
  return { dir, run, appendAndBackUp };
}

it('reports a log whose directory is missing', async () => {
  const { dir, run } = await backedUp();
  await rm(join(dir, 'backup/logs/default'), { recursive: true });
  const { status, out } = await run('log', 'verify', 'backup');
  expect(out).toMatch(/^damage {2}logs\/default: the directory of the log "default" is missing/m);
  expect(status).toBe(1);
});

it('reports a log that ends before the offset in BACKUP.json, but not after it', async () => {
  const { dir, run, appendAndBackUp } = await backedUp();
  await cp(join(dir, 'backup'), join(dir, 'earlier'), { recursive: true });
  const end = await appendAndBackUp();
  await cp(join(dir, 'earlier/BACKUP.json'), join(dir, 'earlier.json'));
  await cp(join(dir, 'backup/BACKUP.json'), join(dir, 'earlier/BACKUP.json'));
  const { status, out } = await run('log', 'verify', 'earlier');
  expect(out).toContain(`the log "default" ends at offset ${end - 1}, but BACKUP.json expects ${end}`);
  expect(status).toBe(1);

  // An interrupted run leaves more records than it has listed.
  await cp(join(dir, 'earlier.json'), join(dir, 'backup/BACKUP.json'));
  expect(await run('log', 'verify', 'backup')).toMatchObject({ status: 0 });
});

it('reports a backup whose first run was interrupted', async () => {
  const { dir, run } = await backedUp();
  await writeFile(join(dir, 'backup/BACKUP.json'), JSON.stringify({ version: 1, logs: [], groups: [] }));
  const { status, out } = await run('log', 'verify', 'backup');
  expect({ status, out }).toEqual({ status: 1, out: expect.stringMatching(/^damage {2}BACKUP.json: lists no logs/m) });
});

it('accepts a log whose records were all trimmed before the first run', async () => {
  const { run, appendAndBackUp } = await backedUp();
  await run('log', 'trim', '--before', `${await appendAndBackUp()}`);
  await run('backup', 'new');
  expect(await run('log', 'verify', 'new')).toMatchObject({ status: 0 });
  expect(await run('restore', 'new', 'n1', '--node-id', 'n1')).toMatchObject({ status: 0, err: '' });
});
