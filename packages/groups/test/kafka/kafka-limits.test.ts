import { expect, it } from 'vitest';
import { groupKeys } from '../../src/state/group-records.js';
import { TestGroups } from '../groups.js';
import { joinRequest } from '../kafka-requests.js';

// A write that the store refuses fails the requests of all groups in its round.
it('refuses protocol names with which the members would not fit into one value', async () => {
  const { system, coordinator } = await TestGroups.open([]);
  const name = '\x01'.repeat(32_000);
  for (const profile of [{ protocolType: name }, { protocols: [{ name, metadata: '' }] }]) {
    const joined = system.result(coordinator.kafka.join('billing', joinRequest('a', profile)));
    await expect(joined).rejects.toMatchObject({ code: 'INCONSISTENT_GROUP_PROTOCOL' });
  }
});

it('stores many offsets of a group whose name makes long keys', async () => {
  const { system, coordinator } = await TestGroups.open([]);
  const commits = Array.from({ length: 1000 }, (_, at) => ({ log: `${at}`, offset: 1, metadata: 'm'.repeat(400) }));
  const name = '請'.repeat(85);
  await system.result(coordinator.kafka.commit(name, { memberId: '', generation: -1 }, commits));
  expect(await system.result(system.store.get(groupKeys.cursor(name, '999')))).toBeDefined();
});

it('ends the wait of a join whose client has left', async () => {
  const { system, coordinator } = await TestGroups.open([]);
  await system.result(coordinator.kafka.join('billing', joinRequest('a')));
  const connection = new AbortController();
  const waiting = coordinator.kafka.join('billing', joinRequest('b'), connection.signal).catch((reason) => reason);
  await system.pass(1000);
  connection.abort('closed');
  expect(await system.result(waiting)).toBe('closed');
});
