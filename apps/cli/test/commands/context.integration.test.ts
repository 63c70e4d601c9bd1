import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeFiles } from '@commitlog/runtime/node';
import { describe, expect, it } from 'vitest';
import { lastLine, type Result, scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode();

async function user() {
  const { dir } = await scratch();
  const run = (args: string, environment: Record<string, string> = {}): Promise<Result> =>
    typed(args.split(' '), { cwd: dir, environment: { HOME: dir, ...environment } });
  const names = async (): Promise<unknown> =>
    (lastLine((await run('context list --json')).out).contexts as { name: string; isCurrent: boolean }[]).map(
      ({ name, isCurrent }) => (isCurrent ? `${name}*` : name),
    );
  return { dir, run, names };
}

describe('contexts', () => {
  it('concurrent commands save all their contexts', async () => {
    const { run, names } = await user();
    await Promise.all(['a', 'b', 'c'].map((name) => run(`context add ${name} --servers ${name}:1 --insecure`)));
    await run('context use a');
    expect(await names()).toEqual(expect.arrayContaining(['a*', 'b', 'c']));
  });

  it.each([
    ['EPERM', 0, ['here*']],
    ['ENOTSUP', 0, ['here*']],
    ['ENOSYS', 0, ['here*']],
    ['EIO', 2, []],
  ])('saves without a lock only if hard links are unsupported: %s', async (code, status, saved) => {
    const { dir, names } = await user();
    const files = { ...nodeFiles, lock: () => Promise.reject(Object.assign(new Error(code), { code })) };
    const result = await typed(['context', 'add', 'here', '--insecure'], { environment: { HOME: dir }, files });
    expect([result.status, await names()]).toEqual([status, saved]);
  });

  it('commands need no connection flags after `context add`', async () => {
    const { run, names } = await user();
    const address = node.environment.COMMITLOG_SERVERS;
    expect(await run('log info --deadline 1s')).toMatchObject({ status: 2, err: expect.stringContaining('--tls-ca') });
    expect(await run(`context add here --servers ${address} --insecure`)).toMatchObject({ status: 0, err: '' });
    expect(await run('log info')).toMatchObject({ status: 0, err: '' });
    expect(await run('tail')).toMatchObject({ status: 0, err: '' });

    await run('context add gone --servers 127.0.0.1:1 --insecure --deadline 200ms');
    expect(await names()).toEqual(['here', 'gone*']);
    expect((await run('log info')).err).toMatch(/no server answered within 200 ms\. 127\.0\.0\.1:1:/);
    // A flag overrides the environment, which overrides the current context. The context's deadline
    // stays in force with the environment's servers, and is too short for a call that must succeed.
    expect(await run('log info --context here')).toMatchObject({ status: 0 });
    expect(await run('log info --deadline 30s', { COMMITLOG_SERVERS: address! })).toMatchObject({ status: 0 });
    expect(await run('log info --context here', { COMMITLOG_SERVERS: '127.0.0.1:1' })).toMatchObject({ status: 0 });

    await run('context use here');
    expect(await run('log info')).toMatchObject({ status: 0 });
    await run('context remove here');
    expect(await names()).toEqual(['gone']);
  });

  it('`cert client` saves a context with its files', async () => {
    const { dir, run, names } = await user();
    await run('cert ca');
    await run('cert client root other');
    expect(await names()).toEqual(['root*']);
    const { contexts } = lastLine((await run('context list --json')).out);
    expect(contexts).toMatchObject([
      { 'tls-ca': `${dir}/ca/ca.crt`, 'tls-cert': `${dir}/root.crt`, 'tls-key': `${dir}/root.key` },
    ]);
    // The certificate is found, and only the server is missing.
    expect((await run('log info --servers 127.0.0.1:1 --deadline 200ms')).status).toBe(3);
  });

  it('says that the file cannot be written if saving fails', async () => {
    const { dir, run } = await user();
    await mkdir(join(dir, '.config/commitlog/contexts.json.new/other'), { recursive: true });
    expect(await run('context add here --insecure')).toMatchObject({
      status: 2,
      err: expect.stringContaining('contexts.json cannot be written'),
    });
  });

  it('refuses an unknown context, and a damaged file', async () => {
    const { dir, run } = await user();
    await run('context add here --insecure');
    expect(await run('context use there')).toMatchObject({
      status: 2,
      err: 'commitlog: there is no context "there". Expected one of here\n',
    });
    await writeFile(join(dir, '.config/commitlog/contexts.json'), '{');
    expect(await run('log info')).toMatchObject({
      status: 2,
      err: expect.stringContaining('contexts.json cannot be used'),
    });
  });
});
