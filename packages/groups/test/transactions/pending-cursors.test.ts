import { groupsV1 } from '@commitlog/api';
import { KvError } from '@commitlog/kv';
import { expect, it } from 'vitest';
import type { MemberClaim } from '../../src/state/kafka-protocol.js';
import { heartbeatRequest, joinRequest } from '../kafka-requests.js';
import { outsider, TestTransactions } from './transactions.js';

/** An open transaction that moves the cursors of `billing` from 1 to 5. */
async function withPending(...components: Parameters<typeof TestTransactions.open>) {
  const test = await TestTransactions.open(...components);
  const commits = [test.a, test.b].map(({ id }) => ({ log: id, offset: 1, metadata: '' }));
  await test.result(test.groups.coordinator.kafka.commit('billing', outsider, commits));
  const producer = await test.begin();
  await test.addOffsets(producer, 4);
  await test.addOffsets(producer, 5);
  return { test, producer };
}

/** Adds the group `billing`. @returns a function that sends an offset in the log `a` as a member */
async function committerIn(test: TestTransactions): Promise<(member: MemberClaim) => Promise<string>> {
  const producer = await test.init();
  await test.result(test.calls.addGroup(producer, 'billing'));
  const commits = [{ log: test.a.id, offset: 1, metadata: '' }];
  return (member) => test.codeOf(test.calls.addOffsets(producer, { group: 'billing', member, commits }));
}

it.each([
  ['commit', 5],
  ['abort', 1],
] as const)('keeps cursors pending until the %s, also on a successor', async (outcome, offset) => {
  const { test, producer } = await withPending();
  test.elect();
  expect([await test.offsets(), await test.offsets(false)]).toEqual([
    ['pending', 'pending'],
    [1, 1],
  ]);
  await test.end(producer, outcome);
  test.elect();
  expect(await test.offsets()).toEqual([offset, offset]);
});

it('stores the decision and the cursors in one write if they fit', async () => {
  const { test, producer } = await withPending();
  test.writes.length = 0;
  await test.end(producer, 'commit');
  expect(test.writes[0]).toEqual(['groups/billing/latest', 'transactions/app']);
});

it.each([0, 1, 2, 3, 4])('moves all cursors or none if part %i of a split write is lost', async (lost) => {
  // The group's record comes first, then the decision, and then its first cursors one by one.
  const test = await TestTransactions.open({ writeOperationsMax: 1 });
  const producer = await test.begin();
  await test.addOffsets(producer, 5);
  let count = 0;
  test.beforeWrite = () => {
    count += 1;
    if (count !== lost + 1) return;
    test.leader = '';
    throw new KvError('unknown', 'lost');
  };
  expect(await test.end(producer, 'commit')).toBe('not-coordinator');
  test.elect();
  expect(await test.offsets(false)).toEqual(lost <= 1 ? [undefined, undefined] : [5, 5]);
});

it('does not move a cursor again when a successor repeats the markers', async () => {
  const { test, producer } = await withPending();
  test.stall('b');
  await test.end(producer, 'commit');
  const commits = [{ log: test.a.id, offset: 9, metadata: '' }];
  await test.result(test.groups.coordinator.kafka.commit('billing', outsider, commits));
  test.elect();
  expect(await test.offsets()).toEqual([9, 5]);
});

/** A plain commit in the log `a`. */
function commitIn(test: TestTransactions, offset: number): Promise<void> {
  return test.groups.coordinator.kafka.commit('billing', outsider, [{ log: test.a.id, offset, metadata: '' }]);
}

it.each([9, 1])('keeps the later plain commit of %i, also on a successor', async (offset) => {
  const { test, producer } = await withPending();
  await test.result(commitIn(test, offset));
  test.elect();
  await test.end(producer, 'commit');
  expect(await test.offsets()).toEqual([offset, 5]);
});

it('keeps a later plain commit that shares its round with the decision', async () => {
  const { test, producer } = await withPending();
  // The first call has a round of its own, during which the others arrive.
  await test.result(Promise.all([test.calls.describe('app'), test.calls.end(producer, 'commit'), commitIn(test, 9)]));
  expect(await test.offsets()).toEqual([9, 5]);
});

it('takes an offset that a transaction sends again after a plain commit', async () => {
  const { test, producer } = await withPending();
  await test.result(commitIn(test, 9));
  await test.addOffsets(producer, 5);
  await test.end(producer, 'commit');
  expect(await test.offsets()).toEqual([5, 5]);
});

it('keeps a pending cursor if the split write of a later commit is lost', async () => {
  const { test, producer } = await withPending({ writeOperationsMax: 1 });
  test.beforeWrite = ([key]) => {
    if (!key!.startsWith('groups/')) return;
    test.leader = '';
    throw new KvError('unknown', 'lost');
  };
  expect(await test.codeOf(commitIn(test, 9))).toBe('unknown');
  test.beforeWrite = () => {};
  test.elect();
  await test.end(producer, 'commit');
  expect(await test.offsets()).toEqual([5, 5]);
});

it('moves the cursors of a decision if a later commit of its round is lost', async () => {
  const { test, producer } = await withPending({ writeOperationsMax: 1 });
  test.beforeWrite = ([key]) => {
    if (!key!.startsWith('groups/')) return;
    test.leader = '';
    throw new KvError('unknown', 'lost');
  };
  const calls = [test.calls.describe('app'), test.calls.end(producer, 'commit'), commitIn(test, 9)];
  await test.result(Promise.allSettled(calls));
  test.beforeWrite = () => {};
  test.elect();
  expect(await test.offsets()).toEqual([5, 5]);
});

it.each([
  ['earlier', 'commit', 3],
  ['later', 'commit', 3],
  ['later', 'abort', 5],
] as const)('of two transactions, the %s ends first, and the later with %s: %i', async (first, outcome, offset) => {
  const { test, producer: earlier } = await withPending();
  const later = await test.begin('other');
  await test.addOffsets(later, 3);
  test.elect();
  if (first === 'earlier') await test.end(earlier, 'commit');
  await test.end(later, outcome);
  test.elect();
  await test.end(earlier, 'commit');
  expect(await test.offsets()).toEqual([offset, offset]);
});

it('counts a group with pending cursors as in use', async () => {
  const { test, producer } = await withPending();
  const { groups } = test;
  const reset = groupsV1.ResetGroupRequest.fromPartial({ group: 'billing', to: { $case: 'start', value: true } });
  const uses = async (): Promise<unknown[]> => [
    await test.codeOf(groups.coordinator.kafka.deleteOffsets('billing', [])),
    await test.codeOf(groups.result((of, by) => of.reset(reset, by))),
    await test.codeOf(groups.result((of, by) => of.delete({ group: 'billing' }, by))),
    (await groups.member({ group: 'billing', logs: ['a'] }).sync()).error !== undefined,
  ];
  expect(await uses()).toEqual(['NON_EMPTY_GROUP', 'GROUP_IN_USE', 'GROUP_IN_USE', true]);
  await test.end(producer, 'abort');
  expect(await uses()).toEqual(['ok', 'ok', 'ok', false]);
});

it('does not let a group with pending cursors expire', async () => {
  const test = await TestTransactions.open({ idleKeysMax: 0 });
  const { clock } = test.groups.system;
  clock.advance(595_000);
  const producer = await test.begin();
  await test.addOffsets(producer, 5);
  clock.jumpWall(8 * 86_400_000);
  await test.groups.system.pass(6000);
  await test.end(producer, 'commit');
  expect(await test.offsets()).toEqual([5, 5]);
});

it('needs the group in an open transaction', async () => {
  const test = await TestTransactions.open();
  const producer = await test.begin();
  const add = () => test.codeOf(test.calls.addOffsets(producer, { group: 'billing', member: outsider, commits: [] }));
  expect(await add()).toBe('invalid-state');
  await test.addOffsets(producer, 5);
  await test.end(producer, 'commit');
  expect(await add()).toBe('invalid-state');
});

it('checks the generation of a classic member, unless the client names none', async () => {
  const test = await TestTransactions.open();
  const { generation } = await test.result(test.groups.coordinator.kafka.join('billing', joinRequest('m')));
  const commitAs = await committerIn(test);
  expect(await commitAs({ memberId: 'm', generation: generation + 1 })).toBe('ILLEGAL_GENERATION');
  expect(await commitAs({ memberId: 'gone', generation })).toBe('UNKNOWN_MEMBER_ID');
  expect(await test.offsets()).toEqual([undefined, undefined]);
  // The group still waits for its assignment.
  expect([await commitAs({ memberId: 'm', generation }), await commitAs(outsider)]).toEqual(['ok', 'ok']);
});

it('accepts the offsets of a consumer with an instance id that assigns its partitions itself', async () => {
  const test = await TestTransactions.open();
  const commitAs = await committerIn(test);
  const consumer = { ...outsider, instanceId: 'host-1' };
  expect(await commitAs(consumer)).toBe('ok');
  await test.result(test.groups.coordinator.kafka.join('billing', joinRequest('m')));
  expect(await commitAs(consumer)).toBe('UNKNOWN_MEMBER_ID');
});

it('refuses a stale epoch, and the partition of another member', async () => {
  const test = await TestTransactions.open();
  const join = (id: string, topic: string) =>
    test.result(test.groups.coordinator.kafka.memberHeartbeat('billing', heartbeatRequest(id, { topics: [topic] })));
  const [owner, other] = [await join('owner', 'a'), await join('other', 'b')];
  const commitAs = await committerIn(test);
  expect(await commitAs({ memberId: 'other', generation: other.epoch })).toBe('UNKNOWN_MEMBER_ID');
  expect(await commitAs({ memberId: 'owner', generation: owner.epoch + 5 })).toBe('ILLEGAL_GENERATION');
  expect(await commitAs({ memberId: 'owner', generation: owner.epoch })).toBe('ok');
});

it("refuses offsets for a group of the SDK's members", async () => {
  const test = await TestTransactions.open();
  await test.groups.member({ group: 'billing', logs: ['a'] }).sync();
  expect(await (await committerIn(test))(outsider)).toBe('UNKNOWN_MEMBER_ID');
});

it('returns offsets without waiting for further requests', async () => {
  const { test } = await withPending();
  const { clock } = test.groups.system;
  const beganMs = clock.monotonicMs();
  const answered = test.groups.coordinator.kafka.committed('billing').then(() => clock.monotonicMs());
  expect((await test.result(answered)) - beganMs).toBeLessThan(30);
});
