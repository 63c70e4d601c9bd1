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

it('goes on reading while a quota has stopped the appends of the same client', { timeout: 180_000 }, async () => {
  const { root, team, create } = await nodeWith('*, produce', '*, consume');
  const names = Array.from({ length: 80 }, (_, at) => `bulk-${at}`);
  await create('news', ...names);
  await Promise.all(names.map((name) => team.log(name).append('opens the producer')));
  await root.quotas.set('append', 'team', 1_000_000);

  const value = 'x'.repeat(900_000);
  let acknowledged = 0;
  const writers = names.map(async (name) => {
    for (; acknowledged < 12; acknowledged += 1) await team.log(name).append(value);
  });
  const written = Promise.allSettled(writers);
  while (acknowledged < 12) {
    const values: string[] = [];
    for await (const record of team.log('news').read()) values.push(record.value);
    expect(values).toEqual(['tea']);
  }
  await root.quotas.delete('append', 'team');
  expect((await written).filter(({ status }) => status === 'rejected')).toEqual([]);
});
