import { errorCodes } from '@commitlog/kafka';
import { Brokers } from '@commitlog/kafka-broker';
import type { RaftGroup } from '@commitlog/raft';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

const patience = { timeout: 120_000, interval: 50 };
const partitions = [0, 1, 2, 3];
let cluster: TestCluster;
/** Has no listener for Kafka's clients, and coordinates the groups. */
let plain: Agent;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1, settings: { 'raft.election-timeout': '10 s' } });
  plain = cluster.agents.get('n1')!;
  for (const node of ['n2', 'n3']) await cluster.startNode(node, { 'kafka.listen': '127.0.0.1:0' });
  const isComplete = ({ node }: Agent): boolean =>
    node.system.opened?.member.status.configuration.configuration.voters.length === 3 &&
    new Brokers('inside', node).all().size === 2;
  await vi.waitUntil(() => [...cluster.agents.values()].every(isComplete), patience);
}, 240_000);
afterAll(() => cluster.stop());

async function member(groupId: string, topic: string, broker: string) {
  const settings = { groupId, heartbeatInterval: 100, maxWaitTimeInMs: 100, sessionTimeout: 60_000 };
  const consumer = await connected(kafkajs([broker]).consumer(settings));
  const seen = { consumer, values: [] as string[], partitions: [] as number[] };
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    seen.partitions = payload.memberAssignment[topic] ?? [];
  });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void seen.values.push(String(message.value)) });
  return seen;
}

it('runs and administers a group whose coordinator has no listener', async () => {
  const [groupId, topic] = ['billing', 'orders'];
  await sessionOn(plain).logs.partitioned.open(topic, { count: partitions.length });
  const producer = await connected(kafkajs(cluster.kafkaBrokers).producer());
  const admin = await connected(kafkajs(cluster.kafkaBrokers).admin());
  const offsets = async () =>
    (await admin.fetchOffsets({ groupId, topics: [topic] }))[0]!.partitions.map(({ offset }) => offset);
  const send = (value: string) =>
    producer.send({ topic, messages: partitions.map((partition) => ({ partition, value })) });
  const untilOffsets = (offset: string) =>
    vi.waitFor(async () => expect(await offsets()).toEqual(partitions.map(() => offset)), patience);

  await send('a');
  const first = await member(groupId, topic, cluster.kafkaBrokers[0]!);
  await untilOffsets('1');
  const second = await member(groupId, topic, cluster.kafkaBrokers[1]!);
  await vi.waitFor(() => expect([first.partitions.length, second.partitions.length]).toEqual([2, 2]), patience);
  await send('b');
  await untilOffsets('2');
  expect([first.values.join(''), second.values.join('')]).toEqual(['aaaabb', 'bb']);
  expect((await admin.listGroups()).groups).toEqual([{ groupId, protocolType: 'consumer' }]);
  expect((await admin.describeGroups([groupId])).groups).toMatchObject([{ state: 'Stable', members: [{}, {}] }]);

  await first.consumer.disconnect();
  await vi.waitFor(() => expect(second.partitions).toHaveLength(4), patience);
  await second.consumer.disconnect();
  await admin.resetOffsets({ groupId, topic, earliest: true });
  await admin.deleteGroups([groupId]);
  expect((await admin.listGroups()).groups).toEqual([]);
  expect(plain.node.system.isLeader).toBe(true);
});

it('counts the replica on a node without a listener, and asks its leader who is in sync', async () => {
  const admin = await connected(kafkajs(cluster.kafkaBrokers).admin());
  const counts = async () => {
    const { replicas, isr } = (await admin.fetchTopicMetadata({ topics: ['default'] })).topics[0]!.partitions[0]!;
    return [new Set(replicas).size, isr.length];
  };
  await expect.poll(counts, patience).toEqual([3, 3]);
  const leader = (await cluster.leader()).node.log.member as RaftGroup;
  const sync = leader.sync.map((each) =>
    each.member === leader.self ? each : { ...each, state: 'out-of-sync' as const },
  );
  using _ = vi.spyOn(leader, 'sync', 'get').mockReturnValue(sync);
  await expect.poll(counts, patience).toEqual([3, 1]);
});

it('serves the partitions of a node without a listener, and names no leader while it is down', async () => {
  const topic = 'single';
  const session = sessionOn(plain);
  await session.logs.partitioned.open(topic, { count: 12, settings: { replicas: 1 } });
  const names = Array.from({ length: 12 }, (_, at) => `${topic}/${at}`);
  const isOnPlain = await vi.waitFor(async () => {
    const locations = await session.locate(names, { isForAppend: true });
    return locations.map((location) => (location as { nodes: readonly string[] }).nodes.includes('n1'));
  }, patience);
  expect(new Set(isOnPlain)).toEqual(new Set([true, false]));
  const wire = await wireTo(cluster.kafkaBrokers[0]!);
  const described = async () => (await wire.metadata([topic])).topics[0]!.partitions;
  const served = { errorCode: 0, leaderId: expect.toSatisfy((id: number) => id > 0) };
  expect(await described()).toMatchObject(names.map(() => served));
  const at = isOnPlain.indexOf(true);
  expect(await wire.produce(topic, at, ['kept'])).toMatchObject({ errorCode: 0, offset: 0 });
  const read = async () =>
    (
      await wire.fetch(
        topic,
        names.map(() => 0),
      )
    )[at];
  await vi.waitFor(async () => expect(await read()).toMatchObject({ errorCode: 0, values: ['kept'] }), patience);

  await cluster.stopNode('n1');
  const offline = { errorCode: errorCodes.LEADER_NOT_AVAILABLE, leaderId: -1 };
  await vi.waitFor(
    async () => expect(await described()).toMatchObject(isOnPlain.map((is) => (is ? offline : served))),
    patience,
  );
  await cluster.startNode('n1');
  await vi.waitFor(async () => expect(await described()).toMatchObject(names.map(() => served)), patience);
});
