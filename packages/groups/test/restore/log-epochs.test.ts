import { TestStore } from '@commitlog/cluster/test/system/test-store.js';
import { expect, it } from 'vitest';
import { beginEpoch } from '../../src/restore/log-epochs.js';

it('begins one epoch for a restored log, also if calls are repeated or overlap', async () => {
  const system = await TestStore.open('epochs');
  const begin = () => beginEpoch([['restored', 6]], system, { isOnce: true });
  await system.result(Promise.all([begin(), begin()]).then(begin));
  expect((await system.result(system.store.range({ prefix: 'epoch-ends/' }))).entries).toHaveLength(1);
});
