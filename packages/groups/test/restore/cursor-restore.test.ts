import { expect, it } from 'vitest';
import { TestGroups } from '../groups.js';

const principal = { kind: 'client', subject: 'operator' } as const;

it('adds a cursor within the hidden log once, and none after the restore', async () => {
  const { system, coordinator } = await TestGroups.open([]);
  const { restores } = system.catalog;
  const log = {
    settings: { replicas: 3, retention: {} },
    firstOffset: 0,
    endOffset: 9,
    lastAppendTimeMs: 0,
    isClosed: false,
  } as const;
  const { id } = await system.result(restores.begin({ name: 'orders', source: 'one', logs: [log] }));
  const add = (group: string, cursor: bigint, name = 'orders') => {
    const cursors = [{ log: name, logId: id, cursor, metadata: 'note', replays: [] }];
    return system.result(coordinator.restore.add({ group, cursors, isDryRun: false, expires: true }, principal));
  };
  await add('billing', 100n);
  await add('billing', 2n);
  await expect(add('billing', 2n, 'another')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  await system.result(restores.finish({ id, name: 'orders' }, { requireComplete: async () => {} }));
  await add('late', 2n);
  const { administration } = coordinator;
  const page = { after: '', limit: 0 };
  expect((await system.result(administration.list({ prefix: '', ...page }, principal))).groups).toHaveLength(1);
  const described = await system.result(
    administration.describe({ group: 'billing', omitsLag: true, ...page }, principal),
  );
  expect(described).toMatchObject({ expires: true, logs: [{ log: 'orders', cursor: 9n, metadata: 'note' }] });
});
