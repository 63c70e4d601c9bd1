import { nodeOf } from '@commitlog/raft';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster } from '../../src/index.js';

it('a leaving node leaves also if it becomes the leader meanwhile', async () => {
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const nodes = [...cluster.agents.values()].map(({ node }) => node);
  const first = (await cluster.leader()).node;
  const leaving = nodes.find((node) => node !== first)!;
  // The leader stops at the same time, and chooses the leaving node as its successor.
  const handOver = leaving.logs.handOver.bind(leaving.logs);
  vi.spyOn(leaving.logs, 'handOver').mockImplementationOnce(async () => {
    await handOver();
    const { member } = leaving.log;
    while (!member.isLeader) await (await cluster.leader()).node.log.member.transfer(member.self);
  });

  await leaving.leave();

  const members = () => first.log.member.status.configuration.configuration.voters.map(nodeOf);
  await expect.poll(members).not.toContain(leaving.identity.nodeId);
});
