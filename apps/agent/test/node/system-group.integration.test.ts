import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiChannel, adminV1, ChannelCredentials } from '@commitlog/api';
import { nodeOf } from '@commitlog/raft';
import { afterEach, expect, it, vi } from 'vitest';
import type { Agent } from '../../src/agent.js';
import { createAgent } from '../../src/node/create-agent.js';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';

const patience = { timeout: 120_000 };
let cluster: TestCluster | undefined;

afterEach(() => cluster?.stop());

function put({ node }: Agent, key: string, value: string): Promise<unknown> {
  return node.system.store.transact({ do: [{ kind: 'put', key, value: Buffer.from(value) }] });
}

async function read({ node }: Agent, key: string): Promise<string> {
  return `${Buffer.from((await node.system.store.get(key))?.value ?? [])}`;
}

it('every node writes, and reads what the others have written', async () => {
  cluster = await createTestCluster();
  const agents = [...cluster.agents.values()];
  await Promise.all(agents.map((agent, at) => put(agent, `key ${at}`, `value ${at}`)));
  for (const agent of agents) {
    for (const at of agents.keys()) expect(await read(agent, `key ${at}`)).toBe(`value ${at}`);
  }
});

it('writes take effect once while nodes stop and return', async () => {
  cluster = await createTestCluster();
  for (const stopped of ['n1', 'n2', 'n3']) {
    const [writer, other] = [...cluster.agents].filter(([name]) => name !== stopped).map(([, agent]) => agent);
    const stopping = cluster.stopNode(stopped);
    for (let number = 0; number < 20; number += 1) {
      const { revision } = await writer!.node.system.store.transact({
        do: [{ kind: 'put', key: stopped, value: Buffer.from(`${number}`) }],
      });
      expect(revision).toBeGreaterThan(number);
    }
    await stopping;
    expect(await read(other!, stopped)).toBe('19');
    await cluster.startNode(stopped);
    expect(await read(cluster.agents.get(stopped)!, stopped)).toBe('19');
  }
  // One revision for each write.
  const { revision } = await [...cluster.agents.values()][0]!.node.system.store.range();
  expect(revision).toBe(60);
});

it('a removed node that leads the store leaves it', async () => {
  cluster = await createTestCluster();
  const leader = await cluster.leader();
  const others = [...cluster.agents.values()].filter((agent) => agent !== leader);
  const out = others[0]!.node;
  await vi.waitFor(async () => {
    const leading = [...cluster!.agents.values()].find(({ node }) => node.system.isLeader)!;
    if (leading.node !== out) await leading.node.system.opened!.member.transfer(out.log.member.self);
    expect(out.system.isLeader).toBe(true);
  }, patience);
  const channel = new ApiChannel({ target: leader.address }, { credentials: ChannelCredentials.createInsecure() });
  const admin = channel.client(adminV1.AdminServiceDefinition);
  await admin.removeMember({ nodeId: out.identity.nodeId }, { timeoutMs: 60_000 });
  channel.close();
  await vi.waitFor(() => {
    const { voters, learners } = leader.node.system.opened!.member.status.configuration.configuration;
    expect([...voters, ...learners].map(nodeOf)).not.toContain(out.identity.nodeId);
  }, patience);
  await put(leader, 'key', 'value');
  expect(await read(others[1]!, 'key')).toBe('value');
});

it('a node refuses to start if its store is missing, because it has lost its promises', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-lost-store-'));
  const places = { 'data-dir': dir, listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0' };
  const settings = { ...places, 'node-id': 'n1', insecure: true };
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const first = createAgent({ ...settings, bootstrap: true }, { logger });
  await first.start();
  await vi.waitFor(() => expect(first.node.system.isLeader).toBe(true), patience);
  await first.stop();
  await rm(join(dir, 'system'), { recursive: true });
  await expect(createAgent(settings, { logger }).start()).rejects.toThrow(/system/);
  await rm(dir, { recursive: true });
});
