import { expect, it } from 'vitest';
import { nodeWith } from './team-node.js';

it('commits a transaction of the SDK only with `produce` for each log, and within the limit', async () => {
  const { root, team, create, runAsTeam } = await nodeWith('a/*, produce', 'b/read, consume', '*, admin');
  await create('a/one', 'b/read', 'b/hidden');
  await root.logs.create('a/keyed', { partitions: 2 });
  const partsFor = (...logs: string[]) => logs.map((log) => ({ log, records: [{ key: 'k', value: 'milk' }] }));
  for (const log of ['b/read', 'b/hidden', 'b/missing']) {
    const denied = { code: 'PERMISSION_DENIED', outcome: 'not-applied' };
    await expect(team.transaction(partsFor('a/one', log))).rejects.toMatchObject(denied);
  }
  expect(await team.transaction(partsFor('a/one', 'a/keyed'))).toMatchObject([[{ offset: 1 }], [{ offset: 0 }]]);
  await runAsTeam('cluster', 'record-limit', '1MiB');
  const large = ['a/one', 'a/keyed'].map((log) => ({ log, records: [{ value: '.'.repeat(700_000) }] }));
  await expect(team.transaction(large)).rejects.toMatchObject({ code: 'TOO_LARGE', outcome: 'not-applied' });
});
