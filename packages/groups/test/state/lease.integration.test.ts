import { groupsV1 } from '@commitlog/api';
import { describe, expect, test } from 'vitest';
import type { MemberConnection } from '../../src/state/lease.js';
import { TestGroups } from '../groups.js';
import type { TestMember } from '../member.js';

const principal = { kind: 'client', subject: 'worker' } as const;

function syncOver(groups: TestGroups, member: TestMember, connection: MemberConnection) {
  return member.sync({
    ask: async (request) =>
      (await groups.system.result(groups.coordinator.sync({ members: [request] }, principal, connection))).members[0]!,
    pause: (ms) => groups.system.pass(ms),
  });
}

/** A log whose owner has an open connection. */
async function connectedOwner() {
  const groups = await TestGroups.open(['orders/1']);
  const stream = groups.coordinator.openStream(() => {});
  const owner = groups.member();
  await syncOver(groups, owner, stream.connection);
  expect(owner.logs).toEqual(['orders/1']);
  return { groups, stream, owner };
}

type Scene = Awaited<ReturnType<typeof connectedOwner>>;

/** A new member calls until it has a log. */
async function successorIn(groups: TestGroups) {
  const { clock } = groups.system;
  const startMs = clock.monotonicMs();
  const member = groups.member();
  let state = await member.sync();
  while (state.logs.length === 0) {
    await groups.system.pass(200);
    state = await member.sync();
  }
  return { member, assigned: state.logs[0]!, seconds: Math.round((clock.monotonicMs() - startMs) / 1000) };
}

function described(groups: TestGroups) {
  return groups.result((of, caller) => of.describe({ group: 'billing', after: '', limit: 0 }, caller));
}

describe('a silent member', () => {
  test.each<[number, string, (scene: Scene) => unknown]>([
    [15, 'its connection stays open', () => {}],
    [3, 'its connection closes', ({ stream }) => stream.close()],
    [3, 'its last call was forwarded', ({ owner }) => owner.sync()],
    [3, 'the coordinator changes', ({ groups }) => (groups.coordinator = groups.newCoordinator('b'))],
    [
      3,
      'its stream names others',
      ({ groups, stream }) => stream.requestOf({ members: [groups.member().request], cursors: [] }),
    ],
  ])('is replaced after %i s if %s', async (seconds, _name, happen) => {
    const scene = await connectedOwner();
    await happen(scene);
    expect(await successorIn(scene.groups)).toMatchObject({ seconds, assigned: { losses: 1 } });
  });

  test('is shown as silent, and gets no further logs', async () => {
    const { groups } = await connectedOwner();
    await groups.system.pass(5000);
    for (const log of ['orders/2', 'orders/3', 'orders/4']) await groups.createLog(log);
    const other = groups.member();
    await other.sync();
    expect(other.logs).toEqual(['orders/2', 'orders/3', 'orders/4']);
    expect((await described(groups)).members[0]!.silentMs).toBeGreaterThan(5000);
  });

  test.each([20_000, 200_000])('saves its work after %i ms if the log has had no other owner', async (ms) => {
    const { groups, owner } = await connectedOwner();
    groups.logs.get('orders/1')!.end = 9;
    await groups.system.pass(ms);
    await groups.member({ group: 'mail' }).sync();
    owner.process('orders/1', 7);
    await owner.sync();
    expect((await described(groups)).logs[0]!.cursor).toBe(7n);
  });
});

describe('a stored attempt', () => {
  async function attempting() {
    const { groups } = await connectedOwner();
    const { member, assigned } = await successorIn(groups);
    const held = groupsV1.HeldLog.fromPartial({ logId: assigned.logId, epoch: assigned.epoch });
    const report = (sequence: number, aloneOffset?: bigint) =>
      groups.ask({ ...member.request, held: [{ ...held, recovery: { sequence, aloneOffset, isOver: false } }] });
    await report(1, 0n);
    return { groups, member, report };
  }

  test('counts as a death under the next coordinator, until a reset', async () => {
    const { groups } = await attempting();
    groups.coordinator = groups.newCoordinator('b');
    const deaths = { offset: 0n, count: 1 };
    expect((await successorIn(groups)).assigned).toMatchObject({ losses: 2, deaths });
    expect((await described(groups)).logs[0]!.deaths).toEqual(deaths);
    const to = { $case: 'start', value: true } as const;
    await groups.result((of, caller) => of.reset({ group: 'billing', logs: [], to, isDryRun: false }, caller));
    expect((await described(groups)).logs[0]!.deaths).toBeUndefined();
  });

  test('does not count after a clean close', async () => {
    const { groups, member } = await attempting();
    await member.leave();
    expect((await successorIn(groups)).assigned).toMatchObject({ losses: 1, deaths: undefined });
  });

  test('does not count after its end, even if its request arrives again', async () => {
    const { groups, report } = await attempting();
    await report(2);
    await report(1, 0n);
    expect((await successorIn(groups)).assigned).toMatchObject({ losses: 2, deaths: undefined });
  });
});
