import { errorCodes, type RequestContext } from '@commitlog/kafka';
import type { KafkaClient } from '@commitlog/kafka-broker';
import { consumerGroupHandlers, Topics } from '@commitlog/kafka-broker';
import { TaskLimit } from '@commitlog/runtime';
import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { consumerGroupHeartbeatV1, listGroupsV5, offsetCommitV9, offsetFetchV9 } from '@platformatic/kafka/apis';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

const patience = { timeout: 60_000, interval: 100 };
const root = { kind: 'client', subject: 'root' } as const;
const context = { version: 1, clientId: '' } as RequestContext;
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ kafka: true });
}, 120_000);
beforeEach(async () => {
  await sessionOn(coordinator()).logs.partitioned.open('orders', { count: 2 });
});
afterAll(() => cluster.stop());

const coordinator = (): Agent => [...cluster.agents.values()].find(({ node }) => node.system.isLeader)!;
// The library throws a response that has an error code.
const answer = <T>(request: Promise<T>): Promise<T> =>
  request.catch((error) => error.response ?? Promise.reject(error));

/** Without the wire: the library cannot read descriptions with members, or the code 128. */
function handlers() {
  const agent = coordinator();
  const [session, { clusterId }, { signal }] = [sessionOn(agent), agent.node.identity, new AbortController()];
  const topics = new Topics(session.names, { signal, clusterId, clock: nodeClock });
  const client = { session, topics, caller: { principal: root, signal }, host: '' } as KafkaClient;
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  return consumerGroupHandlers(client, {
    node: agent.node,
    clusterId,
    clock: nodeClock,
    random: nodeRandom,
    patternTurns: new TaskLimit(1),
    logger,
  });
}

async function member(group: string, id = 'a') {
  const { connection, metadata } = await wireTo(coordinator().kafkaAddress!);
  const send = consumerGroupHeartbeatV1.api.async;
  return {
    ...{ connection, metadata },
    join: (topics: string[], pattern: string | null = null, assignor: string | null = null) =>
      answer(send(connection, group, id, 0, null, null, 60_000, topics, pattern, assignor, [])),
    beat: (epoch: number) => answer(send(connection, group, id, epoch, null, null, -1, null, null, null, [])),
  };
}

it('assigns new partitions, which only a group from before the growth begins at 0', async () => {
  const { partitioned } = sessionOn(coordinator()).logs;
  await partitioned.open('growing', { count: 2 });
  const admin = await connected(kafkajs(cluster.kafkaBrokers).admin());
  const { connection, join, beat } = await member('early');
  const partitions = [{ partitionIndex: 1, committedOffset: 7n, committedLeaderEpoch: -1, committedMetadata: '' }];
  const commit = (group: string) =>
    offsetCommitV9.api.async(connection, group, -1, '', null, [{ name: 'growing', partitions }]);
  const offsetsOf = async (groupId: string) => {
    const [topic] = await admin.fetchOffsets({ groupId });
    return Object.fromEntries(topic!.partitions.map(({ partition, offset }) => [partition, offset]));
  };
  await commit('early');
  const { memberEpoch } = await join(['growing']);
  await partitioned.grow({ name: 'growing' }, { count: 3, isUnordered: true });
  await commit('late');
  expect((await beat(memberEpoch)).assignment!.topicPartitions).toMatchObject([{ partitions: [0, 1, 2] }]);
  expect([await offsetsOf('early'), await offsetsOf('late')]).toEqual([{ 1: '7', 2: '0' }, { 1: '7' }]);
  await beat(-1);
  await admin.deleteGroups(['early', 'late']);
  await partitioned.delete('growing');
});

it('assigns by the ids of Metadata, checks epochs, and shows the group to all tools', async () => {
  const { connection, metadata, join, beat } = await member('billing');
  const { memberEpoch, assignment } = await join(['default', 'orders'], null, 'range');
  const ids = (await metadata(['default', 'orders'])).topics.map(({ topicId }) => topicId);
  expect(assignment!.topicPartitions).toEqual([
    { topicId: ids[0], partitions: [0] },
    { topicId: ids[1], partitions: [0, 1] },
  ]);
  expect(await beat(memberEpoch)).toMatchObject({ errorCode: 0, memberEpoch, assignment: null });

  const partitions = [{ partitionIndex: 1, committedOffset: 0n, committedLeaderEpoch: -1, committedMetadata: '' }];
  for (const [epoch, errorCode] of [
    [memberEpoch + 1, errorCodes.STALE_MEMBER_EPOCH] as const,
    [memberEpoch, 0] as const,
  ]) {
    const commit = offsetCommitV9.api.async(connection, 'billing', epoch, 'a', null, [{ name: 'orders', partitions }]);
    expect(await answer(commit)).toMatchObject({ topics: [{ partitions: [{ errorCode }] }] });
    const fetch = offsetFetchV9.api.async(
      connection,
      [{ groupId: 'billing', memberId: 'a', memberEpoch: epoch, topics: [] }],
      false,
    );
    expect(await answer(fetch)).toMatchObject({ groups: [{ errorCode }] });
  }

  const { groups } = await handlers().ConsumerGroupDescribe!(
    { groupIds: ['billing', 'absent'], includeAuthorizedOperations: false },
    context,
  );
  const shown = { topicPartitions: [{ topicName: 'default' }, { topicName: 'orders', partitions: [0, 1] }] };
  expect(groups).toMatchObject([
    {
      groupState: 'Stable',
      assignorName: 'range',
      members: [{ memberEpoch, assignment: shown, targetAssignment: shown }],
    },
    { errorCode: errorCodes.GROUP_ID_NOT_FOUND },
  ]);
  const listed = async (type: string) => (await listGroupsV5.api.async(connection, [], [type])).groups;
  expect([await listed('consumer'), await listed('Classic')]).toMatchObject([[{ groupId: 'billing' }], []]);

  const { administration } = coordinator().node.groups;
  expect(await administration.describe({ group: 'billing', after: '', limit: 0 }, root)).toMatchObject({
    members: [{ memberId: 'a', logs: ['default', 'orders'], assigned: 3 }],
    logs: [{ log: 'orders/1', memberId: 'a' }],
  });
  await expect(administration.delete({ group: 'billing' }, root)).rejects.toMatchObject({ code: 'GROUP_IN_USE' });
  expect(await beat(-1)).toMatchObject({ errorCode: 0, memberEpoch: -1 });
  await administration.delete({ group: 'billing' }, root);
});

it('stores the offsets of a commit except those of the partitions of other members', async () => {
  const [a, b] = [await member('split'), await member('split', 'b')];
  const { memberEpoch } = await a.join(['orders']);
  await b.join(['default']);
  const partitions = [{ partitionIndex: 0, committedOffset: 3n, committedLeaderEpoch: -1, committedMetadata: '' }];
  const topics = ['default', 'orders'].map((name) => ({ name, partitions }));
  expect(await answer(offsetCommitV9.api.async(a.connection, 'split', memberEpoch, 'a', null, topics))).toMatchObject({
    topics: [{ partitions: [{ errorCode: 0 }] }, { partitions: [{ errorCode: 0 }] }],
  });
  const committed = await coordinator().node.groups.kafka.committed('split');
  expect([...committed.values()]).toMatchObject([{ indexed: { name: 'orders/0' }, offset: 3 }]);
});

it('adds a new topic that matches the pattern, also on a new connection', async () => {
  const { memberEpoch, assignment } = await (await member('audit')).join([], 'events-\\d+');
  expect(assignment!.topicPartitions).toEqual([]);
  const { beat, metadata } = await member('audit');
  for (const name of ['events-1x', 'events-1']) await sessionOn(coordinator()).logs.create(name);
  const { topicId } = (await metadata(['events-1'])).topics[0]!;
  const assigned = async () => (await beat(memberEpoch)).assignment?.topicPartitions;
  await expect.poll(assigned, patience).toEqual([{ topicId, partitions: [0] }]);
});

it('shares a group with a classic member of kafkajs', async () => {
  const settings = { groupId: 'mixed', heartbeatInterval: 100, maxWaitTimeInMs: 100 };
  const classic = await connected(kafkajs(cluster.kafkaBrokers).consumer(settings));
  let count = 0;
  classic.on(classic.events.GROUP_JOIN, ({ payload }) => {
    count = payload.memberAssignment.orders?.length ?? 0;
  });
  await classic.subscribe({ topic: 'orders' });
  await classic.run({ eachMessage: async () => {} });
  const { join, beat } = await member('mixed');
  const { memberEpoch } = await join(['orders']);
  const counts = async () => [count, (await beat(memberEpoch)).assignment?.topicPartitions[0]?.partitions.length];
  await expect.poll(counts, patience).toEqual([1, 1]);
  await beat(-1);
  await expect.poll(() => count, patience).toBe(2);
});

it('refuses a wrong request, or any before all nodes are upgraded, and stores nothing', async () => {
  const { join, beat } = await member('refused');
  const request = {
    ...{ groupId: 'refused', memberId: 'a', memberEpoch: 0, instanceId: null, rackId: null, rebalanceTimeoutMs: 1000 },
    ...{ subscribedTopicNames: null, subscribedTopicRegex: '(', serverAssignor: null, topicPartitions: [] },
  };
  expect(await handlers().ConsumerGroupHeartbeat!(request, context)).toMatchObject({
    errorCode: errorCodes.INVALID_REGULAR_EXPRESSION,
  });
  expect(await join(['orders'], null, 'mine')).toMatchObject({ errorCode: errorCodes.UNSUPPORTED_ASSIGNOR });
  for (const epoch of [0, -2, -3]) expect(await beat(epoch)).toMatchObject({ errorCode: errorCodes.INVALID_REQUEST });
  expect(await coordinator().node.groups.kafka.describe('refused')).toBeUndefined();
});
