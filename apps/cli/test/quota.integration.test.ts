import { expect, it } from 'vitest';
import { nodeWith } from './team-node.js';

it('sets, lists and deletes a quota that refuses further logs', async () => {
  const { root, runAsTeam: run } = await nodeWith('*, admin');
  expect((await run('quota', 'set', 'logs', 'a/*', '3')).out).toBe('There may be 3 logs that match "a/*".\n');
  expect((await run('quota', 'set', 'read', 'ann', '2MB/s')).out).toBe('"ann" may read 2 MB/s on each node.\n');
  expect((await run('quota', 'set', 'logs', 'a/*', '3kB')).err).toContain('Expected a whole number');
  await root.logs.create('a/orders', { partitions: 2 });
  await expect(root.logs.create('a/more', { partitions: 2 })).rejects.toMatchObject({ code: 'LIMIT_REACHED' });
  expect((await run('quota', 'list')).out).toMatch(/logs +a\/\* +3 +2\n +read +ann +2 MB\/s\n$/);
  expect((await run('quota', 'delete', 'logs', 'a/*')).out).toContain('Deleted');
  await root.logs.create('a/more', { partitions: 2 });
});

it('keeps quotas from the administrator of a prefix', async () => {
  const { quotas } = (await nodeWith('a/*, admin')).team;
  for (const call of [() => quotas.set('logs', 'a/*', 100), () => quotas.delete('logs', 'a/*'), () => quotas.list()]) {
    await expect(call()).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  }
});
