import { keys } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { expect, it } from 'vitest';
import { groupKeys } from '../../src/state/group-records.js';
import { TestGroups } from '../groups.js';

const logs = ['default', 'orders/live', 'orders/deleted', 'orders/purged'];

/** A group without members that has a cursor in each log. Two of the logs are deleted. */
async function abandoned() {
  const groups = await TestGroups.open(logs.slice(1));
  const { system } = groups;
  for (const log of logs) groups.logs.set(log, { start: 0, end: 9 });
  const member = groups.member({ logs: ['default', 'orders/*'] });
  await member.sync();
  const ids = new Map(logs.map((log) => [log, member.held.get(log)!.id]));
  for (const log of logs) member.process(log, 7);
  await member.leave();
  for (const log of logs.slice(2)) await system.result(system.catalog.delete(log));
  const purgedId = ids.get('orders/purged')!;
  /** The last step of a purge. */
  const purge = () => system.result(system.store.transact({ do: [{ kind: 'delete', key: keys.log(purgedId) }] }));
  const logsWithCursors = async (): Promise<readonly string[]> => {
    const { entries } = await system.result(system.store.range({ prefix: groupKeys.cursors('billing') }));
    return logs.filter((log) => entries.some(({ key }) => key.endsWith(ids.get(log)!)));
  };
  return { groups, system, purgedId, purge, logsWithCursors };
}

it.each(['the same', 'a new'])('deletes only the cursors of purged logs under %s coordinator', async (which) => {
  const { groups, system, purge, logsWithCursors } = await abandoned();
  if (which === 'a new') {
    groups.coordinator.close();
    groups.coordinator = groups.newCoordinator('b');
  }
  await purge();
  expect(await logsWithCursors()).toEqual(logs);
  system.clock.advance(600_000);
  await system.pass(2000);
  expect(await logsWithCursors()).toEqual(['default', 'orders/live', 'orders/deleted']);
});

it('keeps nothing in memory about a purged log', async () => {
  const { groups, system, purgedId, purge } = await abandoned();
  const group = groups.coordinator.parts.rounds.current('billing')!;
  group.startAt({ log: purgedId, cursor: 7, from: 'start' }, 7);
  await purge();
  await system.pass(100);
  // The group would not ask where to begin if it still knew the log.
  const selection = { logs: new Set([purgedId]), version: 1 };
  group.hear({ id: 'm', selection, from: 'start', held: [], isLeaving: false, subscription: undefined, host: '' }, 0);
  group.settle(0);
  expect(group.wantedStarts()).toEqual([{ log: purgedId, from: 'start' }]);
});

it('loads a group without a linearizable read for each deleted log', async () => {
  const { groups, system } = await abandoned();
  const consistencies: unknown[] = [];
  const get: SystemStore['get'] = (key, options) => {
    if (key.startsWith(keys.log(''))) consistencies.push(options?.consistency);
    return system.store.get(key, options);
  };
  groups.coordinator = groups.newCoordinator('b', { ...system.store, get });
  await groups.member().sync();
  expect(consistencies).toEqual(['serializable', 'serializable']);
});
