import { KvError } from '@commitlog/kv';
import { expect, it, vi } from 'vitest';
import { answerKafkaCall, type KafkaCoordinator, remoteKafkaCoordinator } from '../../src/kafka/kafka-calls.js';
import { GroupRefusal } from '../../src/state/kafka-protocol.js';
import { TestGroups } from '../groups.js';
import { heartbeatRequest, joinRequest } from '../kafka-requests.js';

const { signal } = new AbortController();
const principal = { kind: 'client', subject: 'root' } as const;
const tool = { memberId: '', generation: -1 };
const remoteOf = (local: KafkaCoordinator) => remoteKafkaCoordinator((call) => answerKafkaCall(call, local, signal));

/** The outcome of each kind of request, in the life of one group. */
async function outcomesOn(reach: (local: KafkaCoordinator) => KafkaCoordinator): Promise<Record<string, unknown>> {
  const { system, coordinator } = await TestGroups.open(['orders']);
  const { kafka, administration } = reach(coordinator);
  const log = (await system.catalog.find('orders'))!.log.id;
  const group = 'my sink/1';
  const member = { memberId: 'a', instanceId: 'pod-0', generation: 1 };
  const shares = new Map([['a', { assignment: 'AAAA', partitions: [{ topic: 'orders', partitions: [0] }] }]]);
  const requests = {
    offer: () => kafka.join('other', { ...joinRequest('b'), confirmsId: true }),
    join: () => kafka.join(group, joinRequest('a', { instanceId: 'pod-0', topics: ['orders'] })),
    sync: () => kafka.sync(group, { ...member, protocol: 'range', shares }),
    heartbeat: () => kafka.heartbeat(group, member),
    fenced: () => kafka.heartbeat(group, { ...member, memberId: 'b' }),
    commit: () => kafka.commit(group, member, [{ log, offset: 7, metadata: 'é' }]),
    committed: () => kafka.committed(group),
    subscribed: () => kafka.deleteOffsets(group, [{ topic: 'orders', log }]),
    describe: () => kafka.describe(group),
    absent: () => kafka.describe('absent'),
    rosters: () => administration.rosters((name) => name !== 'other'),
    inUse: () => administration.delete({ group }, principal),
    leave: () => kafka.leave(group, [{ memberId: 'b' }, member]),
    deleteOffsets: () => kafka.deleteOffsets(group, [{ topic: 'orders', log }]),
    withoutOffsets: () => kafka.committed(group),
    delete: () => administration.delete({ group }, principal),
    deleted: () => kafka.describe(group),
    assigned: () => kafka.memberHeartbeat(group, heartbeatRequest('c', { topics: [] })),
    owner: () => kafka.memberHeartbeat(group, heartbeatRequest('d')).then(({ partitions }) => partitions.length),
    foreign: () =>
      kafka
        .commit(group, { memberId: 'c', generation: 1 }, [{ log, offset: 1, metadata: '' }])
        .then(async () => (await kafka.committed(group)).size),
    stale: () => kafka.committed(group, { memberId: 'c', generation: 7 }),
  };
  const outcomes: Record<string, unknown> = {};
  for (const [name, request] of Object.entries<() => Promise<unknown>>(requests)) {
    outcomes[name] = await system.result(request()).catch(({ name: kind, code, message }) => ({ kind, code, message }));
  }
  return outcomes;
}

it('gives the same answers and errors as a local coordinator', async () => {
  const remote = await outcomesOn(remoteOf);
  expect(remote).toEqual(await outcomesOn((local) => local));
  expect(remote).toMatchObject({
    offer: { kind: 'GroupRefusal', code: 'MEMBER_ID_REQUIRED' },
    sync: { assignment: 'AAAA' },
    inUse: { kind: 'ApiError', code: 'GROUP_IN_USE' },
    leave: [expect.any(GroupRefusal), undefined],
    deleted: undefined,
    foreign: 0,
  });
});

it("checks a deletion with the client's subject", async () => {
  const authorizer = { isAllowed: ({ subject }: { subject?: string }) => subject === 'root', onChange: () => () => {} };
  const { system, coordinator } = await TestGroups.open([], { authorizer } as never);
  const { kafka, administration } = remoteOf(coordinator);
  await system.result(kafka.commit('billing', tool, []));
  const deleteAs = (subject: string) =>
    system.result(administration.delete({ group: 'billing' }, { ...principal, subject }));
  await expect(deleteAs('guest')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  expect(await deleteAs('root')).toEqual({});
});

it('deletes a group only if its cursors are in the logs that the first node has checked', async () => {
  const { system, coordinator } = await TestGroups.open(['orders']);
  const { kafka, administration } = remoteOf(coordinator);
  const log = (await system.catalog.find('orders'))!.log.id;
  await system.result(kafka.commit('billing', tool, [{ log, offset: 0, metadata: '' }]));
  const deleteIn = (ids: string[]) =>
    system.result(administration.delete({ group: 'billing', only: { ids } }, principal));
  await expect(deleteIn([])).rejects.toMatchObject({ code: 'ABORTED' });
  expect(await deleteIn([log])).toEqual({});
});

it('lets the client look for the coordinator again if the store fails', async () => {
  const { coordinator } = await TestGroups.open([]);
  vi.spyOn(coordinator.kafka, 'heartbeat').mockRejectedValue(new KvError('not-leader', 'replaced'));
  await expect(remoteOf(coordinator).kafka.heartbeat('billing', tool)).rejects.toMatchObject({
    code: 'NOT_COORDINATOR',
  });
});

it('refuses a request that is too large to send', async () => {
  const send = vi.fn<() => Promise<Uint8Array>>();
  const request = joinRequest('a', { protocols: [{ name: 'range', metadata: 'A'.repeat(2 ** 23) }] });
  await expect(remoteKafkaCoordinator(send).kafka.join('billing', request)).rejects.toMatchObject({
    code: 'INVALID_REQUEST',
  });
  expect(send).not.toHaveBeenCalled();
});

it.each([
  'no JSON',
  '{"name":"toString","input":{}}',
  '{"name":"describe","input":{"group":""}}',
  JSON.stringify({ name: 'join', input: { group: 'billing', join: { ...joinRequest('a'), profile: {} } } }),
])('refuses the malformed call %s', async (call) => {
  const { coordinator } = await TestGroups.open([]);
  await expect(answerKafkaCall(Buffer.from(call), coordinator, signal)).rejects.toMatchObject({
    code: 'INVALID_REQUEST',
  });
});
