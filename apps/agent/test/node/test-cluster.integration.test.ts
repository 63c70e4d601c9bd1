import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import {
  ApiChannel,
  type ApiError,
  adminV1,
  ChannelCredentials,
  fromStatus,
  logsV1,
  logV1,
  type ServiceDefinition,
} from '@commitlog/api';
import { lingerMs } from '@commitlog/cluster/test/internals.js';
import { nodeOf } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import { nodeClock } from '@commitlog/runtime/node';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type Agent, createAgent, createTestCluster, type TestCluster } from '../../src/index.js';

const patience = { timeout: 120_000, interval: 50 };
const { Role, Health } = adminV1;
const silent = { debug() {}, info() {}, warn() {}, error() {} };

describe('three agents in one process', () => {
  let cluster: TestCluster;
  const channels: ApiChannel[] = [];

  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 3 });
  });
  afterAll(async () => {
    for (const channel of channels) channel.close();
    await cluster.stop();
  });

  function client<S extends ServiceDefinition>(agent: Agent, service: S) {
    const channel = new ApiChannel({ target: agent.address }, { credentials: ChannelCredentials.createInsecure() });
    channels.push(channel);
    return channel.client(service);
  }
  const admin = (agent: Agent) => client(agent, adminV1.AdminServiceDefinition);
  const produce = async (agent: Agent, value: string): Promise<bigint> => {
    const record = { value: Buffer.from(value), offset: 0n, term: 0n, type: 0 };
    return (await client(agent, logV1.LogDefinition).produce({ record, log: '' })).offset;
  };
  const consume = async (agent: Agent, offset: bigint): Promise<string> => {
    const { record } = await client(agent, logV1.LogDefinition).consume({ offset, log: '' });
    return Buffer.from(record!.value).toString();
  };
  const follower = async (): Promise<Agent> => {
    const leader = await cluster.leader();
    return [...cluster.agents.values()].find((agent) => agent !== leader)!;
  };

  it('all vote for the catalog from the start, so that any one of them may stop', () => {
    for (const { node } of cluster.agents.values()) {
      const configuration = node.system.opened?.member.status.configuration.configuration;
      expect(configuration).toMatchObject({ voters: { length: 3 }, outgoing: [] });
    }
  });

  it('all vote, and each lists the three servers', async () => {
    for (const agent of cluster.agents.values()) {
      // On a busy machine the leader may change in between.
      await vi.waitFor(async () => {
        const leader = await cluster.leader();
        const { servers } = await client(agent, logV1.LogDefinition).getServers({});
        expect(servers.map(({ rpcAddr }) => rpcAddr).sort()).toEqual([...cluster.addresses].sort());
        expect(servers.filter(({ isLeader }) => isLeader).map(({ rpcAddr }) => rpcAddr)).toEqual([leader.address]);
      }, patience);
      const { members } = await admin(agent).listMembers({});
      expect(members.map(({ nodeId, role, health }) => [nodeId, role, health])).toEqual(
        ['n1', 'n2', 'n3'].map((node) => [node, Role.VOTER, Health.ALIVE]),
      );
    }
  });

  it('a record can be read on every node', async () => {
    const offset = await produce(await cluster.leader(), 'tea');
    for (const agent of cluster.agents.values()) expect(await consume(agent, offset)).toBe('tea');
  });

  it('serves health, metrics and build information over plain HTTP', async () => {
    const leader = await cluster.leader();
    await produce(leader, 'counted');
    const get = (path: string) => fetch(`http://${leader.adminAddress}${path}`);
    for (const path of ['/livez', '/readyz']) expect((await get(path)).status).toBe(200);
    expect(await (await get('/buildz')).json()).toMatchObject({ name: 'commitlog-agent' });
    const metrics = await (await get('/metrics')).text();
    expect(metrics).toMatch(/^commitlog_raft_is_leader 1$/m);
    expect(metrics).toMatch(/^commitlog_raft_voters 3$/m);
    expect(metrics).toMatch(/^commitlog_gossip_members\{status="alive"\} 3$/m);
    expect(metrics).toMatch(/^commitlog_rpc_calls_total\{method="\/log\.v1\.Log\/Produce",code="OK"\} \d+$/m);
    expect(metrics).toMatch(/^commitlog_scrub_damaged_batches_total 0$/m);
    expect((await get('/nothing')).status).toBe(404);
  });

  it('a follower names the leader if only the leader can do something', async () => {
    const leader = await cluster.leader();
    await expect(admin(await follower()).removeMember({ nodeId: 'n1' })).rejects.toMatchObject({
      code: 'NOT_LEADER',
      leader: { address: leader.address },
    });
  });

  it('transfers leadership without losing a record', async () => {
    const before = await cluster.leader();
    const offset = await produce(before, 'before');
    const { leaderId } = await admin(before).transferLeadership({ toNodeId: '' });
    const after = await cluster.leader();
    expect(after.node.identity.nodeId).toBe(leaderId);
    expect(after).not.toBe(before);
    expect(await consume(after, offset)).toBe('before');
  });

  /** Stops a node, which lingers until `check` has ended, and starts it again. */
  async function whileStopping({ node }: Agent, check: () => Promise<void>): Promise<void> {
    const { nodeId } = node.identity;
    // On a busy machine, the check takes longer than the node waits.
    const after = nodeClock.after.bind(nodeClock);
    const held: (() => void)[] = [];
    let isHolding = true;
    const spy = vi.spyOn(nodeClock, 'after').mockImplementation((ms, callback) => {
      return after(ms, () => (isHolding && ms === lingerMs ? held.push(callback) : callback()));
    });
    const stopped = cluster.stopNode(nodeId);
    try {
      // A node that does not linger has time to close meanwhile.
      await vi.waitFor(() => expect(held).not.toEqual([]), patience);
      await check();
    } finally {
      spy.mockRestore();
      isHolding = false;
      for (const callback of held) callback();
      await stopped;
      await cluster.startNode(nodeId);
    }
  }

  /** Waits until a server names a leader of this term or a later one. Returns its address. */
  function leaderNamedBy(agent: Agent, request: { log?: string; minLeaderTerm: bigint }): Promise<string> {
    const log = client(agent, logV1.LogDefinition);
    return vi.waitFor(async () => {
      const { servers, term } = await log.getServers(request);
      expect(term).toBeGreaterThanOrEqual(request.minLeaderTerm);
      return servers.find(({ isLeader }) => isLeader)!.rpcAddr;
    }, patience);
  }

  it('a leader that stops tells clients where to go before it closes', async () => {
    const before = await cluster.leader();
    const log = client(before, logV1.LogDefinition);
    const minLeaderTerm = (await log.getServers({})).term + 1n;
    await whileStopping(before, async () => {
      const address = await leaderNamedBy(before, { minLeaderTerm });
      const record = logV1.Record.fromPartial({ value: Buffer.from('late') });
      await expect(log.produce({ record, log: '' })).rejects.toMatchObject({ code: 'NOT_LEADER', leader: { address } });
    });
  });

  it("a producer's batch during the transfer waits for the new leader, and gets its address", async () => {
    const before = await cluster.leader();
    const { member } = before.node.log;
    const transfer = member.transfer.bind(member);
    const { signal } = new AbortController();
    const context = { principal: { kind: 'client', subject: 'me' }, mayUse: () => true, signal } as never;
    const append = (batch: Buffer): Promise<logV1.AppendResponse> =>
      new Promise((resolve, reject) => {
        const responses = { write: async (response: logV1.AppendResponse) => resolve(response) };
        before.node.logService.append(Readable.from([{ log: '', batch }]), context, responses as never).catch(reject);
      });
    const refuse = async (): Promise<ApiError> => {
      const beganMs = nodeClock.monotonicMs();
      const batch = encodeBatch([{ value: Buffer.from('late') }], { producerId: 1, producerEpoch: 1, baseSequence: 0 });
      const { result } = await append(batch);
      const error = fromStatus(result!.value as never);
      // On a busy machine, the transfer may take longer than a batch waits, or fail at first.
      const isSlow = nodeClock.monotonicMs() - beganMs >= 1000 || error.code === 'UNKNOWN_PRODUCER';
      return isSlow ? await setImmediate().then(refuse) : error;
    };
    let refusal: Promise<unknown> | undefined;
    vi.spyOn(member, 'transfer').mockImplementation((to) => {
      const isDone = transfer(to);
      refusal ??= refuse();
      return isDone;
    });
    await whileStopping(before, async () => {
      const others = cluster.addresses.filter((address) => address !== before.address);
      expect(await refusal).toMatchObject({ code: 'NOT_LEADER', leader: { address: expect.toBeOneOf(others) } });
    });
  });

  it('a node that stops also names the new leader if it has led only another log', async () => {
    const log = 'orders';
    const any = await cluster.leader();
    await client(any, logsV1.LogsDefinition).createLog({ log, replicas: 3, retention: undefined });
    const record = logV1.Record.fromPartial({ value: Buffer.from('first') });
    await vi.waitFor(() => client(any, logV1.LogDefinition).produce({ record, log }), patience);
    const address = await leaderNamedBy(any, { log, minLeaderTerm: 1n });
    const before = [...cluster.agents.values()].find((agent) => agent.address === address)!;
    if (before === (await cluster.leader())) await admin(before).transferLeadership({ toNodeId: '' });
    const minLeaderTerm = (await client(before, logV1.LogDefinition).getServers({ log })).term + 1n;
    await whileStopping(before, async () => {
      expect(await leaderNamedBy(before, { log, minLeaderTerm })).not.toBe(address);
    });
  });

  it('a trimmed log starts at the same offset on every node', async () => {
    const leader = await cluster.leader();
    const offset = await produce(leader, 'kept');
    const { startOffset } = await admin(leader).trimLog({ log: '', beforeOffset: offset });
    expect(startOffset).toBe(offset);
    const there = () => Promise.all([...cluster.agents.values()].map((agent) => admin(agent).getLogInfo({ log: '' })));
    await vi.waitFor(async () => {
      expect((await there()).map((info) => info.startOffset)).toEqual([offset, offset, offset]);
    }, patience);
    const [info] = await there();
    expect(info).toMatchObject({ log: 'default', endOffset: offset + 1n });
    expect(info!.firstAppendTimeMs).toBeGreaterThan(1_600_000_000_000n);
    // The trim's own entry is no append.
    expect(info!.lastAppendTimeMs).toBe(info!.firstAppendTimeMs);
  });

  it('a fourth node learns, and replaces a removed voter, which stays out until it is added', async () => {
    await cluster.startNode('n4');
    const roles = async () => {
      const { members } = await admin(await cluster.leader()).listMembers({});
      return Object.fromEntries(members.map(({ nodeId, role }) => [nodeId, Role[role]]));
    };
    await vi.waitFor(async () => expect(await roles()).toMatchObject({ n4: 'LEARNER' }), patience);
    // It must have the whole log before another node leaves.
    await vi.waitFor(async () => {
      const { self, members } = await cluster.leader().then(({ node }) => node.log.member.status);
      expect(members.filter(({ member, isCaughtUp }) => member !== self && isCaughtUp).length).toBe(3);
    }, patience);
    const out = (await follower()).node.identity.nodeId;
    const others = ['n1', 'n2', 'n3', 'n4'].filter((node) => node !== out);
    // It may take more than 5 s, because the node leaves the group of the catalog first.
    await admin(await cluster.leader()).removeMember({ nodeId: out }, { timeoutMs: 60_000 });
    await vi.waitFor(
      async () =>
        expect(await roles()).toEqual({
          [out]: 'REMOVED',
          ...Object.fromEntries(others.map((node) => [node, 'VOTER'])),
        }),
      patience,
    );
    // It starts again by itself, but stays removed.
    await cluster.stopNode(out);
    const returned = await cluster.startNode(out);
    expect(returned.node.identity.nodeId).toBe(out);
    await vi.waitFor(async () => {
      const { members } = await admin(await cluster.leader()).listMembers({});
      expect(members.find(({ nodeId }) => nodeId === out)).toMatchObject({ health: Health.ALIVE, role: Role.REMOVED });
    }, patience);
    await admin(await cluster.leader()).addMember({ nodeId: out });
    await vi.waitFor(async () => expect(await roles()).toMatchObject({ [out]: 'LEARNER' }), patience);
  });

  it.each([
    ['removeMember', 'ghost', 'MEMBER_NOT_FOUND'],
    ['removeMember', '', 'INVALID_REQUEST'],
    ['addMember', 'ghost', 'MEMBER_NOT_FOUND'],
    ['addMember', 'n4', 'MEMBER_EXISTS'],
  ] as const)('given %s of "%s", then it is refused as %s', async (method, nodeId, code) => {
    await expect(admin(await cluster.leader())[method]({ nodeId })).rejects.toMatchObject({ code });
  });

  it('refuses a bootstrap if a member already answers at the advertised address', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'commitlog-second-'));
    const places = { 'data-dir': directory, listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0' };
    const settings = { ...places, 'node-id': 'n9', insecure: true, bootstrap: true, advertise: cluster.addresses[0]! };
    const agent = createAgent(settings, { logger: silent });
    await expect(agent.start()).rejects.toMatchObject({ code: 'bootstrap-refused' });
    await agent.stop();
    await rm(directory, { recursive: true });
  });
});

describe('createTestCluster', () => {
  it('names the node that did not start in time, and why', async () => {
    const join = ['127.0.0.1:1'];
    const starting = createTestCluster({ nodes: 1, settings: { bootstrap: false, join }, timeoutMs: 3000 });
    const message = /^node n1 did not start within 3000 ms: cannot join a cluster yet.*127\.0\.0\.1:1: /;
    await expect(starting).rejects.toThrow(message);
  });

  it('keeps its leaders while the process gets no time for longer than an election timeout', async () => {
    await using cluster = await createTestCluster({ nodes: 3 });
    const { node } = await cluster.leader();
    const members = [node.log.member, node.system.opened!.member];
    const standing = () => members.map(({ status }) => [status.term, status.leader]);
    const before = standing();
    for (let turn = 0; turn < 2; turn += 1) {
      // This wakes the group, and needs the answers of a quorum.
      const confirmed = node.log.confirm();
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1600);
      await confirmed;
    }
    expect(standing()).toEqual(before);
  });
});

it('a single node stops without a word about other nodes', async () => {
  const messages: string[] = [];
  const info = (_: object, message: string): void => void messages.push(message);
  const cluster = await createTestCluster({ nodes: 1, logger: { ...silent, info } });
  await cluster.leader();
  await cluster.stop();
  expect(messages).toContain('stopped');
  expect(messages.filter((message) => message.includes('leadership'))).toEqual([]);
});

it('a test cluster no longer lists an agent that the test has stopped', async () => {
  await using cluster = await createTestCluster({ nodes: 1 });
  await (await cluster.leader()).stop();
  expect(cluster.addresses).toEqual([]);
});

describe('a data directory', () => {
  it('a node refuses to start if its log is missing, because it has lost its promises', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'commitlog-lost-'));
    const settings = {
      'node-id': 'n1',
      'data-dir': dir,
      insecure: true,
      listen: '127.0.0.1:0',
      'admin-addr': '127.0.0.1:0',
    };
    const first = createAgent({ ...settings, bootstrap: true }, { logger: silent });
    await first.start();
    await first.stop();
    await rm(join(dir, 'logs'), { recursive: true });
    const second = createAgent(settings, { logger: silent });
    await expect(second.start()).rejects.toThrow(/logs\/default/);
    await rm(dir, { recursive: true });
  });
});

describe('a node that leaves when it stops', () => {
  it('is removed, and stays out', async () => {
    const cluster = await createTestCluster({ nodes: 2 });
    const members = async () => {
      const { node } = await cluster.leader();
      const { voters, outgoing, learners } = node.log.member.status.configuration.configuration;
      return [voters, outgoing, learners].map((list) => list.map(nodeOf).sort().join(' '));
    };
    try {
      await cluster.startNode('n3', { 'leave-on-stop': true });
      await vi.waitFor(async () => expect(await members()).toEqual(['n1 n2 n3', '', '']), patience);
      await cluster.stopNode('n3');
      expect(await members()).toEqual(['n1 n2', '', '']);
    } finally {
      await cluster.stop();
    }
  });
});

it('stops a whole cluster without looking for successors', async () => {
  const messages: string[] = [];
  const cluster = await createTestCluster({ logger: { ...silent, info: (_, message) => messages.push(message) } });
  await cluster.stop();
  expect(messages.filter((message) => message === 'stopped')).toHaveLength(3);
  expect(messages.filter((message) => message.includes('leadership'))).toEqual([]);
});
