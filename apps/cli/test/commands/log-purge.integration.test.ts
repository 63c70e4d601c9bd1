import { expect, it } from 'vitest';
import { lastLine, type TypedOptions, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode();
const run = (line: string, options: TypedOptions = {}) =>
  typed(['log', ...line.split(' ')], { environment: { ...node.environment, COMMITLOG_DEADLINE: '60s' }, ...options });
const typing = (text: string): TypedOptions => ({ input: [Buffer.from(`${text}\n`)], isTerminal: true });

async function deleted(): Promise<readonly { readonly name: string; readonly id: string }[]> {
  return (lastLine((await run('list --deleted --json')).out) as { logs: { name: string; id: string }[] }).logs;
}

it('purges deleted logs by id, name and prefix, after a confirmation', async () => {
  for (const name of ['run', 'run', 'run', 'run/1', 'run/2', 'other']) {
    await run(`create ${name}`);
    await run(`delete ${name} --yes`);
  }
  await run('create run');
  expect(await run('purge run')).toMatchObject({ status: 2, err: expect.stringContaining('--yes') });
  expect(await run('purge run', typing('ru'))).toMatchObject({ status: 2, err: expect.stringContaining('3 deleted') });

  expect((await run(`purge run --id ${(await deleted())[1]!.id} --yes`)).out).toContain('purged 1 deleted log.');
  expect((await run('purge run', typing('run'))).out).toContain('purged 2 deleted logs.');
  expect(await run('purge run --yes')).toMatchObject({
    status: 2,
    err: expect.stringContaining('no deleted log "run"'),
  });
  expect((await run('purge --prefix run/', typing('run/'))).out).toContain('purged 2 deleted logs.');

  expect((await deleted()).map(({ name }) => name)).toEqual(['other']);
  expect((await run('describe run')).status).toBe(0);
});

it('says how many logs it has purged if one of them is refused', async () => {
  for (const name of ['job/1', 'job/2', 'job/3']) {
    await run(`create ${name}`);
    await run(`delete ${name} --yes`);
  }
  async function* input(): AsyncGenerator<Buffer> {
    await run('undelete job/1');
    yield Buffer.from('job/\n');
  }
  expect(await run('purge --prefix job/', { input: input(), isTerminal: true })).toMatchObject({
    status: 4,
    err: expect.stringMatching(/Purged 2 of 3 deleted logs.*"job\/1"/s),
  });
});
