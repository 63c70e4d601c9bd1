import { ApiChannel, ChannelCredentials, groupsV1, logsV1, logV1, type ServiceDefinition } from '@commitlog/api';
import { TestMember, type TestServer } from '@commitlog/groups/test/member.js';
import { encodeBatch } from '@commitlog/record';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Agent } from '../../src/agent.js';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';

const patience = { timeout: 120_000, interval: 50 };
const logs = ['orders/0', 'orders/1', 'orders/2', 'orders/3'];

describe('consumer groups on three agents', () => {
  let cluster: TestCluster;
  const channels: ApiChannel[] = [];
  const members: TestMember[] = [];

  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 3 });
    for (const log of logs) await client(anyAgent(), logsV1.LogsDefinition).createLog({ log, retention: undefined });
  });
  afterAll(async () => {
    for (const channel of channels) channel.close();
    await cluster.stop();
  });

  function client<S extends ServiceDefinition>(agent: Agent, service: S) {
    const channel = new ApiChannel(
      { target: agent.address, deadlineMs: 60_000 },
      { credentials: ChannelCredentials.createInsecure() },
    );
    channels.push(channel);
    return channel.client(service);
  }
  const anyAgent = (): Agent => [...cluster.agents.values()].at(-1)!;
  const groups = () => client(anyAgent(), groupsV1.GroupsDefinition);
  const described = () => groups().describeGroup({ group: 'billing', after: '', limit: 0 });

  /** A member whose requests go to any agent, until one answers. */
  function join(wish: Partial<groupsV1.GroupMember> = {}): TestMember {
    const server: TestServer = {
      ask: (request) => vi.waitFor(async () => (await groups().sync({ members: [request] })).members[0]!, patience),
      pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    };
    const member = new TestMember(`m${members.length}`, server, wish);
    members.push(member);
    return member;
  }
  /** Lets members send requests until they have all logs. */
  const share = (...sharing: TestMember[]) =>
    vi.waitFor(async () => {
      for (const member of sharing) await member.sync();
      expect(sharing.flatMap((member) => member.logs).sort()).toEqual(logs);
      for (const member of sharing) expect(member.logs).toHaveLength(logs.length / sharing.length);
    }, patience);

  it('begins at the start of a log whose node still knows an earlier one with the name', async () => {
    const coordinator = [...cluster.agents.values()].find(({ node }) => node.system.isLeader)!;
    const produce = () => {
      const record = { value: Buffer.from('visit'), offset: 0n, term: 0n, type: 0 };
      return client(coordinator, logV1.LogDefinition).produce({ record, log: 'visits' });
    };
    const current = coordinator.node.logs.catalog;
    await current.create('visits', {});
    await produce();
    await client(coordinator, logsV1.LogsDefinition).trimLog({ log: 'visits', beforeOffset: 1n });
    const earlier = await current.find('visits', { isCurrent: true });
    // The coordinator asks another node only if it has no replica.
    let storing = coordinator;
    while (storing === coordinator) {
      await current.delete('visits');
      const { replicas } = await current.activate((await current.create('visits', { replicas: 1 })).id);
      storing = cluster.agents.get(replicas[0]!.node)!;
    }
    const { catalog } = storing.node.logs;
    await catalog.find('visits', { isCurrent: true });
    await produce();
    const find = catalog.find.bind(catalog);
    const stale = vi
      .spyOn(catalog, 'find')
      .mockImplementation(async (name, options) => (options?.isCurrent ? await find(name, options) : earlier));
    onTestFinished(() => stale.mockRestore());

    const wish = { group: 'visitors', logs: ['visits'] };
    const member = join(wish);
    await vi.waitFor(async () => expect((await member.sync()).logs).toHaveLength(1), patience);
    expect(member.held.get('visits')).toMatchObject({ cursor: 0 });
    await member.leave();
    const reset = await groups().resetGroup({ ...wish, to: { $case: 'timeMs', value: 0n }, isDryRun: true });
    expect(reset.logs).toMatchObject([{ newCursor: 0n }]);
  });

  it('goes on where a member has died, and where the leader of the store has stopped', async () => {
    const [dead, other] = [join(), join()];
    await share(dead, other);
    const [log] = dead.logs as [string];
    dead.process(log, 0);
    const record = { value: Buffer.from('order'), offset: 0n, term: 0n, type: 0 };
    await client(anyAgent(), logV1.LogDefinition).produce({ record, log });
    dead.process(log, 1);
    await dead.sync();
    await share(other);
    expect(other.held.get(log)).toMatchObject({ cursor: 1 });

    const leader = [...cluster.agents].find(([, agent]) => agent.node.system.isLeader)![0];
    await cluster.stopNode(leader);
    const third = join();
    await share(other, third);
    const found = [...other.held, ...third.held].find(([name]) => name === log);
    expect(found?.[1]).toMatchObject({ cursor: 1 });
    expect((await described()).logs.find((each) => each.log === log)).toMatchObject({ endOffset: 1n, lag: 0n });
    await cluster.startNode(leader);
  });

  it('writes dead letters of the owner alone, to a log that patterns do not match', async () => {
    const member = join();
    await vi.waitFor(async () => {
      await member.sync();
      expect(member.logs).toEqual(logs);
    }, patience);
    const { id, epoch } = member.held.get('orders/2')!;
    const letter = {
      group: 'billing',
      memberId: member.id,
      logId: id,
      batch: encodeBatch([{ value: Buffer.from('!') }]),
      furtherOffsets: [],
    };
    const answer = await vi.waitFor(async () => {
      // Otherwise its lease ends while the new log gets a leader.
      await member.sync();
      return await groups().appendDeadLetters({ ...letter, epoch });
    }, patience);
    expect(answer.log).toBe('orders/2.dead');
    await expect(groups().appendDeadLetters({ ...letter, epoch: epoch - 1 })).rejects.toMatchObject({
      code: 'PRODUCER_FENCED',
    });
    await member.sync();
    expect(member.logs).toEqual(logs);
  });

  it('takes a deleted log away from its member', async () => {
    const member = members.at(-1)!;
    await client(anyAgent(), logsV1.LogsDefinition).deleteLog({ log: 'orders/3' });
    await vi.waitFor(async () => {
      await member.sync();
      expect(member.logs).toEqual(logs.slice(0, 3));
    }, patience);
    expect((await described()).logs.map(({ log }) => log)).toEqual(logs.slice(0, 3));
  });
});
