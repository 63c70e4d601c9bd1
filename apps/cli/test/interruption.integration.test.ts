import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ApiChannel } from '@commitlog/api';
import { freePorts } from '@commitlog/runtime/node';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { scratch, typed, typedUntil } from './command-line.js';

describe('a signal while a certificate command writes', () => {
  async function authority() {
    const { dir } = await scratch();
    await typed(['cert', 'ca'], { cwd: dir });
    return dir;
  }

  it('lets cert ca finish the CA', async () => {
    const { dir } = await scratch();
    expect(await typedUntil('ca.key', ['cert', 'ca'], { cwd: dir })).toMatchObject({ status: 0 });
    expect(await typed(['cert', 'node', 'n1'], { cwd: dir })).toMatchObject({ status: 0 });
  });

  it('ends cert node after the current certificate, and names it', async () => {
    const cwd = await authority();
    const result = await typedUntil('n1.crt.new', ['cert', 'node', 'n1', 'n2'], { cwd });
    expect(result).toMatchObject({ status: 130, err: expect.stringMatching(/^n1: .*\ncommitlog: interrupted\n$/) });
    expect((await readdir(cwd)).sort()).toEqual(['ca', 'n1.crt', 'n1.key']);
  });

  it('ends cert renew with a key that belongs to its certificate', async () => {
    const cwd = await authority();
    await typed(['cert', 'node', 'n1', 'n2'], { cwd });
    const args = ['cert', 'renew', 'n1.crt', 'n2.crt'];
    const result = await typedUntil('n1.crt.new', args, { cwd });
    expect(result).toMatchObject({ status: 130, err: expect.stringMatching(/^renewed .*n1.crt.*\ncommitlog: inter/) });
    expect(await typed(args, { cwd })).toMatchObject({ status: 0 });
  });

  it('ends cert revoke after the current certificate, and names it', async () => {
    const cwd = await authority();
    await typed(['cert', 'node', 'n1', 'n2'], { cwd });
    const result = await typedUntil('ca.crl.new', ['cert', 'revoke', 'n1', 'n2'], { cwd });
    expect(result).toMatchObject({ status: 130, err: expect.stringMatching(/^revoked .*\ncommitlog: interrupted\n$/) });
  });
});

it.each([[['keyring', 'generate', 'new']], [['acl', 'init', 'new']]])(
  'a signal lets %j finish its file',
  async (args) => {
    const { dir } = await scratch();
    expect(await typedUntil('new', args, { cwd: dir })).toMatchObject({ status: 0 });
  },
);

it.each([
  [['token', 'create', '--log', 'a', '--allow', 'consume']],
  [['log', 'list']],
  [['group', 'list']],
  [['backup', 'backup']],
  [['produce', 'lines']],
  [['consume']],
  [['consume', '--group', 'billing']],
  [['group', 'replay', 'billing']],
  [['group', 'replay', 'billing', '--log', 'orders']],
])('a signal ends %j while no server answers', { timeout: 20_000 }, async (args) => {
  const { dir } = await scratch();
  await writeFile(join(dir, 'lines'), 'tea\n');
  const [port] = await freePorts(1);
  const stop = new AbortController();
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
  const { client } = ApiChannel.prototype;
  const spy = vi.spyOn(ApiChannel.prototype, 'client').mockImplementation(function (this: ApiChannel, ...rest) {
    setImmediate(() => stop.abort());
    return client.apply(this, rest);
  });
  onTestFinished(() => spy.mockRestore());
  const flags = ['--insecure', '--servers', `127.0.0.1:${port}`, '--deadline', '1min'];
  const result = await typed([...args, ...flags], { cwd: dir, interruption: stop.signal });
  expect(result).toMatchObject({ status: 130, err: 'commitlog: interrupted\n' });
});
