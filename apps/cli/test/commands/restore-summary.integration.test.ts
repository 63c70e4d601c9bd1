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
