import { ApiChannel, adminV1, ChannelCredentials } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { encodeBatch } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { afterEach, expect, it, vi } from 'vitest';
import type { Agent } from '../../src/agent.js';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';

const patience = { timeout: 120_000 };
let cluster: TestCluster | undefined;

afterEach(() => cluster?.stop());

/** The node that leads a log, and its replica. */
async function leaderOf(log: CatalogLog): Promise<{ readonly agent: Agent; readonly replica: ServedLog }> {
  return await vi.waitFor(async () => {
    for (const agent of cluster!.agents.values()) {
      const replica = await agent.node.logs.replicas.replicaOf(log);
      if (replica?.member.isLeader === true) return { agent, replica };
    }
    throw new Error('no leader yet');
  }, patience);
}

/** From now on, a log's metadata stays as it is, except for a leader: it knows its own changes. */
function missChanges(log: ServedLog): void {
  const { metadata } = log;
  const current = (): string => Reflect.get(Object.getPrototypeOf(log), 'metadata', log);
  vi.spyOn(log, 'metadata', 'get').mockImplementation(() => (log.member.isLeader ? current() : metadata));
}

it.each([
  ['although it still runs and leads them', false],
  ['also if it does not learn of its removal', true],
])('moves the logs of a removed node, %s', async (_, isUnaware) => {
  cluster = await createTestCluster({ nodes: 4 });
  const [first] = cluster.agents.values();
  const { catalog } = first!.node.logs;
  const { id } = await catalog.create('orders', { replicas: 3 });
  const { log } = await catalog.activate(id);
  const { agent: out, replica } = await leaderOf(log);
  await replica.append(encodeBatch([{ value: Buffer.from('tea') }]));

  const removed = out.node.identity.nodeId;
  if (isUnaware) missChanges(out.node.log);
  const other = [...cluster.agents.values()].find((agent) => agent !== out)!;
  const target = (await cluster.leader()).address;
  const channel = new ApiChannel({ target }, { credentials: ChannelCredentials.createInsecure() });
  const admin = channel.client(adminV1.AdminServiceDefinition);
  await admin.removeMember({ nodeId: removed }, { timeoutMs: 60_000 });
  channel.close();

  await vi.waitFor(async () => {
    const entry = await other.node.logs.catalog.find('orders', { isCurrent: true });
    expect(entry!.replicas.map(({ state }) => state)).toEqual(['wanted', 'wanted', 'wanted']);
    expect(entry!.replicas.map(({ node }) => node)).not.toContain(removed);
  }, patience);
  const { replica: next } = await leaderOf(log);
  const { value } = await next.records({ from: 'start' }).next();
  expect(`${value!.value}`).toBe('tea');
});

it('moves the logs of a drained node to the others', async () => {
  cluster = await createTestCluster({ nodes: 4 });
  const [first] = cluster.agents.values();
  const { catalog } = first!.node.logs;
  const channel = new ApiChannel({ target: first!.address }, { credentials: ChannelCredentials.createInsecure() });
  const admin = channel.client(adminV1.AdminServiceDefinition);
  const { id } = await catalog.create('orders', { replicas: 3 });
  const { log } = await catalog.activate(id);
  const { agent: drained, replica } = await leaderOf(log);
  await replica.append(encodeBatch([{ value: Buffer.from('tea') }]));
  const { nodeId } = drained.node.identity;

  await vi.waitFor(async () => {
    const progress = await admin.drainNode({ nodeId, cancel: false }, { timeoutMs: 60_000 });
    expect(progress).toEqual({ logsLeft: 0, logsStuck: 0, isDraining: true, onlyCopies: 0 });
  }, patience);

  const entry = await vi.waitFor(async () => {
    const found = await catalog.find('orders', { isCurrent: true });
    expect(found!.replicas.map(({ state }) => state)).toEqual(['wanted', 'wanted', 'wanted']);
    return found!;
  }, patience);
  expect(entry.replicas.map(({ node }) => node)).not.toContain(nodeId);
  const { replica: next } = await leaderOf(log);
  const { value } = await next.records({ from: 'start' }).next();
  expect(`${value!.value}`).toBe('tea');
  // No second node can be drained, because the log needs three.
  const other = entry.replicas[0]!.node;
  await vi.waitFor(async () => {
    expect(await admin.drainNode({ nodeId: other, cancel: false })).toEqual({
      logsLeft: 1,
      logsStuck: 1,
      onlyCopies: 0,
      isDraining: true,
    });
  }, patience);
  await expect(admin.drainNode({ nodeId: 'n9', cancel: false })).rejects.toMatchObject({ code: 'MEMBER_NOT_FOUND' });
  channel.close();
});
