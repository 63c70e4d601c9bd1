import { expect, it } from 'vitest';
import { TestGroups } from '../groups.js';

const operator = { principal: { kind: 'client', subject: 'admin' }, signal: new AbortController().signal } as const;

it('gives a paused log to no expired owner that returns to another coordinator', async () => {
  const groups = await TestGroups.open(['orders/0']);
  const { system } = groups;
  const pause = () =>
    system.result(groups.coordinator.pauses.pause({ group: 'billing', logs: [], onlyWaits: false }, operator));
  const member = groups.member();
  await member.sync();
  // The answer that gave it the log was lost.
  member.held.clear();
  expect(await pause()).toMatchObject({ isRunning: true });
  await system.pass(4000);
  expect(await pause()).toMatchObject({ isRunning: false });
  groups.coordinator = groups.newCoordinator('b');
  expect((await groups.ask(member.request)).logs).toEqual([]);
});
