import { freePorts } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { createTestCluster } from '../../src/index.js';

it('still knows the other nodes while a node stops, because its connections ask for them', async () => {
  const cluster = await createTestCluster({ nodes: 2 });
  const [agent] = cluster.agents.values();
  const { gossip } = agent!.node;
  await expect.poll(() => gossip.member('n2')).toBeDefined();
  await cluster.stop();
  expect(gossip.member('n2')).toMatchObject({ name: 'n2' });
  expect(gossip.members()).toHaveLength(2);
});

it('exchanges state with a node that has the IP address of a departed one', async () => {
  const cluster = await createTestCluster({ nodes: 1, settings: { 'target-voters': 1 } });
  onTestFinished(() => cluster.stop());
  const { gossip } = cluster.agents.get('n1')!.node;
  const [port, unused] = await freePorts(2);
  const listen = `127.0.0.1:${port}`;
  // As in Kubernetes, the name of n2 does not lead to the next owner of its IP address.
  const n2 = await cluster.startNode('n2', { listen });
  const membership = n2.node.gossip.membership!;
  membership.setTags({ ...membership.self.tags, rpc: `localhost:${unused}` });
  await expect.poll(() => gossip.member('n2')?.tags.rpc, { timeout: 10_000 }).toBe(`localhost:${unused}`);
  await n2.node.gossip.leave();
  await cluster.stopNode('n2');
  await cluster.startNode('n3', { listen });
  const statuses = () => ['n2', 'n3'].map((node) => gossip.member(node)?.status);
  await expect.poll(statuses, { timeout: 10_000 }).toEqual(['left', 'alive']);

  expect(await gossip.membership!.join([gossip.member('n3')!.address])).toBe(1);
});
