import { connect } from '@commitlog/client';
import { expect, it } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const { environment } = oneNode();

it('counts and lists logs to which nothing was appended, as the backup does', async () => {
  const { dir } = await scratch();
  const run = (...args: string[]) => typed(args, { cwd: dir, environment });
  await run('log', 'create', 'unused');
  expect((await run('backup', 'backup')).out).toContain('has 2 logs');
  const { out } = await run('restore', 'backup', 'n1', '--node-id', 'n1');
  expect(out).toContain('restored 0 records of 2 logs');
  expect(out).toMatch(/^ *unused +0 +- /m);
});

it('counts a schedule apart from the logs, and fails a backup that cannot store it', async () => {
  const { dir } = await scratch();
  const run = (line: string) => typed(line.split(' '), { cwd: dir, environment });
  await run('log create jobs');
  await run('backup early --log jobs');
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!.split(','), insecure: true });
  await client.log('jobs').schedule(Buffer.from('job'), { after: '1h' });
  expect(await run('backup early')).toMatchObject({ status: 1, err: expect.stringContaining('had a schedule') });
  expect((await run('backup late --log jobs')).out).toMatch(/has 1 log and 1 schedule.*jobs \(schedule\) +1 /s);
  expect((await run('restore late n1 --node-id n1')).out).toContain('of 2 logs and 1 schedule');
  expect((await run('log restore jobs --from late --as copy --schedule')).out).toContain('Its schedule is running');
});
