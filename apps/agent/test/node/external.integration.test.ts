import { ApiChannel, adminV1, ChannelCredentials, logV1, type ServiceDefinition } from '@commitlog/api';
import { membershipV1 } from '@commitlog/api/peer';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';

const patience = { timeout: 120_000, interval: 50 };
const nodes = ['n1', 'n2', 'n3'];
let cluster: TestCluster;
const channels: ApiChannel[] = [];

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3, settings: { 'external.listen': '127.0.0.1:0' } });
});
afterAll(async () => {
  for (const channel of channels) channel.close();
  await cluster.stop();
});

/** A client outside the nodes' network. */
function outside<S extends ServiceDefinition>(agent: Agent, service: S) {
  const init = { target: agent.externalAddress! };
  const channel = new ApiChannel(init, { credentials: ChannelCredentials.createInsecure() });
  channels.push(channel);
  return channel.client(service);
}
const produce = (agent: Agent) => {
  const record = { value: Buffer.from('tea'), offset: 0n, term: 0n, type: 0 };
  return outside(agent, logV1.LogDefinition).produce({ record, log: '' });
};

it('names only outside addresses: of servers, of members, and of the leader', async () => {
  const external = nodes.map((node) => cluster.agents.get(node)!.externalAddress!);
  for (const agent of cluster.agents.values()) {
    await vi.waitFor(async () => {
      const { servers } = await outside(agent, logV1.LogDefinition).getServers({});
      expect(servers.map(({ rpcAddr }) => rpcAddr).sort()).toEqual([...external].sort());
      const { members } = await outside(agent, adminV1.AdminServiceDefinition).listMembers({});
      expect(members.map(({ address }) => address)).toEqual(external);
      const leader = await cluster.leader();
      const status = await outside(agent, adminV1.AdminServiceDefinition).getClusterStatus({});
      expect(status.leaderAddress).toBe(leader.externalAddress);
      const relayed = await outside(agent, adminV1.AdminServiceDefinition).getClusterStatus({ nodeId: 'n2' });
      expect(relayed).toMatchObject({ nodeId: 'n2', leaderAddress: leader.externalAddress });
      if (agent === leader) return;
      await produce(agent);
      const refusal = await outside(agent, logV1.LogDefinition)
        .openProducer({ log: '', name: '' })
        .catch((error: unknown) => error);
      expect(refusal).toMatchObject({ code: 'NOT_LEADER', leader: { address: leader.externalAddress } });
    }, patience);
  }
});

it('has no services for nodes', async () => {
  const [agent] = cluster.agents.values();
  const identified = outside(agent!, membershipV1.MembershipServiceDefinition).identify({ handshake: undefined });
  await expect(identified).rejects.toMatchObject({ code: 'UNIMPLEMENTED' });
});

it('a leader without an outside address is not named, but gets what is passed on', async () => {
  await cluster.stopNode('n3');
  // As after an upgrade of the other two nodes.
  const n3 = await cluster.startNode('n3', { 'external.listen': undefined as unknown as string });
  const n1 = cluster.agents.get('n1')!;
  await vi.waitFor(async () => {
    const leader = await cluster.leader();
    if (leader !== n3) {
      await outside(leader, adminV1.AdminServiceDefinition).transferLeadership({ toNodeId: 'n3' });
    }
    expect(await cluster.leader()).toBe(n3);
    const opened = outside(n1, logV1.LogDefinition).openProducer({ log: '', name: '' });
    await expect(opened).rejects.toMatchObject({ code: 'NO_LEADER' });
    await produce(n1);
    const { servers } = await outside(n1, logV1.LogDefinition).getServers({});
    expect(servers.map(({ id }) => id).sort()).toEqual(['n1', 'n2']);
  }, patience);
});
