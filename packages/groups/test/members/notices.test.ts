import type { groupsV1, Principal } from '@commitlog/api';
import { expect, it } from 'vitest';
import { TestGroups } from '../groups.js';

const principal: Principal = { kind: 'client', subject: 'worker' };

/** A member on a stream. It calls only when the test says so, and counts its notices. */
async function join(groups: TestGroups, takesNotices = true) {
  const { coordinator, system } = groups;
  const member = groups.member();
  let notices = 0;
  const stream = coordinator.openStream(() => {
    notices += 1;
  });
  const ask = (request: groupsV1.GroupMember) => {
    const complete = stream.requestOf({ members: [request], cursors: [], takesNotices });
    return system.result(coordinator.sync(complete, principal, stream.connection)).then(({ members }) => members[0]!);
  };
  const sync = async (): Promise<void> => {
    await member.sync({ ask, pause: (ms) => system.pass(ms) });
    await system.pass(100);
    notices = 0;
  };
  const takeNotices = async (): Promise<number> => {
    await system.pass(50);
    const count = notices;
    notices = 0;
    return count;
  };
  return { member, ask, sync, takeNotices };
}

async function withOwner(takesNotices = true) {
  const groups = await TestGroups.open(['orders/0', 'orders/1']);
  const owner = await join(groups, takesNotices);
  await owner.sync();
  await owner.sync();
  return { groups, owner };
}

it('tells a new member when it can get its logs', async () => {
  const groups = await TestGroups.open(['orders/0', 'orders/1']);
  const { member, ask, takeNotices } = await join(groups);
  expect((await ask(member.request)).logs).toEqual([]);
  expect(await takeNotices()).toBe(1);
  expect((await ask(member.request)).logs).toHaveLength(2);
  expect(await takeNotices()).toBe(0);
});

it('tells the owner to release a log, and then the next owner to take it', async () => {
  const { groups, owner } = await withOwner();
  const next = await join(groups);
  await next.ask(next.member.request);
  expect([await owner.takeNotices(), await next.takeNotices()]).toEqual([1, 0]);
  await owner.sync();
  expect([await owner.takeNotices(), await next.takeNotices()]).toEqual([0, 1]);
  expect((await next.ask(next.member.request)).logs).toHaveLength(1);
});

it('tells a member of new logs that it reads, once until its next request', async () => {
  const { groups, owner } = await withOwner();
  await groups.createLog('audit');
  expect(await owner.takeNotices()).toBe(0);
  await groups.createLog('orders/2');
  expect(await owner.takeNotices()).toBe(1);
  await groups.createLog('orders/3');
  expect(await owner.takeNotices()).toBe(0);
});

it('tells the owner of a reset', async () => {
  const { groups, owner } = await withOwner();
  const to = { $case: 'start' as const, value: true };
  await groups.result((admin, by) => admin.reset({ group: 'billing', logs: [], to, isDryRun: false }, by));
  expect(await owner.takeNotices()).toBe(1);
});

it('sends no notice to a client that would take it for an answer', async () => {
  const { groups, owner } = await withOwner(false);
  await groups.createLog('orders/2');
  expect(await owner.takeNotices()).toBe(0);
});
