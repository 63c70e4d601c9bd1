/**
 * Every way in gives the same result for every kind of log on every node, or says why not. Other
 * files test failing nodes: `http/silent-replica` a stalled replica, `node/full-disk` a full disk,
 * and the broker's `requests/silent-leader` a node that stops.
 */

import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { ApiError, adminV1, fromStatus, groupsV1, logsV1, logV1, manyLogsV1 } from '@commitlog/api';
import { caller } from '@commitlog/broker/test/test-broker.js';
import { TestMember } from '@commitlog/groups/test/member.js';
import { errorCodes } from '@commitlog/kafka';
import { encodeBatch, nullHeader } from '@commitlog/record';
import { DiskBudget } from '@commitlog/replicated-log';
import {
  addPartitionsToTxnV3,
  deleteGroupsV2,
  describeGroupsV5,
  findCoordinatorV4,
  leaveGroupV4,
  listGroupsV4,
  offsetCommitV8,
  offsetFetchV8,
  produceV9,
} from '@platformatic/kafka/apis';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Agent } from '../../src/index.js';
import { sessionOn } from '../kafka/clients.js';
import { type Change, changes, lists } from './schedule-ways.js';
import { type SecureCluster, secureCluster, until } from './secure-cluster.js';
import { accepted, appends, HttpError, positionsOf, reads, type Target } from './ways.js';

const two = ['10000', '10001'];
const denial = { read: 'PERMISSION_DENIED', positions: 'PERMISSION_DENIED', append: 'PERMISSION_DENIED' };

/** What a read returns, where a group begins and ends, and what becomes of an append. */
const table = {
  default: { read: two, positions: [0, 2], append: 'appended' },
  empty: { read: [], positions: [0, 0], append: 'appended' },
  small: { read: two, positions: [0, 2], append: 'appended' },
  large: { read: two, positions: [0, 2], append: 'appended' },
  json: { read: two, positions: [0, 2], append: 'appended' },
  // The groups of its source process the first record.
  forked: { read: two, positions: [1, 2], append: 'appended' },
  closed: { read: two, positions: [0, 2], append: 'LOG_CLOSED' },
  expired: { read: 'LOG_NOT_FOUND', positions: [], append: 'LOG_NOT_FOUND' },
  deleted: { read: 'LOG_NOT_FOUND', positions: [], append: 'LOG_NOT_FOUND' },
  compacted: { read: two, positions: [0, 2], append: 'appended' },
  partitioned: { read: two, positions: [0, 2], append: 'appended' },
  'partition/0': { read: two, positions: [0, 2], append: 'appended' },
  // The policy denies the client a plain log, and the name of a partitioned one.
  forbidden: denial,
  denied: denial,
  'denied/0': denial,
};

const differences: { ways: Way[]; kinds: Kind[]; roles?: Role[]; result: string; because: string }[] = [
  {
    ...{ ways: ['Append', 'AppendMany'], kinds: ['default'], roles: ['follower'], result: 'NOT_LEADER' },
    because: 'clients find the leader of this log by the refusal',
  },
  {
    ...{ ways: ['dead letters'], kinds: ['closed'], result: 'appended' },
    because: 'they go to another log, and a closed log still has records to process',
  },
  {
    ...{ ways: ['dead letters'], kinds: ['expired', 'deleted', 'partitioned'], result: 'PRODUCER_FENCED' },
    because: 'only the member that has a log may write them',
  },
  {
    ...{ ways: ['Consume', 'ConsumeStream'], kinds: ['empty'], result: 'OFFSET_OUT_OF_RANGE' },
    because: 'they ask for an offset, and not for the start',
  },
  {
    ...{ ways: ['Consume', 'ConsumeStream', 'Kafka Fetch'], kinds: ['forked'], result: 'OFFSET_OUT_OF_RANGE' },
    because: 'they return only the records that a log stores itself',
  },
  {
    ...{ ways: ['console', 'console form'], kinds: ['expired', 'deleted'], result: 'INVALID_REQUEST' },
    because: 'the log is a parameter of a route that exists',
  },
  {
    ...{ ways: ['console form'], kinds: ['closed'], result: 'INVALID_REQUEST' },
    because: 'the page shows the message, and needs no other status',
  },
  {
    ways: ['Produce', 'ProduceStream', 'Append', 'AppendMany', 'Read', 'ReadMany', 'Consume', 'ConsumeStream'],
    ...{ kinds: ['partitioned'], result: 'LOG_NOT_FOUND' },
    because: 'the SDK chooses the partition',
  },
  {
    ...{ ways: ['GET', 'events'], kinds: ['partitioned', 'compacted'], result: 'INVALID_REQUEST' },
    because: 'a stream is one sequence of bytes that never change',
  },
  {
    ...{ ways: ['Consume', 'ConsumeStream'], kinds: ['compacted'], result: 'FAILED_PRECONDITION' },
    because: 'their clients expect a record at each offset',
  },
  {
    ...{ ways: ['Produce', 'ProduceStream'], kinds: ['compacted'], result: 'INVALID_REQUEST' },
    because: 'their records have no keys',
  },
];

const codeOfStatus: Record<number, string> = {
  400: 'INVALID_REQUEST',
  401: 'PERMISSION_DENIED',
  404: 'LOG_NOT_FOUND',
  409: 'LOG_CLOSED',
};

type Kind = keyof typeof table;
type Way = keyof typeof appends | keyof typeof reads;
type Role = 'leader' | 'follower' | 'no replica';

const keysOf = <T extends object>(object: T) => Object.keys(object) as (keyof T)[];
const typeOf = (log: string) => (log === 'json' ? 'application/json' : 'application/octet-stream');
const forkOfSmall = {
  'stream-forked-from': '/streams/small',
  'stream-fork-offset': '0000000000000001_0000000000000000',
};
const ids = new Map([['default', 'default']]);
let cluster: SecureCluster;
let founder: Agent;
let lastValue = 20_000;

const targetOf = (log: string, agent = founder): Target => ({
  cluster,
  agent,
  log,
  logId: ids.get(log)!,
  contentType: typeOf(log),
  acceptsGaps: log === 'compacted',
});
const find = async (log: string) => (await founder.node.logs.catalog.find(log, { isCurrent: true }))?.log;
const asRoot = () => cluster.client(founder.address, logsV1.LogsDefinition, 'root');

async function send(method: string, log: string, headers: Record<string, string>, body = '', agent = founder) {
  const response = cluster.http(agent, method, `/streams/${log}`, { 'content-type': typeOf(log), ...headers }, body);
  return (await accepted(response)).resume().statusCode;
}

async function create(log: string) {
  ids.set(log, (await asRoot().createLog({ log, retention: undefined, contentType: typeOf(log) })).log!.id);
  return log;
}

/** The result of a call, or its error code. A call that met no leader is repeated. */
async function resultOf<T>(call: () => Promise<T>): Promise<T | string> {
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await call();
    } catch (error) {
      if (error instanceof HttpError) return codeOfStatus[error.status] ?? `${error.status} ${error.message}`;
      if (!(error instanceof ApiError)) throw error;
      if (error.code !== 'NO_LEADER' || attempt === 600) return error.code;
    }
    await pause(100);
  }
}

async function roleOf({ node }: Agent, name: string): Promise<Role> {
  const log = await find(name);
  const replica = log && node.logs.replicas.openReplicaOf(log);
  if (replica === undefined) return 'no replica';
  return replica.member.isLeader ? 'leader' : 'follower';
}

function differenceOf(way: Way, kind: Kind, role: Role) {
  return differences.find(
    ({ ways, kinds, roles = [role] }) => ways.includes(way) && kinds.includes(kind) && roles.includes(role),
  )?.result;
}

beforeAll(async () => {
  cluster = await secureCluster();
  founder = cluster.agents[0]!;
  for (const log of ['empty', 'small', 'large', 'json', 'closed', 'deleted', 'forbidden']) await create(log);
  for (const log of ['default', 'small', 'large', 'json', 'closed', 'deleted']) await send('POST', log, {}, two[0]);
  await send('PUT', 'forked', forkOfSmall);
  ids.set('forked', (await find('forked'))!.id);
  for (const log of ['default', 'small', 'json', 'forked', 'closed']) await send('POST', log, {}, two[1]);
  ids.set('compacted', (await asRoot().createLog({ log: 'compacted', retention: undefined, compaction: {} })).log!.id);
  for (const name of ['partitioned', 'partition', 'denied']) {
    const { partitioned, logs } = await asRoot().createPartitionedLog({ name, partitions: 1, retention: undefined });
    ids.set(name, partitioned!.id).set(`${name}/0`, logs[0]!.id);
  }
  for (const log of ['compacted', 'partitioned', 'partition/0']) {
    for (const value of two) await send('POST', log, { 'record-key': value }, value);
  }
  await send('POST', 'closed', { 'stream-closed': 'true' });
  await send('PUT', 'expired', { 'stream-ttl': '1' }, two[0]);
  ids.set('expired', (await find('expired'))?.id ?? ids.get('deleted')!);
  await asRoot().deleteLog({ log: 'deleted' });
  // The header makes a log large enough for a Raft group of its own.
  const batch = encodeBatch([{ value: Buffer.from(two[1]!), headers: [{ key: 'fill', value: Buffer.alloc(70_000) }] }]);
  for (const log of ['large', 'forbidden']) {
    const append = async () => {
      const stream = cluster.client(founder.address, logV1.LogDefinition, 'root').append();
      await stream.write({ log, batch });
      for await (const { result } of stream) return result?.$case;
      return undefined;
    };
    await until(async () => (await append()) === 'appended');
  }
  await until(async () => (await find('large'))!.carrier === undefined);
  await until(async () => (await find('expired')) === undefined);
});
afterAll(() => cluster.stop());

it.each(['small', 'large', 'json', 'forked', 'closed', 'forbidden'])('%s has nodes in all roles', async (log) => {
  const roles = async () => (await Promise.all(cluster.agents.map((agent) => roleOf(agent, log)))).sort();
  await expect.poll(roles).toEqual(['follower', 'follower', 'leader', 'no replica']);
});

describe.each(keysOf(table))('the %s log', (kind) => {
  const { read, positions, append } = table[kind];

  it.each(keysOf(reads))('is read by %s', async (way) => {
    for (const agent of cluster.agents) {
      const role = await roleOf(agent, kind);
      const result = await resultOf(() => reads[way](targetOf(kind, agent), kind === 'empty' ? 0 : two.length));
      expect({ role, result }).toEqual({ role, result: differenceOf(way, kind, role) ?? read });
    }
  });

  it('gives a consumer group its positions', async () => {
    for (const agent of cluster.agents) {
      await expect.poll(() => resultOf(() => positionsOf(targetOf(kind, agent)))).toEqual(positions);
    }
  });

  it.each(keysOf(appends))('is appended to by %s', async (way) => {
    for (const agent of cluster.agents) {
      lastValue += 1;
      const value = `${lastValue}`;
      const log = kind === 'empty' ? await create(`empty-${value}`) : kind;
      const role = await roleOf(agent, log);
      const result = await resultOf(() => appends[way](targetOf(log, agent), value).then(() => 'appended'));
      const storing = kind === 'partitioned' ? `${log}/0` : log;
      const stored = await resultOf(() => reads.Read(targetOf(way === 'dead letters' ? `${storing}.dead` : storing)));
      const copies = [stored].flat().filter((each) => each === value).length;
      const expected = differenceOf(way, kind, role) ?? append;
      expect({ role, result, copies }).toEqual({ role, result: expected, copies: expected === 'appended' ? 1 : 0 });
    }
  });
});

it('denies a client in its session, also without the checks of the gRPC server and the gateway', async () => {
  const { logService, logsService, adminService, streams } = founder.node;
  const [log, never] = ['small', () => false];
  const context = { ...caller, method: '', peer: '', mayUse: never };
  for (const call of [
    () => logService.produce(logV1.ProduceRequest.fromPartial({ log, record: {} }), context),
    () => logService.consume({ log, offset: 0n }, context),
    () => logsService.deleteLog({ log }, context),
    () => adminService.getLogInfo({ log }, context),
  ]) {
    await expect(call()).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  }
  const visitor = { subject: 'ann', may: never, mayUse: never, done() {} };
  const client = { subject: 'ann', signal: caller.signal, visitor };
  await expect(streams.read(log, { from: 0, bytesMax: 100 }, client)).rejects.toMatchObject({ code: 'forbidden' });
  await expect(streams.delete(log, client)).rejects.toMatchObject({ code: 'forbidden' });
});

describe('a client with only describe', () => {
  const [log, group] = ['watched', 'watchers'];
  const reset = groupsV1.ResetGroupRequest.fromPartial({ group, logs: [log], to: { $case: 'offset', value: 1n } });
  let monitor: SecureCluster;
  const targetOn = (agent: Agent): Target => ({ ...targetOf(log, agent), cluster: monitor });
  const shown = async (agent: Agent, url: string) =>
    JSON.parse(await text(await accepted(monitor.http(agent, 'GET', `/console/${url}`))));

  beforeAll(async () => {
    await create(log);
    for (const value of two) await send('POST', log, {}, value);
    await cluster.client(founder.address, groupsV1.GroupsDefinition, 'root').resetGroup(reset);
    // Over HTTP only the token limits it, and elsewhere only the policy.
    const { token } = await asRoot().createToken(
      logsV1.CreateTokenRequest.fromPartial({ logs: ['*'], actions: ['describe'], ttlMs: 3_600_000n }),
    );
    monitor = {
      ...cluster,
      client: (target, service) => cluster.client(target, service, 'monitor'),
      kafka: (agent) => cluster.kafka(agent, 'monitor'),
      http: (agent, method, url, headers, body) =>
        cluster.http(agent, method, url, { ...headers, authorization: `Bearer ${token}` }, body),
    };
  });

  it('sees names, settings, offsets and lags by gRPC', async () => {
    for (const { address } of cluster.agents) {
      const logs = monitor.client(address, logsV1.LogsDefinition);
      const groups = monitor.client(address, groupsV1.GroupsDefinition);
      const page = { prefix: 'watch', after: '', limit: 0, deleted: false };
      expect((await logs.listLogs(page)).logs).toMatchObject([{ log }]);
      expect((await logs.describeLog({ log })).log).toMatchObject({ replicas: 3 });
      expect((await logs.describePartitionedLog({ name: 'partitioned' })).logs).toHaveLength(1);
      expect((await monitor.client(address, logV1.LogDefinition).getServers({ log })).servers).not.toEqual([]);
      await expect
        .poll(() => monitor.client(address, adminV1.AdminServiceDefinition).getLogInfo({ log }))
        .toMatchObject({ endOffset: 2n });
      expect((await groups.listGroups(page)).groups).toMatchObject([{ group }]);
      expect((await groups.describeGroup({ ...page, group })).logs).toMatchObject([{ cursor: 1n, lag: 1n }]);
      expect(await resultOf(() => logs.describeLog({ log: 'forbidden' }))).toBe('PERMISSION_DENIED');
    }
  });

  it('sees them by HTTP and in the console', async () => {
    for (const agent of cluster.agents) {
      const { headers } = (await accepted(monitor.http(agent, 'HEAD', `/streams/${log}`))).resume();
      expect(headers['stream-next-offset']).toMatch(/^0+2_/);
      await expect.poll(() => shown(agent, 'logs?contains=watch')).toMatchObject({ logs: [{ name: log, lag: 1 }] });
      expect(await shown(agent, `log?log=${log}`)).toMatchObject({
        settings: { replicas: 3 },
        hasReadOnlySettings: true,
      });
      expect(await shown(agent, 'groups?prefix=watch')).toMatchObject({ groups: [{ name: group, lag: 1 }] });
      expect(await shown(agent, `group?group=${group}`)).toMatchObject({ logs: [{ cursor: 1 }], isAdmin: false });
    }
  });

  it("sees them by Kafka's protocol", async () => {
    for (const agent of cluster.agents) {
      const wire = await monitor.kafka(agent);
      expect((await wire.metadata([log])).topics).toMatchObject([{ errorCode: 0 }]);
      expect(await wire.offsetAt(log, -1)).toMatchObject({ errorCode: 0, offset: 2 });
      expect(await wire.offsetAt(log, 0)).toMatchObject({ errorCode: 0, offset: 0 });
    }
    const { connection } = await monitor.kafka(cluster.agents.find(({ node }) => node.system.opened?.member.isLeader)!);
    expect((await findCoordinatorV4.api.async(connection, 0, [group])).coordinators).toMatchObject([{ errorCode: 0 }]);
    expect((await listGroupsV4.api.async(connection, [], [])).groups.map(({ groupId }) => groupId)).toContain(group);
    expect((await describeGroupsV5.api.async(connection, [group], false)).groups).toMatchObject([
      { groupState: 'Empty' },
    ]);
    for (const topics of [null, [{ name: log, partitionIndexes: [0] }]]) {
      const { groups } = await offsetFetchV8.api.async(
        connection,
        [{ groupId: group, memberEpoch: -1, topics }],
        false,
      );
      expect(groups[0]!.topics).toMatchObject([{ name: log, partitions: [{ committedOffset: 1n }] }]);
    }
  });

  it.each(keysOf(reads))('cannot read by %s', async (way) => {
    for (const agent of cluster.agents)
      expect(await resultOf(() => reads[way](targetOn(agent), 1))).toBe('PERMISSION_DENIED');
  });

  it.each(keysOf(appends))('cannot append by %s', async (way) => {
    for (const agent of cluster.agents) {
      expect(await resultOf<unknown>(() => appends[way](targetOn(agent), '10002'))).toBe('PERMISSION_DENIED');
    }
  });

  it('cannot search for records, or change logs and groups', async () => {
    for (const agent of cluster.agents) {
      const logs = monitor.client(agent.address, logsV1.LogsDefinition);
      const groups = monitor.client(agent.address, groupsV1.GroupsDefinition);
      const query = `log=${log}&group=${group}&to=end`;
      for (const call of [
        () => logs.findKey({ name: 'compacted', key: Buffer.from(two[0]!) }),
        () => logs.createPartitionedLog({ name: 'unwanted', partitions: 1, retention: undefined }),
        () => logs.deletePartitionedLog({ name: 'partitioned' }),
        () => logs.deleteLog({ log }),
        () => groups.resetGroup(reset),
        () => groups.deleteGroup({ group }),
        () => groups.pauseGroup({ group, logs: [], onlyWaits: false }),
        () => groups.resumeGroup({ group, logs: [] }),
        () => groups.retryJob({ group, log, offset: 0n }),
        () => groups.skipJob({ group, log, offset: 0n }),
        () => groups.abortTransaction({ id: group }),
        () => accepted(monitor.http(agent, 'DELETE', `/streams/${log}`)),
        ...['search', 'download', 'values'].map((what) => () => shown(agent, `${what}?log=compacted`)),
        ...['reset-group', 'delete-group', 'replay-group', 'delete-log'].map(
          (what) => () => accepted(monitor.http(agent, 'POST', `/console/${what}?${query}`)),
        ),
      ]) {
        expect(await resultOf<unknown>(call)).toBe('PERMISSION_DENIED');
      }
    }
  });

  it("cannot change groups by Kafka's protocol", async () => {
    const { connection } = await monitor.kafka(founder);
    const partitions = [{ partitionIndex: 0, committedOffset: 2n, committedLeaderEpoch: -1 }];
    for (const call of [
      () => offsetCommitV8.api.async(connection, group, -1, '', null, [{ name: log, partitions }]),
      () => leaveGroupV4.api.async(connection, group, [{ memberId: '', groupInstanceId: 'static' }]),
      () => deleteGroupsV2.api.async(connection, [group]),
    ]) {
      await expect(call()).rejects.toMatchObject({ errors: [{ apiCode: errorCodes.GROUP_AUTHORIZATION_FAILED }] });
    }
  });

  it('does not place an empty log', async () => {
    const logs = [await create('unplaced')];
    await (await monitor.kafka(founder)).metadata(logs, true);
    const located = await monitor
      .client(founder.address, manyLogsV1.ManyLogsDefinition)
      .locateLogs({ logs, forAppend: true });
    expect(located.logs[0]!.error).toBeUndefined();
    expect(await find('unplaced')).toMatchObject({ state: 'created' });
  });

  it('does not extend a time to live', async () => {
    for (const name of ['described', 'consumed']) {
      await send('PUT', name, { 'stream-ttl': '3600' }, two[0]);
      ids.set(name, (await find(name))!.id);
    }
    // The founder has just reported a use of both, and would not repeat that so soon.
    const agent = cluster.agents[1]!;
    const reportUse = vi.spyOn(agent.node.system, 'reportUse');
    onTestFinished(() => reportUse.mockRestore());
    const reported = () => reportUse.mock.calls.flat(2);

    (await accepted(monitor.http(agent, 'HEAD', '/streams/described'))).resume();
    await shown(agent, 'log?log=described');
    await monitor.client(agent.address, logsV1.LogsDefinition).describeLog({ log: 'described' });
    const wire = await monitor.kafka(agent);
    for (const time of [-1, 0]) expect(await wire.offsetAt('described', time)).toMatchObject({ errorCode: 0 });
    const target = { ...targetOf('described', agent), cluster: monitor };
    for (const way of keysOf(reads)) expect(await resultOf(() => reads[way](target, 1))).toBe('PERMISSION_DENIED');

    // A node reports uses in their order.
    await reads.GET(targetOf('consumed', agent));
    await until(() => reported().includes(ids.get('consumed')!));
    expect(reported()).not.toContain(ids.get('described'));
  });
});

describe('a compacted log', () => {
  const log = 'state';
  const logsOn = (agent: Agent) => cluster.client(agent.address, logsV1.LogsDefinition);
  const set = (key: string, value: string, agent = founder) =>
    resultOf(() => send('POST', log, { 'content-type': 'application/json', 'record-key': key }, value, agent));

  async function compact(agent: Agent) {
    let request: logsV1.CompactLogRequest = { log };
    let status: logsV1.CompactionStatus | undefined;
    await until(async () => {
      const answer = await resultOf(() => logsOn(agent).compactLog(request));
      if (typeof answer === 'string') throw new Error(answer);
      [request, status] = [{ log, since: answer.since, logId: answer.logId }, answer.status];
      return answer.isDone;
    });
    return status;
  }

  beforeAll(async () => {
    const request = { log, retention: undefined, contentType: 'application/json', compaction: { tombstoneMs: 9000n } };
    ids.set(log, (await asRoot().createLog(request)).log!.id);
  });

  it('is compacted at once, and refuses older readers, while it is empty', async () => {
    expect((await logsOn(founder).describeLog({ log })).log?.compaction).toEqual({ tombstoneMs: 9000n });
    expect(await compact(founder)).toEqual({});
    expect(await resultOf(() => reads.Read(targetOf(log)))).toBe('FAILED_PRECONDITION');
  });

  it('is compacted, described and read through every node', async () => {
    await set('first', '10000');
    await set('other', '10001');
    for (const [at, agent] of cluster.agents.entries()) {
      await set('other', `2000${at}`, agent);
      const status = await compact(agent);
      expect(status?.last).toMatchObject({ recordsBefore: 3n, recordsAfter: 2n });
      await expect.poll(async () => (await logsOn(agent).describeLog({ log })).compactionStatus).toEqual(status);
      for (const way of ['Read', 'ReadMany'] as const) {
        expect(await reads[way]({ ...targetOf(log, agent), acceptsGaps: true })).toEqual(['10000', `2000${at}`]);
      }
      const request = logV1.ReadRequest.fromPartial({ log, acceptsGaps: true });
      for await (const { compaction } of cluster.client(agent.address, logV1.LogDefinition).read(request)) {
        expect(compaction).toMatchObject({ firstOffset: 0n, purgedOffset: 0n, historyEnd: expect.any(BigInt) });
      }
      expect(await resultOf(() => positionsOf(targetOf(log, agent)))).toEqual([0, 3 + at]);
    }
  });

  it('is not compacted while the other nodes report too little space', async () => {
    const disk = { freeBytes: 12, reserveBytes: 0, claimedBytes: 0, headroomBytes: 0, uncompactedBytes: 0, logs: 1 };
    // The leader does not use this method for its own disk.
    const spy = vi.spyOn(DiskBudget.prototype, 'answer').mockResolvedValue(disk);
    onTestFinished(() => spy.mockRestore());
    await until(async () => {
      const { problem } = (await logsOn(founder).describeLog({ log })).compactionStatus ?? {};
      if (problem === undefined) await resultOf(() => logsOn(founder).compactLog({ log }));
      return problem?.includes('found 12:') === true;
    });
  });

  const withoutGaps = keysOf(reads).filter((way) => !['console', 'Kafka Fetch', 'events with keys'].includes(way));
  it.each(withoutGaps)('refuses a reader without gaps by %s', async (way) => {
    const refusal = { message: expect.stringContaining('is compacted') };
    const cause = way === 'GET' || way === 'events' ? { status: 400 } : { code: 'FAILED_PRECONDITION' };
    for (const agent of cluster.agents) {
      await expect(reads[way](targetOf(log, agent), 1)).rejects.toMatchObject({ ...refusal, ...cause });
    }
  });

  it('refuses a fork, and an HTTP request without a key', async () => {
    const json = { 'content-type': 'application/json' };
    await expect(send('PUT', 'copy', { ...json, 'stream-forked-from': `/streams/${log}` })).rejects.toThrow(
      'compacted',
    );
    await expect(send('POST', log, json, '1')).rejects.toThrow('only records with a key');
  });

  it('takes a tombstone although its type is JSON, as its dead-letter log does', async () => {
    const [key, value] = [Buffer.from('first'), Buffer.alloc(0)];
    const session = sessionOn(founder);
    const letters = await founder.node.logs.catalog.openDeadLetters(ids.get(log)!);
    for (const each of [log, letters.name]) {
      const tombstone = () => encodeBatch([{ key, value, headers: [{ key: nullHeader, value }] }]);
      expect(await resultOf(() => session.append({ log: each }, tombstone()))).toHaveProperty('baseOffset');
      const empty = session.append({ log: each }, encodeBatch([{ key, value }]));
      await expect(empty).rejects.toMatchObject({ metadata: { problem: 'not-json' } });
    }
    expect(await text(await accepted(cluster.http(founder, 'GET', `/streams/${letters.name}`)))).toBe('[null]');
  });

  it.each([
    ['small', {}, 'FAILED_PRECONDITION'],
    ['empty', {}, 'FAILED_PRECONDITION'],
    ['default', {}, 'FAILED_PRECONDITION'],
    ['deleted', {}, 'LOG_NOT_FOUND'],
    ['forbidden', { onlyStatus: true }, 'PERMISSION_DENIED'],
    [log, { logId: 'another' }, 'LOG_NOT_FOUND'],
    [log, { since: 2n ** 60n }, 'INVALID_REQUEST'],
  ])('refuses CompactLog for %s (%#)', async (name, more, code) => {
    for (const agent of cluster.agents) {
      expect(await resultOf(() => logsOn(agent).compactLog({ log: name, ...more }))).toBe(code);
    }
  });
});

describe.each([0, 1, 2, 3])('node %i', (at) => {
  it.each(keysOf(appends).filter((way) => way !== 'dead letters'))('refuses text for a JSON log by %s', async (way) => {
    const metadata = way === 'Kafka Produce' ? {} : { problem: 'not-json' };
    const refusal = way === 'POST' || way === 'console form' ? { status: 400 } : { code: 'INVALID_REQUEST', metadata };
    await expect(appends[way](targetOf('json', cluster.agents[at]), 'text')).rejects.toMatchObject(refusal);
  });

  it('refuses a long content type in both protocols', async () => {
    const agent = cluster.agents[at]!;
    const contentType = `text/${'a'.repeat(15_000)}`;
    const logs = cluster.client(agent.address, logsV1.LogsDefinition);
    expect(await resultOf(() => logs.createLog({ log: 'long', retention: undefined, contentType }))).toBe(
      'INVALID_REQUEST',
    );
    expect(await resultOf(() => send('PUT', 'long', { 'content-type': contentType }, '', agent))).toBe(
      'INVALID_REQUEST',
    );
  });

  it('creates a fork again just after it has expired', async () => {
    const [agent, log] = [cluster.agents[at]!, `again-${at}`];
    const expiresAtMs = Date.now() + 200;
    await send('PUT', log, { ...forkOfSmall, 'stream-expires-at': new Date(expiresAtMs).toISOString() }, '', agent);
    await expect.poll(() => Date.now(), { interval: 5 }).toBeGreaterThan(expiresAtMs);
    expect(await send('PUT', log, forkOfSmall, '', agent)).toBe(201);
  });

  it('refuses a late attempt to open a producer on its other port', async () => {
    const { address, externalAddress } = cluster.agents[at]!;
    const open = (target: string, number: bigint) =>
      cluster
        .client(target, logV1.LogDefinition)
        .openProducer({ log: 'small', name: `till-${at}`, attempt: { clientId: 7n, number } });
    await open(address, 2n);
    await expect(open(externalAddress!, 1n)).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
  });
});

describe('a schedule', () => {
  const [later, yearly] = [{ at: '2090-01-01T00:00Z' }, { cron: '0 0 1 1 *' }];
  /** What the policy gives the subject `team`, which is too little for each of these logs. */
  const denied = {
    none: 'nothing',
    first: 'one of two partitions',
    bare: 'the name of a partitioned log',
    plain: 'the partitions of a plain log',
    holed: 'all partitions, but denies one',
  };
  const kept = { id: 'kept', timing: yearly };
  let team: SecureCluster;
  const withToken =
    (token: string): SecureCluster['http'] =>
    (agent, method, url, headers, body) =>
      cluster.http(agent, method, url, { ...headers, authorization: `Bearer ${token}` }, body);
  const teamOn = (log: string, agent: Agent): Target => ({ ...targetOf(log, agent), cluster: team });
  const change = (way: keyof typeof changes, target: Target, wanted: Change) =>
    resultOf(() => changes[way](target, wanted).then(() => 'changed'));
  const pending = (log: string) => resultOf(() => lists.ListSchedules(targetOf(log)));

  beforeAll(async () => {
    for (const log of ['none', 'plain', 'own']) await create(log);
    for (const name of ['first', 'bare', 'holed', 'shared'])
      await asRoot().createPartitionedLog({ name, partitions: 2, retention: undefined });
    for (const log of [...keysOf(denied), 'own', 'shared']) await changes.HTTP(targetOf(log), kept);
    team = {
      ...cluster,
      client: (target, service) => cluster.client(target, service, 'team'),
      kafka: (agent) => cluster.kafka(agent, 'team'),
      http: withToken(await cluster.tokenOf({ subject: 'team' })),
    };
  });

  it.each(keysOf(changes))('is changed by %s through every node, with crons only for admin', async (way) => {
    for (const agent of cluster.agents) {
      const [shared, own, id] = [teamOn('shared', agent), teamOn('own', agent), way];
      for (const [target, timing] of [
        [shared, later],
        [own, yearly],
      ] as const) {
        expect(await change(way, target, { id, timing })).toBe('changed');
        for (const list of Object.values(lists)) expect(await list(target)).toEqual(['kept', id]);
        expect(await change(way, target, { id })).toBe('changed');
      }
      for (const wanted of [{ id, timing: yearly }, { id: 'kept', timing: later }, { id: 'kept' }])
        expect(await change(way, shared, wanted)).toBe('PERMISSION_DENIED');
    }
    expect([await pending('shared'), await pending('own')]).toEqual([['kept'], ['kept']]);
  });

  it('keeps a cron for admin while an open transaction holds it back', async () => {
    const { broker } = founder.node;
    const log = (await find('shared..schedule'))!;
    const deadlineMs = Date.now() + 60_000;
    const transaction = { id: 'holder', producerId: 2 ** 51, epoch: 0, number: 1, subject: 'root', deadlineMs };
    const mark = (kind: 'begin' | 'abort') => broker.mark(log, { ...transaction, kind }, caller.signal);
    const session = broker.session({ ...caller, principal: { kind: 'client', subject: 'root' }, deadlineMs });
    onTestFinished(() => session.close());
    await mark('begin');
    const tombstone = {
      key: Buffer.from('other'),
      value: Buffer.alloc(0),
      headers: [{ key: nullHeader, value: Buffer.alloc(0) }],
    };
    const cancel = encodeBatch([tombstone], { producerId: transaction.producerId, producerEpoch: 0, baseSequence: 0 });
    await session.append({ log: log.name }, cancel, { registersProducer: true, isTransactional: true });
    await changes.HTTP(targetOf('shared'), { id: 'held', timing: yearly });

    expect(await change('HTTP', teamOn('shared', founder), { id: 'held' })).toBe('PERMISSION_DENIED');
    await mark('abort');
    await vi.waitFor(async () => expect(await pending('shared')).toEqual(['kept', 'held']), 10_000);
    await changes.HTTP(targetOf('shared'), { id: 'held' });
  });

  describe.each(Object.entries(denied))('of %s, where the policy allows %s', (log) => {
    const name = `${log}..schedule`;

    it('is not changed', async () => {
      for (const agent of cluster.agents) {
        for (const way of keysOf(changes))
          expect([way, await change(way, teamOn(log, agent), { id: 'new', timing: later })]).toEqual([
            way,
            'PERMISSION_DENIED',
          ]);
      }
      expect(await pending(log)).toEqual(['kept']);
    });

    it('is not held back by a transaction of Kafka', async () => {
      const { connection } = await team.kafka(cluster.agents.find(({ node }) => node.system.opened?.member.isLeader)!);
      const added = addPartitionsToTxnV3.api.async(connection, [
        {
          transactionalId: 'blocker',
          producerId: 1n,
          producerEpoch: 0,
          verifyOnly: false,
          topics: [{ name, partitions: [0] }],
        },
      ]);
      await expect(added).rejects.toMatchObject({ errors: [{ apiCode: errorCodes.TOPIC_AUTHORIZATION_FAILED }] });
    });

    it('is not listed, read or searched', async () => {
      for (const agent of cluster.agents) {
        const direct = teamOn(name, agent);
        const calls = [
          ...keysOf(lists).map((way) => [`list by ${way}`, () => lists[way](teamOn(log, agent))] as const),
          ...keysOf(reads).map((way) => [way, () => reads[way](direct, 1)] as const),
          [
            'FindKey',
            () => team.client(agent.address, logsV1.LogsDefinition).findKey({ name, key: Buffer.from('kept') }),
          ] as const,
          ...[`values/${name}?key=kept`, `console/search?log=${name}`, `console/download?log=${name}`].map(
            (url) => [url, () => accepted(team.http(agent, 'GET', `/${url}`))] as const,
          ),
        ];
        for (const [way, call] of calls) {
          // No stream has such a name.
          const isStream = way === 'GET' || way === 'events';
          const refusals = isStream ? ['PERMISSION_DENIED', 'LOG_NOT_FOUND'] : ['PERMISSION_DENIED'];
          expect([way, await resultOf<unknown>(call)]).toEqual([way, expect.toBeOneOf(refusals)]);
        }
      }
    });
  });

  it('has only the permissions that a token includes', async () => {
    const limited = async (logs: string[], allow: string[]) => ({
      ...cluster,
      http: withToken(await cluster.tokenOf({ subject: 'root', logs, allow })),
    });
    const [other, partition, producer] = await Promise.all([
      limited(['own'], ['produce', 'consume', 'admin']),
      limited(['shared/0'], ['produce', 'consume', 'admin']),
      limited(['shared/*'], ['produce']),
    ]);
    for (const agent of cluster.agents) {
      const as = (client: SecureCluster): Target => ({ ...targetOf('shared', agent), cluster: client });
      for (const way of ['HTTP', 'console'] as const) {
        for (const client of [other, partition])
          expect(await change(way, as(client), { id: 'x' })).toBe('PERMISSION_DENIED');
        for (const client of [other, partition, producer])
          expect(await resultOf(() => lists[way](as(client)))).toBe('PERMISSION_DENIED');
        expect(await change(way, as(producer), { id: 'x' })).toBe('changed');
        expect(await change(way, as(producer), { id: 'kept' })).toBe('PERMISSION_DENIED');
      }
    }
  });

  it.each(['Append', 'AppendMany', 'transaction', 'Kafka Produce'] as const)(
    "refuses the scheduler's header by %s",
    async (way) => {
      const forged = { id: 'forged', timing: later, header: 'commitlog-scheduler' };
      for (const agent of cluster.agents)
        expect(await change(way, targetOf('own', agent), forged)).toBe('INVALID_REQUEST');
    },
  );

  it.each(keysOf(appends).filter((way) => way !== 'dead letters'))('refuses an ordinary record by %s', async (way) => {
    for (const agent of cluster.agents) {
      const result = await resultOf<unknown>(() => appends[way](targetOf('own..schedule', agent), '10000'));
      expect(result).toBe(way === 'POST' ? 'LOG_NOT_FOUND' : 'INVALID_REQUEST');
    }
  });

  it('is not given to a consumer group', async () => {
    const group = 'of-schedules';
    const groups = cluster.client(founder.address, groupsV1.GroupsDefinition);
    const ask = async (one: groupsV1.GroupMember) => (await groups.sync({ members: [one] })).members[0]!;
    const named = new TestMember('named', { ask, pause }, { group, logs: ['own..schedule'] });
    expect(fromStatus((await named.sync()).error!)).toMatchObject({ code: 'INVALID_REQUEST' });
    const matching = new TestMember('matching', { ask, pause }, { group, logs: ['own*'] });
    await until(() => matching.sync().then(() => matching.held.size > 0));
    expect([...matching.held.keys()]).toEqual(['own']);
  });

  it('cannot be trimmed, changed, closed, forked or deleted, even by an administrator', async () => {
    const log = 'own..schedule';
    const refusal = expect.toBeOneOf(['INVALID_REQUEST', 'INVALID_LOG_NAME', 'LOG_NOT_FOUND']);
    for (const agent of cluster.agents) {
      const logs = cluster.client(agent.address, logsV1.LogsDefinition);
      const post = (what: string) => () => accepted(cluster.http(agent, 'POST', `/console/${what}&log=${log}`));
      const calls = {
        trim: () =>
          cluster
            .client(agent.address, adminV1.AdminServiceDefinition)
            .trimLog(adminV1.TrimLogRequest.fromPartial({ log, beforeOffset: 1n })),
        TrimLog: () => logs.trimLog({ log, beforeOffset: 1n }),
        change: () => logs.changeLog(logsV1.ChangeLogRequest.fromPartial({ log, retention: { maxAgeMs: 60_000n } })),
        delete: () => logs.deleteLog({ log }),
        create: () => logs.createLog({ log: 'small..schedule', retention: undefined }),
        'console trim': post('trim-log?before=1'),
        'console change': post('change-log?retention=1h'),
        'console compact': post('change-log?compact=true'),
        'console delete': post('delete-log?'),
        close: () => send('POST', log, { 'stream-closed': 'true' }, '', agent),
        fork: () => send('PUT', 'copied', { 'stream-forked-from': `/streams/${log}` }, '', agent),
        'HTTP delete': () => send('DELETE', log, {}, '', agent),
      };
      for (const [what, call] of Object.entries(calls))
        expect([what, await resultOf<unknown>(call)]).toEqual([what, refusal]);
    }
    expect((await find(log))!.settings).toEqual({ replicas: 3, retention: {} });
    expect(await pending('own')).toEqual(['kept']);
  });

  it('takes no entry for a closed log, also if its leader has no replica of that log', async () => {
    // With one replica each, a log and its schedule soon get different nodes.
    let log = '';
    await until(async () => {
      lastValue += 1;
      log = `shut-${lastValue}`;
      await asRoot().createLog({ log, retention: undefined, replicas: 1 });
      await send('POST', log, {}, two[0], cluster.agents[lastValue % 4]);
      await changes.Append(targetOf(log), { id: 'kept', timing: later });
      const roles = await Promise.all(
        cluster.agents.map(async (agent) => `${await roleOf(agent, `${log}..schedule`)}, ${await roleOf(agent, log)}`),
      );
      return roles.includes('leader, no replica');
    });
    await send('POST', log, { 'stream-closed': 'true' });
    await expect.poll(() => change('HTTP', targetOf(log), { id: 'kept', timing: later })).toBe('LOG_CLOSED');
    for (const name of [log, 'closed']) {
      for (const way of keysOf(changes)) {
        const expected = way === 'console' ? 'INVALID_REQUEST' : 'LOG_CLOSED';
        expect([way, await change(way, targetOf(name), { id: 'new', timing: later })]).toEqual([way, expected]);
      }
    }
    expect(await change('HTTP', targetOf(log), { id: 'kept' })).toBe('changed');
    expect(await pending(log)).toEqual([]);
  });
});

describe('under a quota', () => {
  const quotas = ['append', 'read'].map((kind) => ({ kind, name: '*', limit: 10n ** 9n }));
  const uncounted: Way[] = ['console', 'console form'];
  let far: Agent;

  beforeAll(async () => {
    for (const quota of quotas) await asRoot().setQuota(quota);
    await until(() => cluster.agents.every(({ node }) => node.broker.rates.limitOf('read', 'app') !== undefined));
    return () => Promise.all(quotas.map((quota) => asRoot().deleteQuota(quota)));
  });

  // While a replica of the log moves, all four nodes have one.
  beforeEach(() =>
    until(async () => {
      const roles = await Promise.all(cluster.agents.map((agent) => roleOf(agent, 'small')));
      far = cluster.agents[roles.indexOf('no replica')]!;
      return far !== undefined;
    }),
  );

  /** Makes each transfer wait. @returns the nodes that count bytes, and the kinds of the pauses */
  function overRate(pauseMs = 20) {
    const seen = { counting: new Set<Agent>(), pauses: new Set<string>() };
    for (const agent of cluster.agents) {
      const { rates } = agent.node.broker;
      const [charge, pauseFor] = [rates.charge.bind(rates), rates.pause.bind(rates)];
      vi.spyOn(rates, 'charge').mockImplementation((kind, subject, bytes) => {
        if (bytes > 0) seen.counting.add(agent);
        return charge(kind, subject, bytes) + pauseMs;
      });
      vi.spyOn(rates, 'pause').mockImplementation((paused, signal) => {
        seen.pauses.add(paused.kind);
        return pauseFor(paused, signal);
      });
    }
    onTestFinished(() => void vi.restoreAllMocks());
    return () => ({ nodes: [...seen.counting].map(({ address }) => address), pauses: [...seen.pauses] });
  }

  it.each(keysOf(appends).filter((way) => !uncounted.includes(way)))('only the first node slows %s', async (way) => {
    const seen = overRate();
    await resultOf(() => appends[way](targetOf('small', far), '30000').then(() => {}));
    expect(seen()).toEqual({ nodes: [far.address], pauses: ['append'] });
  });

  it.each(keysOf(reads).filter((way) => !uncounted.includes(way)))('only the first node slows %s', async (way) => {
    const seen = overRate();
    expect(await resultOf(() => reads[way](targetOf('small', far), 2))).toEqual(expect.arrayContaining(two));
    expect(seen()).toEqual({ nodes: [far.address], pauses: ['read'] });
  });

  it('slows the requests for a schedule over HTTP', async () => {
    const seen = overRate();
    await changes.HTTP(targetOf('small', far), { id: 'slow', timing: { at: '2090-01-01T00:00Z' } });
    await lists.HTTP(targetOf('small', far));
    expect(seen()).toEqual({ nodes: [far.address], pauses: ['append', 'read'] });
  });

  it('tells a Kafka client of its pause, and shows it on other nodes', async () => {
    overRate(5000);
    const { connection } = await cluster.kafka(far);
    const messages = [{ topic: 'small', partition: 0, value: Buffer.from('30000') }];
    expect((await produceV9.api.async(connection, -1, 60_000, messages)) as object).toMatchObject({
      throttleTimeMs: expect.toSatisfy((ms: number) => ms > 0 && ms <= 5000),
    });
    const other = cluster.agents.find((agent) => agent !== far)!;
    const { throttled } = JSON.parse(await text(await cluster.http(other, 'GET', '/console/nodes')));
    expect(throttled).toContainEqual({
      subject: 'app',
      kind: 'append',
      nodeId: far.node.identity.nodeId,
      pauseMs: 5000,
    });
  });
});
