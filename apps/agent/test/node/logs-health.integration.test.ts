import { expect, it, vi } from 'vitest';
import { createTestCluster } from '../../src/node/test-cluster.js';

it('does not count the nodes that store "default" and do not vote', async () => {
  await using cluster = await createTestCluster({ nodes: 2 });
  const { node } = await cluster.leader();
  const [learner] = [...cluster.agents.keys()].filter((id) => id !== node.identity.nodeId);
  await cluster.stopNode(learner!);
  await vi.waitFor(() => expect(node.gossip.member(learner!)?.status).not.toBe('alive'), { timeout: 60_000 });
  expect(node.logs.riskOf((await node.logs.catalog.find('default'))!)).toBe(undefined);
});
