import { readdir } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { scratch, typed } from './command-line.js';

it.each([
  [['cert', 'ca', '--ca-dir', '']],
  [['cert', 'node', 'n1', '--out', '']],
  [['cert', 'client', 'root', '--out=']],
  [['cert', 'inspect', '--crl', '']],
  [['cert', 'renew', '']],
  [['keyring', 'generate', '']],
  [['log', 'verify', '']],
  [['log', 'inspect', '']],
  [['import', '', '--insecure']],
  [['produce', '--file', '', '--insecure']],
  [['cluster', 'status', '--tls-ca', '', '--tls-cert', 'a.crt', '--tls-key', 'a.key']],
])('refuses the empty path in %j', async (args) => {
  const { dir } = await scratch();
  await typed(['cert', 'ca'], { cwd: dir });
  const result = await typed(args, { cwd: dir });
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining('expected a path, found an empty string') });
  expect(await readdir(dir)).toEqual(['ca']);
});

it('takes an empty -C as the current directory, as git does', async () => {
  const { dir } = await scratch();
  expect(await typed(['-C', '', 'keyring', 'generate', 'keys'], { cwd: dir })).toMatchObject({ status: 0 });
  expect(await readdir(dir)).toEqual(['keys']);
});

it.each([
  [['cert', 'node', 'n1', '--out', ''], '--out: '],
  [['cert', 'inspect', '--crl', ''], '--crl: '],
  [['produce', '--key', '', '-f', '', '--insecure'], '--file: '],
  [['produce', '--key', '', '', '--insecure'], ''],
  [['-C', '', 'keyring', 'generate', ''], ''],
])('names the flag of the empty path in %j, if it has one', async (args, flag) => {
  const { dir } = await scratch();
  await typed(['cert', 'ca'], { cwd: dir });
  expect((await typed(args, { cwd: dir })).err).toContain(`commitlog: ${flag}expected a path`);
});
