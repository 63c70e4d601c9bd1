import { ApiChannel, ChannelCredentials, groupsV1 } from '@commitlog/api';
import { errorCodes } from '@commitlog/kafka';
import {
  Brokers,
  groupAdministrationHandlers,
  groupMemberHandlers,
  groupOffsetHandlers,
  Topics,
} from '@commitlog/kafka-broker';
import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { Admin, Consumer, stringDeserializers } from '@platformatic/kafka';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';
import { connected, kafkajs, sessionOn } from './clients.js';

const patience = { timeout: 120_000, interval: 50 };
const partitions = [0, 1, 2, 3];
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster({ kafka: true });
}, 120_000);
afterAll(() => cluster.stop());

const agents = (): Agent[] => [...cluster.agents.values()];
const admin = () => connected(kafkajs(cluster.kafkaBrokers).admin());

/** The service that the SDK and the command line use. */
function native() {
  const target = agents()[0]!.address;
  const channel = new ApiChannel({ target, deadlineMs: 60_000 }, { credentials: ChannelCredentials.createInsecure() });
  onTestFinished(() => channel.close());
  return channel.client(groupsV1.GroupsDefinition);
}

/** Creates a topic. The result appends a value to each of its partitions. */
async function topicNamed(topic: string) {
  await sessionOn(agents()[0]!).logs.partitioned.open(topic, { count: partitions.length });
  const producer = await connected(kafkajs(cluster.kafkaBrokers).producer());
  return (value: string) => producer.send({ topic, messages: partitions.map((partition) => ({ partition, value })) });
}

async function member(groupId: string, topic: string) {
  const settings = { groupId, heartbeatInterval: 100, maxWaitTimeInMs: 100, sessionTimeout: 60_000 };
  const consumer = await connected(kafkajs(cluster.kafkaBrokers).consumer(settings));
  const seen = { consumer, values: [] as string[], partitions: [] as number[] };
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    seen.partitions = payload.memberAssignment[topic] ?? [];
  });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void seen.values.push(String(message.value)) });
  return seen;
}

const cursorsOf = async (group: string) =>
  (await native().describeGroup({ group, after: '', limit: 0 })).logs.map(({ cursor }) => Number(cursor));
const untilCursors = (group: string, cursor: number) =>
  vi.waitFor(async () => expect(await cursorsOf(group)).toEqual(partitions.map(() => cursor)), patience);

it('shares partitions among members, and continues at their commits', async () => {
  const group = 'connect-my sink/1';
  const send = await topicNamed('orders');
  await send('a');
  const first = await member(group, 'orders');
  await untilCursors(group, 1);
  const second = await member(group, 'orders');
  await vi.waitFor(() => expect([first.partitions.length, second.partitions.length]).toEqual([2, 2]), patience);
  await send('b');
  await untilCursors(group, 2);
  expect([first.values.join(''), second.values.join('')]).toEqual(['aaaabb', 'bb']);

  const { members, logs } = await native().describeGroup({ group, after: '', limit: 0 });
  expect(members).toMatchObject(Array(2).fill({ host: 'kafkajs@127.0.0.1', logs: ['orders'], assigned: 2 }));
  expect(new Set(logs.map(({ memberId }) => memberId))).toEqual(new Set(members.map(({ memberId }) => memberId)));
  const { groups } = await (await admin()).describeGroups([group, 'absent']);
  expect(groups).toMatchObject([{ state: 'Stable', protocolType: 'consumer', members: [{}, {}] }, { state: 'Dead' }]);

  await first.consumer.disconnect();
  await vi.waitFor(() => expect(second.partitions).toHaveLength(4), patience);
  await send('c');
  await vi.waitFor(() => expect(second.values.join('')).toBe('bbcccc'), patience);
});

it('lists each group once, and deletes only empty ones', async () => {
  await topicNamed('listed');
  const { consumer } = await member('listed', 'listed');
  const client = await admin();
  const listed = async () => (await client.listGroups()).groups.filter(({ groupId }) => groupId === 'listed');
  expect(await listed()).toEqual([{ groupId: 'listed', protocolType: 'consumer' }]);
  const refusal = (errorCode: number) => ({ groups: [{ errorCode }] });
  const once = await connected(kafkajs(cluster.kafkaBrokers, { retry: { retries: 0 } }).admin());
  await expect(once.deleteGroups(['listed'])).rejects.toMatchObject(refusal(errorCodes.NON_EMPTY_GROUP));
  await consumer.disconnect();
  await client.deleteGroups(['listed']);
  expect(await listed()).toEqual([]);
  await expect(once.deleteGroups(['listed'])).rejects.toMatchObject(refusal(errorCodes.GROUP_ID_NOT_FOUND));
});

it('stores metadata and lower offsets, and refuses too much metadata', async () => {
  await topicNamed('rewound');
  const { consumer } = await member('rewound', 'rewound');
  const commit = (offset: string, metadata: string | null = null) =>
    consumer.commitOffsets([{ topic: 'rewound', partition: 1, offset, metadata }]);
  const client = await admin();
  const fetched = async () => {
    const [topic] = await client.fetchOffsets({ groupId: 'rewound', topics: ['rewound'] });
    return topic!.partitions.toSorted((one, other) => one.partition - other.partition).slice(0, 2);
  };
  for (const offset of ['7', '9']) await commit(offset);
  await commit('3', 'stream time');
  await expect(commit('4', 'x'.repeat(4097))).rejects.toMatchObject({ cause: { type: 'OFFSET_METADATA_TOO_LARGE' } });
  expect(await fetched()).toMatchObject([{ offset: '-1' }, { offset: '3', metadata: 'stream time' }]);
});

it('hands a group from Kafka clients to a member of the SDK, and back', async () => {
  const send = await topicNamed('mixed');
  await send('a');
  await send('b');
  const first = await member('mixed', 'mixed');
  await untilCursors('mixed', 2);
  const own = groupsV1.GroupMember.fromPartial({ group: 'mixed', memberId: 'm'.repeat(16), logs: ['mixed'] });
  const sync = async (report = {}) => (await native().sync({ members: [{ ...own, ...report }] })).members[0]!;
  expect((await sync()).error?.message).toContain('has Kafka clients as members');
  const reset = { group: 'mixed', logs: [], to: { $case: 'start', value: true } as const, isDryRun: false };
  await expect(native().resetGroup(reset)).rejects.toMatchObject({ code: 'GROUP_IN_USE' });
  await first.consumer.disconnect();

  await send('c');
  await send('d');
  const logs = await vi.waitFor(async () => {
    const state = await sync();
    expect(state.logs.map(({ cursor }) => cursor)).toEqual([2n, 2n, 2n, 2n]);
    return state.logs;
  }, patience);
  const held = logs.map(({ logId, epoch }) =>
    groupsV1.HeldLog.fromPartial({ logId, epoch, cursor: 3n, isReleased: true }),
  );
  await sync({ held, isLeaving: true });

  const second = await member('mixed', 'mixed');
  await untilCursors('mixed', 4);
  expect(second.values.join('')).toBe('dddd');
});

it("serves Platformatic's consumer and admin", async () => {
  await (await topicNamed('events'))('a');
  const common = { clientId: 'test', bootstrapBrokers: cluster.kafkaBrokers, timeout: 60_000 };
  const consumer = new Consumer({ ...common, groupId: 'events', deserializers: stringDeserializers });
  const client = new Admin(common);
  const close = () => new Promise((resolve) => consumer.close(true, resolve));
  onTestFinished(async () => {
    await Promise.all([close(), client.close()]);
  });
  const stream = await consumer.consume({ topics: ['events'], mode: 'earliest', autocommit: false, maxWaitTime: 100 });
  const read: number[] = [];
  for await (const message of stream) {
    await message.commit();
    if (read.push(message.partition) === partitions.length) break;
  }
  expect(await cursorsOf('events')).toEqual([1, 1, 1, 1]);
  expect((await client.listGroups()).get('events')).toMatchObject({ protocolType: 'consumer' });
  const request = { groupId: 'events', topics: [{ name: 'events', partitionIndexes: [0, 1, 2] }] };
  const inUse = { errorCode: errorCodes.GROUP_SUBSCRIBED_TO_TOPIC };
  await expect(client.deleteConsumerGroupOffsets(request)).rejects.toMatchObject({
    errors: [{ response: { topics: [{ partitions: Array(3).fill(inUse) }] } }],
  });
  await close();
  await client.deleteConsumerGroupOffsets(request);
  expect(await cursorsOf('events')).toEqual([1]);
});

/** The handlers for a client with these permissions, such as `join billing`. */
function handlersOn(agent: Agent, grants: string[], side: 'inside' | 'outside' = 'inside') {
  const { node } = agent;
  const caller = {
    ...{ principal: { kind: 'client', subject: 'test' } as const, signal: new AbortController().signal },
    ...{ timesForwarded: 0, deadlineMs: Number.POSITIVE_INFINITY },
    mayUse: (name: string, actions: readonly string[] = []) =>
      actions.some((each) => grants.includes(`${each} ${name}`)),
  };
  const session = node.broker.session(caller);
  const topics = new Topics(session.names, {
    signal: caller.signal,
    clusterId: node.identity.clusterId,
    clock: nodeClock,
  });
  // Only this node has a listener outside.
  const withOutside = (name: string) => {
    const known = node.gossip.member(name);
    return name === node.identity.nodeId ? { ...known!, tags: { ...known!.tags, 'kafka-out': 'outside:9094' } } : known;
  };
  const brokers = new Brokers(side, { gossip: { member: withOutside, members: () => node.gossip.members() } });
  const client = { caller, topics, session, brokers, host: '127.0.0.1' };
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const components = { node, logger, clock: nodeClock, random: nodeRandom };
  const tables = [groupMemberHandlers, groupOffsetHandlers, groupAdministrationHandlers];
  const handlers = Object.assign({}, ...tables.map((tableOf) => tableOf(client, components)));
  return { ask: (name: string, request: object) => handlers[name](request, { version: 7 }) };
}

// The coordinator has no listener outside, so another node passes those requests on.
it.each(['inside', 'outside'] as const)(
  'checks the permissions for group and partitions before their existence, %s',
  async (side) => {
    await topicNamed('guarded');
    const asked = agents().find(({ node }) => node.system.isLeader === (side === 'inside'))!;
    const { ask } = handlersOn(asked, ['join guarded', 'consume guarded/0'], side);
    const partition = (partitionIndex: number) => ({ partitionIndex, committedOffset: 5, committedMetadata: null });
    const topics = ['guarded', 'absent'].map((name) => ({ name, partitions: [0, 1].map(partition) }));
    const commit = async (groupId: string) => {
      const answer = await ask('OffsetCommit', { groupId, generationIdOrMemberEpoch: -1, memberId: '', topics });
      return JSON.stringify(answer)
        .match(/(?<="errorCode":)\d+/g)!
        .map(Number);
    };
    const { TOPIC_AUTHORIZATION_FAILED: noTopic, GROUP_AUTHORIZATION_FAILED: noGroup } = errorCodes;
    expect(await commit('guarded')).toEqual([0, noTopic, noTopic, noTopic]);
    expect(await commit('other')).toEqual([noGroup, noGroup, noGroup, noGroup]);
    expect(await commit('a\nb')).toContain(errorCodes.INVALID_GROUP_ID);
    expect(await ask('ListGroups', { statesFilter: ['empty'], typesFilter: [] })).toMatchObject({
      groups: [{ groupId: 'guarded' }],
    });
    for (const name of ['JoinGroup', 'SyncGroup', 'Heartbeat', 'LeaveGroup', 'OffsetDelete']) {
      expect(await ask(name, { groupId: 'other' })).toMatchObject({ errorCode: noGroup });
    }
    expect(await ask('DescribeGroups', { groups: ['other'] })).toMatchObject({ groups: [{ errorCode: noGroup }] });
    expect(await ask('DeleteGroups', { groupsNames: ['guarded'] })).toMatchObject({
      results: [{ errorCode: noGroup }],
    });
    const all = { groups: [{ groupId: 'guarded', topics: null }] };
    expect((await ask('OffsetFetch', all)).groups[0].topics).toMatchObject([{ partitions: [{ committedOffset: 5 }] }]);
    expect((await handlersOn(asked, ['join guarded'], side).ask('OffsetFetch', all)).groups[0].topics).toEqual([]);
  },
);

it('sends a client to the coordinator if that has a listener for it', async () => {
  const other = agents().find(({ node }) => !node.system.isLeader)!;
  const { ask } = handlersOn(other, ['join billing']);
  const [found] = (await ask('FindCoordinator', { coordinatorKeys: ['billing'] })).coordinators;
  expect(`${found.host}:${found.port}`).toBe(agents().find(({ node }) => node.system.isLeader)!.kafkaAddress);
  expect(await ask('ListGroups', { statesFilter: [], typesFilter: [] })).toEqual({ groups: [] });
  expect(await ask('Heartbeat', { groupId: 'billing' })).toMatchObject({ errorCode: errorCodes.NOT_COORDINATOR });
});

it('continues at its commits when the coordinator stops', async () => {
  const send = await topicNamed('handed');
  await send('a');
  const seen = await member('handed', 'handed');
  await untilCursors('handed', 1);
  await cluster.stopNode(agents().find(({ node }) => node.system.isLeader)!.node.identity.nodeId);
  await send('b');
  await untilCursors('handed', 2);
  // kafkajs may get records again whose commit has failed.
  expect(seen.values.join('')).toMatch(/^aaaab{4,}$/);
});
