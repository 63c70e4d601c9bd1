import { ApiChannel, adminV1, ChannelCredentials, logsV1, logV1, type ServiceDefinition } from '@commitlog/api';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { Agent } from '../../src/agent.js';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';

const patience = { timeout: 120_000, interval: 50 };

describe('three agents with many logs', () => {
  let cluster: TestCluster;
  const channels: ApiChannel[] = [];

  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 3, settings: { 'small-log.max-bytes': '4 KiB' } });
  });
  afterAll(async () => {
    for (const channel of channels) channel.close();
    await cluster.stop();
  });

  function client<S extends ServiceDefinition>(agent: Agent, service: S) {
    const init = { target: agent.address, deadlineMs: 60_000 };
    const channel = new ApiChannel(init, { credentials: ChannelCredentials.createInsecure() });
    channels.push(channel);
    return channel.client(service);
  }
  const logs = (agent: Agent) => client(agent, logsV1.LogsDefinition);
  const all = () => [...cluster.agents.values()];
  const produce = async (agent: Agent, log: string, value: string): Promise<bigint> => {
    const record = { value: Buffer.from(value), offset: 0n, term: 0n, type: 0 };
    return (await client(agent, logV1.LogDefinition).produce({ record, log })).offset;
  };
  const consume = async (agent: Agent, log: string, offset: bigint): Promise<string> => {
    const { record } = await client(agent, logV1.LogDefinition).consume({ offset, log });
    return Buffer.from(record!.value).toString();
  };

  it('a log that one node creates is written and read on all', async () => {
    const [first, ...others] = all();
    await logs(first!).createLog({ log: 'orders/eu', replicas: 3, retention: undefined });
    for (const [at, agent] of all().entries()) {
      expect(await produce(agent, 'orders/eu', `record ${at}`)).toBe(BigInt(at));
    }
    for (const agent of [first!, ...others]) {
      for (const at of all().keys()) expect(await consume(agent, 'orders/eu', BigInt(at))).toBe(`record ${at}`);
    }
  });

  it('a log with one replica is served by every node', async () => {
    await logs(all()[1]!).createLog({ log: 'single', replicas: 1, retention: undefined });
    for (const [at, agent] of all().entries()) expect(await produce(agent, 'single', `${at}`)).toBe(BigInt(at));
    for (const agent of all()) expect(await consume(agent, 'single', 2n)).toBe('2');
  });

  it('lists the logs on every node, and forgets a deleted one', async () => {
    await logs(all()[0]!).createLog({ log: 'short-lived', replicas: undefined, retention: undefined });
    await logs(all()[1]!).deleteLog({ log: 'short-lived' });
    for (const agent of all()) {
      const listed = await logs(agent).listLogs({ prefix: '', after: '', limit: 0, deleted: false });
      expect(listed.logs.map(({ log }) => log)).toEqual(['default', 'orders/eu', 'single']);
      await expect(consume(agent, 'short-lived', 0n)).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
    }
  });

  it('clients that never retry do not notice when a log outgrows its shared group', async () => {
    await logs(all()[0]!).createLog({ log: 'growing', replicas: 3, retention: undefined });
    const values = Array.from({ length: 90 }, (_, at) => `${at}`.padEnd(200));
    const read = all().map(async (agent) => {
      const found: string[] = [];
      for await (const { record } of client(agent, logV1.LogDefinition).consumeStream({ log: 'growing', offset: 0n })) {
        if (found.push(Buffer.from(record!.value).toString()) === values.length) break;
      }
      return found;
    });
    const writers = all().map((agent) => client(agent, logV1.LogDefinition));
    const { catalog } = all()[0]!.node.logs;
    const hasMoved = async (): Promise<boolean> => (await catalog.find('growing'))?.carrier === undefined;
    for (const [at, value] of values.entries()) {
      // The second half is appended to the log's own group.
      if (at === values.length / 2) await vi.waitUntil(hasMoved, patience);
      const record = { value: Buffer.from(value), offset: 0n, term: 0n, type: 0 };
      expect((await writers[at % 3]!.produce({ record, log: 'growing' })).offset).toBe(BigInt(at));
    }
    expect(await Promise.all(read)).toEqual([values, values, values]);
  });

  it('logs survive a restart of each node', async () => {
    for (const name of ['n1', 'n2', 'n3']) {
      await cluster.stopNode(name);
      const [agent] = all();
      await vi.waitFor(() => produce(agent!, 'orders/eu', `without ${name}`), patience);
      await cluster.startNode(name);
      await vi.waitFor(async () => {
        const { servers } = await client(cluster.agents.get(name)!, logV1.LogDefinition).getServers({
          log: 'orders/eu',
        });
        expect(servers.filter(({ isLeader }) => isLeader).length).toBe(1);
      }, patience);
    }
    const { endOffset } = await client(all()[0]!, adminV1.AdminServiceDefinition).getLogInfo({ log: 'orders/eu' });
    for (const agent of all()) {
      await vi.waitFor(async () => expect(await consume(agent, 'orders/eu', 0n)).toBe('record 0'), patience);
      await vi.waitFor(
        async () => expect(await consume(agent, 'orders/eu', endOffset - 1n)).toMatch(/^without/),
        patience,
      );
    }
  });
});
