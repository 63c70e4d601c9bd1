import { expect, it, vi } from 'vitest';
import { groupKeys } from '../../src/state/group-records.js';
import { TestGroups } from '../groups.js';

it('creates the groups of a round together, each with the revision that the store has', async () => {
  const { system, coordinator } = await TestGroups.open([]);
  const { rounds } = coordinator.parts;
  const create = (name: string): Promise<number> =>
    rounds.run({ groups: [name], isCreating: true, change: (find) => () => find(name)!.createRevision });
  await system.result(create('first'));
  const transact = vi.spyOn(system.member, 'transact');
  const names = Array.from({ length: 1200 }, (_, at) => `group-${at}`);
  const revisions = await system.result(Promise.all(names.map(create)));
  // A transaction takes 1,000 operations.
  expect(transact).toHaveBeenCalledTimes(2);
  const stored = await system.result(Promise.all(names.map((name) => system.store.get(groupKeys.group(name)))));
  expect(revisions).toEqual(stored.map((found) => found!.createRevision));
});
