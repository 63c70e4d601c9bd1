import { errorCodes } from '@commitlog/kafka';
import { Brokers, monitoringHandlers, Topics } from '@commitlog/kafka-broker';
import { nodeClock } from '@commitlog/runtime/node';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';
import { wireTo } from './wire.js';

const producerId = 2 ** 51 + 7;
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1, kafka: true, settings: { 'kafka.partitions': 2 } });
});
afterAll(() => cluster.stop());

/** The handlers for a client with a policy. Partition 0 of `orders` has three records. */
async function handlersFor(mayUse: (log: string) => boolean = () => true) {
  const wire = await wireTo(cluster.kafkaBrokers[0]!);
  await wire.metadata(['orders'], true);
  await wire.produce('orders', 0, ['a', 'b', 'c'], { id: producerId, sequence: 0 });
  const { node } = cluster.agents.get('n1')!;
  const [principal, { signal }] = [{ kind: 'client', subject: 'shop' } as const, new AbortController()];
  const caller = { principal, mayUse, signal, timesForwarded: 0, deadlineMs: Number.POSITIVE_INFINITY };
  const session = node.broker.session(caller);
  const topics = new Topics(session.names, { signal, clusterId: node.identity.clusterId, clock: nodeClock });
  const client = { caller, topics, session, host: '', brokers: new Brokers('inside', node) };
  const handlers = monitoringHandlers(client, {
    self: 'n1',
    dataDir: '/data',
    disk: node.disk.forecast,
    node,
    clock: nodeClock,
  });
  const ask = async (api: keyof typeof handlers, request: object = { topics: null }) =>
    await handlers[api]!(request as never, {} as never);
  return { ask, node, session, client };
}

const onlyFirst = (log: string) => log === 'orders/0';

it('tells the sizes of the wanted replicas, and of the disk', async () => {
  const { ask, session } = await handlersFor();
  const { bytes } = await session.logs.info({ log: 'orders/0' });
  expect(bytes).toBeGreaterThan(0);
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, partitionSize: bytes }] }];
  const wanted = ['orders', 'orders', 'missing'].map((topic) => ({ topic, partitions: [0, 0, 9] }));
  expect(await ask('DescribeLogDirs', { topics: wanted })).toEqual({
    results: [{ logDir: '/data', topics, totalBytes: expect.any(Number), usableBytes: expect.any(Number) }],
  });
  expect(await (await handlersFor(onlyFirst)).ask('DescribeLogDirs')).toEqual({
    results: [{ logDir: 'data-dir', topics }],
  });
});

it('lists the producers of the partitions that the client may read', async () => {
  const { ask } = await handlersFor(onlyFirst);
  const partitions = [
    { partitionIndex: 0, activeProducers: [{ producerId, producerEpoch: 0, lastSequence: 2 }] },
    { partitionIndex: 1, errorCode: errorCodes.TOPIC_AUTHORIZATION_FAILED },
    { partitionIndex: 2, errorCode: errorCodes.UNKNOWN_TOPIC_OR_PARTITION },
  ];
  const topics = [{ name: 'orders', partitionIndexes: [0, 1, 2, 0] }];
  expect(await ask('DescribeProducers', { topics })).toMatchObject({ topics: [{ partitions }] });
});

it('describes the quorum to every client', async () => {
  const quorum = { leaderId: 1, currentVoters: [{ replicaId: 1 }], observers: [] };
  const { ask } = await handlersFor(onlyFirst);
  expect(await ask('DescribeQuorum')).toMatchObject({ topics: [{ partitions: [quorum] }] });
});

it('lists the replicas that join and leave', async () => {
  const { ask, node, client } = await handlersFor(onlyFirst);
  expect(await ask('ListPartitionReassignments')).toEqual({ topics: [] });
  const { log, replicas } = (await node.logs.catalog.find('orders/0'))!;
  const [own] = replicas;
  const moving = [
    { ...own!, state: 'leaving' },
    { ...own!, node: 'n2', isJoining: true },
    { ...own!, node: 'n3', state: 'left' },
  ] as const;
  const { names } = client.session;
  vi.spyOn(names, 'entryOf').mockImplementation(async (name) =>
    onlyFirst(name) ? { log, replicas: moving } : undefined,
  );
  vi.spyOn(client.session, 'names', 'get').mockReturnValue(names);
  vi.spyOn(client.brokers, 'idOf').mockImplementation((name) => Number(name.slice(1)));
  const partitions = [{ partitionIndex: 0, replicas: [1, 2], addingReplicas: [2], removingReplicas: [1] }];
  expect(await ask('ListPartitionReassignments')).toEqual({ topics: [{ name: 'orders', partitions }] });
});
