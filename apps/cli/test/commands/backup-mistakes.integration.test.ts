import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';
import { secured } from '../secured-node.js';

const { environment } = oneNode();

it('refuses the data directory of a node, and leaves it unchanged', async () => {
  const { dir } = await scratch();
  await writeFile(join(dir, 'IDENTITY'), '');
  await mkdir(join(dir, 'logs/default/log'), { recursive: true });
  const { status, err } = await typed(['backup', dir], { environment });
  expect(await readdir(dir)).toEqual(['IDENTITY', 'logs']);
  expect({ status, err }).toEqual({ status: 2, err: expect.stringContaining('is the data directory of a node') });
});

it('reports a directory that cannot be created', async () => {
  const { dir } = await scratch();
  await writeFile(join(dir, 'file'), '');
  const result = await typed(['backup', 'file'], { cwd: dir, environment });
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('cannot be written: there is a file') });
});

it('refuses an empty name instead of writing to the current directory', async () => {
  const { dir } = await scratch();
  const result = await typed(['backup', ''], { cwd: dir, environment });
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('Is a variable not set?') });
});

it('keeps and names the logs and groups that the client may no longer read', async () => {
  const { dir, run, start } = await secured('127.0.0.1');
  await run('cert', 'client', 'shop');
  const { address } = await start();
  const as = (name: string, ...args: string[]) =>
    run(
      ...args,
      '--servers',
      address,
      '--tls-ca',
      'ca/ca.crt',
      '--tls-cert',
      `${name}.crt`,
      '--tls-key',
      `${name}.key`,
    );
  const listed = async (): Promise<string[]> => {
    const { logs, groups } = JSON.parse(await readFile(join(dir, 'backup/BACKUP.json'), 'utf8'));
    return [...logs, ...groups].map(({ name }) => name);
  };
  for (const log of ['orders', 'old']) await as('root', 'log', 'create', log, '--replicas', '1');
  await as('root', 'group', 'reset', 'billing', '--to', 'start', '--log', 'orders');
  expect(await as('root', 'backup', 'backup')).toMatchObject({ status: 0, err: '' });
  await as('root', 'log', 'delete', 'old', '--yes');
  expect(await as('root', 'backup', 'backup')).toMatchObject({ status: 0, err: expect.stringContaining('vanished') });
  expect(await listed()).toEqual(['default', 'orders', 'billing']);

  const { status, out, err } = await as('shop', 'backup', 'backup', '--json');
  expect(await listed()).toEqual(['default', 'orders', 'billing']);
  expect(status).toBe(4);
  expect(err).toContain('the log "orders" was not backed up');
  expect(err).toContain('the group "billing" was not backed up');
  expect(err).toContain('keeps the earlier cursors');
  expect(lastLine(out).failed).toMatchObject([{ log: 'default' }, { log: 'orders', code: 'PERMISSION_DENIED' }]);

  const first = await as('shop', 'backup', 'new');
  expect(first).toMatchObject({ status: 4, err: expect.stringContaining('this client may not read any log') });
});

it('drops a deleted log from the backup of a client that may only consume', async () => {
  const { dir, run, start } = await secured('127.0.0.1');
  await run('cert', 'client', 'copier');
  const policy = join(dir, 'policy.csv');
  await writeFile(policy, `p, copier, orders-*, consume, allow\n${await readFile(policy, 'utf8')}`);
  const { address } = await start();
  const flags = ['--servers', address, '--tls-ca', 'ca/ca.crt'];
  const as = (name: string, ...args: string[]) =>
    run(...args, ...flags, '--tls-cert', `${name}.crt`, '--tls-key', `${name}.key`);
  for (const log of ['orders-eu', 'orders-us']) await as('root', 'log', 'create', log, '--replicas', '1');
  expect(await as('copier', 'backup', 'backup', '--partial')).toMatchObject({ status: 0 });
  await as('root', 'log', 'delete', 'orders-us', '--yes');
  expect(await as('copier', 'backup', 'backup', '--partial')).toMatchObject({
    status: 0,
    err: expect.stringContaining('vanished'),
  });
  const { logs } = JSON.parse(await readFile(join(dir, 'backup/BACKUP.json'), 'utf8'));
  expect(logs).toMatchObject([{ name: 'orders-eu' }]);
});

it('lists a renamed log once, also if the client may not read its old name', async () => {
  const { dir, run, start } = await secured('127.0.0.1');
  await run('cert', 'client', 'copier');
  const policy = join(dir, 'policy.csv');
  const rules = ['default', 'new'].map((log) => `p, copier, ${log}, consume, allow\n`);
  await writeFile(policy, rules.join('') + (await readFile(policy, 'utf8')));
  const { address } = await start();
  const flags = ['--servers', address, '--tls-ca', 'ca/ca.crt'];
  const as = (name: string, ...args: string[]) =>
    run(...args, ...flags, '--tls-cert', `${name}.crt`, '--tls-key', `${name}.key`);
  await as('root', 'log', 'create', 'old', '--replicas', '1');
  await as('root', 'backup', 'backup');
  await as('root', 'log', 'delete', 'old', '--yes');
  await as('root', 'log', 'undelete', 'old', '--as', 'new');
  expect(await as('copier', 'backup', 'backup', '--partial')).toMatchObject({ status: 0, err: '' });
  const { logs } = JSON.parse(await readFile(join(dir, 'backup/BACKUP.json'), 'utf8'));
  expect(logs).toMatchObject([{ name: 'default' }, { name: 'new' }]);
});
