import type { ServedLog } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import { groupLags } from '../../src/administration/group-lag.js';
import { GroupCoordinator } from '../../src/coordinator.js';
import { groupKeys } from '../../src/state/group-records.js';
import { logger, TestGroups } from '../groups.js';

const dayMs = 86_400_000;
const tool = { memberId: '', generation: -1 };

/** Each group has one cursor, so it counts twice towards the limit. */
async function opened(limits: { idleKeysMax?: number } = {}) {
  const groups = await TestGroups.open(['orders/0']);
  const { system, positions } = groups;
  const { store, clock } = system;
  groups.coordinator.close();
  groups.coordinator = new GroupCoordinator('b', { store, clock, positions, logger, security: 'insecure', ...limits });
  const log = (await system.catalog.find('orders/0'))!.log.id;
  return {
    groups,
    commit: (group: string) =>
      system.result(groups.coordinator.kafka.commit(group, tool, [{ log, offset: 5, metadata: '' }])),
    /** The coordinator looks for idle groups every ten minutes. */
    skipDays: async (days: number): Promise<void> => {
      clock.jumpWall(days * dayMs);
      await system.pass(610_000);
    },
    stored: async (): Promise<string[]> => {
      const { entries } = await system.result(store.range({ prefix: groupKeys.prefix, limit: 100 }));
      return [...new Set(entries.map(({ key }) => key.split('/')[1]!))];
    },
    reported: async (): Promise<string[]> => {
      const led = { name: 'orders/0', log: { firstOffset: 0, endOffset: 9 } as ServedLog };
      const { access } = groups.coordinator.parts;
      const lags = await system.result(groupLags({ store, clock, access, logs: [], ledLog: () => led }));
      return lags.map(({ group }) => group);
    },
  };
}

it('keeps the offsets of a group that is idle for a year', async () => {
  const { groups, commit, skipDays } = await opened();
  await commit('monthly');
  await skipDays(365);
  const offsets = await groups.system.result(groups.coordinator.kafka.committed('monthly'));
  expect([...offsets.values()]).toMatchObject([{ offset: 5 }]);
});

it('deletes the longest idle groups, and only as many as exceed the limit', async () => {
  const { groups, commit, skipDays, stored } = await opened({ idleKeysMax: 5 });
  for (const group of ['c', 'a', 'd', 'b']) {
    await commit(group);
    groups.system.clock.jumpWall(dayMs);
  }
  await commit('c');
  await skipDays(1);
  expect(await stored()).toEqual(['a', 'b', 'c', 'd']);
  await skipDays(30);
  expect(await stored()).toEqual(['b', 'c']);
});

it('never deletes a group that the SDK has used', async () => {
  const { groups, commit, skipDays, stored } = await opened({ idleKeysMax: 0 });
  for (const group of ['billing', 'tool']) await commit(group);
  const member = groups.member({ group: 'billing' });
  await member.sync();
  await member.leave();
  await skipDays(30);
  expect(await stored()).toEqual(['billing']);
});

it('reports no lag for a group that has been idle for a week, until it returns', async () => {
  const { commit, skipDays, reported } = await opened();
  await commit('monthly');
  await skipDays(6);
  expect(await reported()).toEqual(['monthly']);
  await skipDays(2);
  expect(await reported()).toEqual([]);
  await commit('monthly');
  expect(await reported()).toEqual(['monthly']);
});
