import { ApiError } from '@commitlog/api';
import { errorCodes } from '@commitlog/kafka';
import { Brokers } from '@commitlog/kafka-broker';
import { describeClusterV1 } from '@platformatic/kafka/apis';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/index.js';
import { wireTo } from './wire.js';

const patience = { timeout: 60_000, interval: 50 };
const nodes = ['n1', 'n2', 'n3'];
let cluster: TestCluster;

const nodeOf = (name: string) => cluster.agents.get(name)!.node;
const brokerOf = (name: string) => new Brokers('inside', nodeOf(name)).of(name)!;
const wireOf = (name: string) => wireTo(`127.0.0.1:${brokerOf(name).port}`);

beforeAll(async () => {
  const settings = { 'raft.election-timeout': '10 s' };
  cluster = await createTestCluster({ nodes: 1, kafka: true, settings });
  for (const node of ['n2', 'n3']) await cluster.startNode(node, { zone: `zone-${node}` });
  const isInformed = (name: string) =>
    nodeOf(name).zones.size === 2 && new Brokers('inside', nodeOf(name)).all().size === 3;
  await vi.waitUntil(() => nodes.every(isInformed), patience);
}, 120_000);
afterAll(() => cluster.stop());

it('reports zones as racks', async () => {
  const wire = await wireOf('n2');
  const racks = [null, 'zone-n2', 'zone-n3'];
  expect((await wire.metadata([])).brokers.map(({ rack }) => rack)).toEqual(racks);
  const { brokers } = await describeClusterV1.api.async(wire.connection, false, 1);
  expect(brokers.map(({ rack }) => rack)).toEqual(racks);
});

it('sends a consumer to the follower in its zone, which serves it', async () => {
  await (await wireOf('n1')).produce('default', 0, ['one', 'two']);
  const fetchFrom = async (name: string, offset = 0) =>
    (await (await wireOf(name)).fetch('default', [offset], { rack: 'zone-n2' }))[0];
  const redirect = { errorCode: 0, values: [], preferredReadReplica: brokerOf('n2').nodeId };
  await expect.poll(() => fetchFrom('n1'), patience).toMatchObject(redirect);
  await expect
    .poll(() => fetchFrom('n2'), patience)
    .toEqual({ errorCode: 0, end: 2, stable: 2, values: ['one', 'two'] });
  expect(await fetchFrom('n2', 3)).toMatchObject({ errorCode: errorCodes.OFFSET_OUT_OF_RANGE });
});

it('sends a consumer back if the follower cannot read', async () => {
  const stalled = new ApiError('UNAVAILABLE', 'it has no leader', { metadata: { replica: 'stalled' } });
  const { broker } = nodeOf('n2');
  const session = broker.session.bind(broker);
  const read = () => {
    throw stalled;
  };
  using _ = vi.spyOn(broker, 'session').mockImplementation((caller) => Object.assign(session(caller), { read }));
  const wire = await wireOf('n2');
  const [redirected] = await wire.fetch('default', [0], { rack: 'zone-n2' });
  expect(redirected).toMatchObject({ errorCode: 0, preferredReadReplica: brokerOf('n1').nodeId });
  expect(await wire.fetch('default', [0])).toMatchObject([{ errorCode: errorCodes.NOT_LEADER_OR_FOLLOWER }]);
});

it('sends a waiting consumer away before its follower stops, and not back again', async () => {
  const [follower, leader] = [await wireOf('n2'), await wireOf('n1')];
  const options = { rack: 'zone-n2' };
  expect(await follower.fetch('default', [0], options)).toMatchObject([{ values: ['one', 'two'] }]);
  const stopped = cluster.stopNode('n2');
  const nextReplica = async () => (await follower.fetch('default', [2], options))[0]!.preferredReadReplica;
  // The first Fetch may already be waiting. Then it ends without records.
  expect((await nextReplica()) ?? (await nextReplica())).toBe(brokerOf('n1').nodeId);
  await vi.waitUntil(() => new Brokers('inside', nodeOf('n1')).idOf('n2') === 0, patience);
  expect(await leader.fetch('default', [0], options)).toMatchObject([{ values: ['one', 'two'] }]);
  await stopped;
});
