import type { CallContext } from '@commitlog/api';
import type { CatalogEntry } from '@commitlog/catalog';
import { encodeBatch } from '@commitlog/record';
import { expect, it, vi } from 'vitest';
import { createTestCluster } from '../../src/index.js';

const patience = { timeout: 120_000, interval: 50 };

it('/readyz is 503 until a restarted node has caught up, and while it has no quorum', async () => {
  await using cluster = await createTestCluster({ nodes: 3, settings: { 'raft.election-timeout': '400 ms' } });
  const readiness = async (): Promise<string> => {
    const answer = await fetch(`http://${cluster.agents.get('n3')!.adminAddress}/readyz`);
    return `${answer.status} ${(await answer.text()).trim()}`;
  };
  const isReady = () => vi.waitFor(async () => expect(await readiness()).toBe('200 ok'), patience);
  await isReady();

  for (const node of ['n1', 'n2', 'n3']) await cluster.stopNode(node);
  await cluster.startNode('n3');
  expect(await readiness()).toBe('503 catching up');
  await cluster.startNode('n1');
  await isReady();

  // An election is no reason to leave the load balancer.
  await cluster.stopNode('n1');
  await vi.waitFor(() => expect(cluster.agents.get('n3')!.node.log.member.leader).toBeNull(), patience);
  expect(await readiness()).toBe('200 ok');
  await expect.poll(readiness).toBe('503 cut off from a majority of the voters');
  await cluster.startNode('n2');
  await isReady();
});

it('/readyz is 503 on a node that was removed, until it is added again', async () => {
  await using cluster = await createTestCluster({ nodes: 3 });
  const { adminService, identity } = (await cluster.leader()).node;
  const nodeId = identity.nodeId === 'n3' ? 'n2' : 'n3';
  const readiness = async (): Promise<string> => {
    const answer = await fetch(`http://${cluster.agents.get(nodeId)!.adminAddress}/readyz`);
    return `${answer.status} ${(await answer.text()).trim()}`;
  };
  const context = { signal: new AbortController().signal } as CallContext;
  await expect.poll(readiness).toBe('200 ok');

  await adminService.removeMember({ nodeId }, context);
  await expect.poll(readiness).toBe('503 removed from the cluster');

  await adminService.addMember({ nodeId }, context);
  await expect.poll(readiness).toBe('200 ok');
});

it('a restarted node is ready once it has the records of all its logs', async () => {
  await using cluster = await createTestCluster({ nodes: 3 });
  const { logs } = cluster.agents.get('n1')!.node;
  const entries = await vi.waitFor(async () => {
    const created = await Promise.all(Array.from({ length: 20 }, (_, at) => logs.catalog.create(`shop/${at}`, {})));
    return await Promise.all(created.map(({ id }) => logs.catalog.activate(id)));
  }, patience);
  const append = async ({ log }: CatalogEntry): Promise<void> => {
    const replicas = await Promise.all(
      [...cluster.agents.values()].map(({ node }) => node.logs.replicas.replicaOf(log)),
    );
    const leader = replicas.find((replica) => replica?.member.isLeader);
    expect(leader).toBeDefined();
    await leader!.append(encodeBatch([{ value: Buffer.from('tea') }]));
  };
  const appendToAll = () => Promise.all(entries.map((entry) => vi.waitFor(() => append(entry), patience)));
  await appendToAll();
  await cluster.stopNode('n3');
  await appendToAll();

  await cluster.startNode('n3');
  const { adminAddress, node } = cluster.agents.get('n3')!;
  await vi.waitFor(async () => expect((await fetch(`http://${adminAddress}/readyz`)).status).toBe(200), patience);
  const ends = entries.map(({ log }) => node.logs.replicas.openReplicaOf(log)?.endOffset);
  expect(ends).toEqual(entries.map(() => 2));
});
