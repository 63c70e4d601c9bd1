import { chmod, mkdir, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { startedAt, valuesOf } from '../restored-node.js';

let umask: number;
beforeEach(() => {
  umask = process.umask(0);
});
afterEach(() => void process.umask(umask));

const modeOf = async (path: string): Promise<string> => ((await stat(path)).mode & 0o777).toString(8);

/** The files and directories below `dir` whose mode is not 0600 or 0700. */
async function exposedIn(dir: string): Promise<string[]> {
  const exposed: string[] = [];
  for (const entry of await readdir(dir, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if ((await modeOf(path)) !== (entry.isDirectory() ? '700' : '600')) exposed.push(path.slice(dir.length + 1));
  }
  return exposed.sort();
}

it('only the owner can read a data directory, a backup and a restore', async () => {
  const { dir } = await scratch();
  // As a volume is mounted.
  await mkdir(join(dir, 'volume'), 0o777);
  const node = await startedAt(join(dir, 'volume'), { bootstrap: true });
  await node.client.logs.create('payroll');
  await node.client.log('payroll').append('salary');
  const environment = node.environment;
  expect(await typed(['backup', 'backups/cluster'], { cwd: dir, environment })).toMatchObject({ status: 0 });
  await node.stop();
  expect(await typed(['restore', 'backups/cluster', 'n1', '--node-id', 'n1'], { cwd: dir })).toMatchObject({
    status: 0,
  });
  expect(await exposedIn(dir)).toEqual(['volume']);
});

it('existing data keeps its mode', async () => {
  const { dir } = await scratch();
  const first = await startedAt(dir, { bootstrap: true });
  await first.client.log('default').append('tea');
  await first.stop();
  const segment = (await readdir(dir, { recursive: true })).find((name) => /^logs\/default\/.*\.log$/.test(name))!;
  const names = ['', 'logs', 'IDENTITY', segment];
  for (const name of names) await chmod(join(dir, name), 0o755);
  const second = await startedAt(dir);
  await second.client.log('default').append('milk');
  expect(await valuesOf(second, 'default')).toEqual(['tea', 'milk']);
  await second.stop();
  expect(await exposedIn(dir)).toEqual(names.slice(1).sort());
  expect(await modeOf(dir)).toBe('755');
});

it('other users can read certificates, but not keys', async () => {
  const { dir } = await scratch();
  for (const command of ['cert ca', 'cert node n1 --out tls'])
    expect(await typed(command.split(' '), { cwd: dir })).toMatchObject({ status: 0 });
  const modes = await Promise.all(
    ['ca', 'ca/ca.crt', 'ca/ca.key', 'tls', 'tls/n1.crt', 'tls/n1.key'].map((name) => modeOf(join(dir, name))),
  );
  expect(modes).toEqual(['755', '644', '600', '755', '644', '600']);
});
