import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAuthority, saveIssued } from '@commitlog/auth';
import { decodeAssignment, encodeSubscription, errorCodes } from '@commitlog/kafka';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import {
  consumerGroupDescribeV0,
  consumerGroupHeartbeatV1,
  describeGroupsV5,
  findCoordinatorV4,
  joinGroupV7,
  listGroupsV4,
  offsetCommitV8,
  offsetFetchV8,
  saslAuthenticateV2,
  saslHandshakeV1,
  syncGroupV5,
} from '@platformatic/kafka/apis';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { type Agent, createAgent } from '../../src/index.js';
import { connected, kafkajs, sessionOn } from './clients.js';
import { wireTo } from './wire.js';

const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };
const policy = `p, root, *, *, allow
p, shop, orders/*, produce, allow
p, shop, orders/0, consume, allow
p, intern, *, *, allow
p, intern, orders, *, deny
p, ops, group:*, admin, allow
p, ops, orders/0, consume, allow
p, ops, secret*, consume, allow
p, ops, secret, consume, deny
p, monitor, *, describe, allow
p, teller, orders/0, produce, allow
p, teller, group:teller-*, join, allow
`;
const denied = { errorCode: errorCodes.TOPIC_AUTHORIZATION_FAILED };
const audited: object[] = [];
let dir: string;
let agent: Agent;
let authority: Awaited<ReturnType<typeof createAuthority>>;
let ca: Buffer;

const path = (name: string) => join(dir, name);

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'commitlog-kafka-'));
  authority = await createAuthority({ dir: path('ca'), name: 'test CA' }, world);
  ca = await readFile(path('ca/ca.crt'));
  await writeFile(path('policy.csv'), policy);
  await writeFile(path('tokens'), `${'cd'.repeat(32)}\n`, { mode: 0o600 });
  const issued = await authority.issue({ kind: 'node', cluster: 'commitlog', nodeId: 'n1', hosts: ['127.0.0.1'] });
  await saveIssued(issued, { certificate: path('n1.crt'), key: path('n1.key') }, world);
  const any = '127.0.0.1:0';
  const note = ({ audit }: { audit?: object }) => {
    if (audit) audited.push(audit);
  };
  agent = createAgent(
    {
      ...{ 'tls.ca': path('ca/ca.crt'), 'tls.cert': path('n1.crt'), 'tls.key': path('n1.key') },
      ...{ 'tls.crl': path('ca/ca.crl'), 'acl.policy': path('policy.csv'), 'http.token-keys': path('tokens') },
      ...{ listen: any, 'admin-addr': any, 'kafka.listen': any, 'data-dir': path('n1'), bootstrap: true },
      ...{ 'kafka.auto-create': true, 'kafka.partitions': 2 },
    },
    { logger: { debug() {}, info: note, warn: note, error() {} } },
  );
  await agent.start();
});

afterAll(async () => {
  await agent.stop();
  await rm(dir, { recursive: true, maxRetries: 5 });
});

async function certificateOf(subject: string, issuer = authority) {
  const issued = await issuer.issue({ kind: 'client', subject });
  return { ...issued, tls: { ca, cert: issued.certificatePem, key: issued.keyPem } };
}

async function tokenFor(request: { logs: string[]; actions: string[]; groups?: string[]; ttlMs?: bigint }) {
  const context = {
    ...{ principal: { kind: 'client', subject: 'root' } as const, mayUse: () => true, timesForwarded: 0 },
    ...{ method: '', peer: '', deadlineMs: Infinity, signal: new AbortController().signal },
  };
  return (
    await agent.node.logsService.createToken({ groups: [], adminGroups: [], ttlMs: 600_000n, ...request }, context)
  ).token;
}

const withToken = (password: string) => ({
  tls: { ca },
  sasl: { mechanism: 'PLAIN' as const, username: 'any', password },
});

async function createLogs() {
  const { logs } = sessionOn(agent);
  await expect.poll(() => logs.create('secret').then(Boolean, String), { timeout: 60_000 }).toBe(true);
  await logs.partitioned.open('orders', { count: 2 });
}

it('applies the policy to each partition, and audits denials', async () => {
  await createLogs();
  const wire = await wireTo(agent.kafkaAddress!, await certificateOf('shop'));
  expect((await wire.metadata(null)).topics.map(({ name }) => name)).toEqual(['orders']);
  for (const partition of [0, 1])
    expect(await wire.produce('orders', partition, ['x'])).toMatchObject({ errorCode: 0 });
  expect(await wire.fetch('orders', [0, 0])).toMatchObject([{ errorCode: 0 }, { ...denied, values: [] }]);
  expect(audited).toContainEqual(expect.objectContaining({ subject: 'shop', action: 'consume', log: 'orders/1' }));
});

it('commits nothing of a transaction that lacks the permission for its id or one log', async () => {
  await createLogs();
  const kafka = kafkajs([agent.kafkaAddress!], { ssl: (await certificateOf('teller')).tls });
  const foreign = await connected(kafka.producer({ transactionalId: 'shop-1' }));
  await expect(foreign.transaction()).rejects.toThrow(/transactional id|coordinator/i);
  expect(audited).toContainEqual(expect.objectContaining({ subject: 'teller', action: 'join' }));

  const transaction = await (await connected(kafka.producer({ transactionalId: 'teller-1' }))).transaction();
  const send = (partition: number) => transaction.send({ topic: 'orders', messages: [{ partition, value: 'torn' }] });
  const offset = Number((await send(0))[0]!.baseOffset);
  await expect(send(1)).rejects.toThrow(/not authorized/i);
  await transaction.abort();
  const wire = await wireTo(agent.kafkaAddress!, await certificateOf('root'));
  const [read] = await wire.fetch('orders', [offset]);
  expect(read!.stable).toBe(offset + 1);
  expect(read!.values).not.toContain('torn');
});

it('does not tell a client without a permission whether a topic exists', async () => {
  await createLogs();
  const wire = await wireTo(agent.kafkaAddress!, await certificateOf('shop'));
  for (const topic of ['secret', 'missing']) {
    expect((await wire.metadata([topic])).topics).toMatchObject([{ ...denied, partitions: [] }]);
    expect(await wire.produce(topic, 0, ['x'])).toMatchObject(denied);
    expect(await wire.fetch(topic, [0])).toMatchObject([denied]);
    expect(await wire.offsetAt(topic, -1)).toMatchObject(denied);
  }
});

it.each(['policy', 'token'])('creates no topic or group for a client whose %s has only describe', async (limit) => {
  await createLogs();
  const token = await tokenFor({ logs: ['*'], actions: ['describe'] });
  const wire = await wireTo(agent.kafkaAddress!, limit === 'token' ? withToken(token) : await certificateOf('monitor'));
  const { connection } = wire;
  const name = `unwanted-${limit}`;
  expect((await wire.metadata([name], true)).topics).toMatchObject([
    { errorCode: errorCodes.UNKNOWN_TOPIC_OR_PARTITION },
  ]);
  expect(await sessionOn(agent).names.find(name, 'current')).toBeUndefined();

  await findCoordinatorV4.api.async(connection, 0, [name]);
  await offsetFetchV8.api.async(connection, [{ groupId: name, memberEpoch: -1, topics: null }], false);
  await expect(
    consumerGroupHeartbeatV1.api.async(connection, name, 'a', 0, null, null, 1000, ['orders'], null, null, []),
  ).rejects.toMatchObject({ response: { errorCode: errorCodes.GROUP_AUTHORIZATION_FAILED } });
  expect((await describeGroupsV5.api.async(connection, [name], false)).groups).toMatchObject([{ groupState: 'Dead' }]);
  expect((await listGroupsV4.api.async(connection, [], [])).groups.map(({ groupId }) => groupId)).not.toContain(name);
});

it('assigns and describes only topics that the policy and the token allow', async () => {
  await createLogs();
  const token = await tokenFor({ logs: ['secret', 'orders/0'], actions: ['consume'], groups: ['all'] });
  const [intern, limited] = [await certificateOf('intern'), withToken(token)];
  const ask = async <T>(options: object, request: (wire: Awaited<ReturnType<typeof wireTo>>) => Promise<T>) =>
    (await request(await wireTo(agent.kafkaAddress!, options)).catch((error) => error.response)) as T;
  const join = (options: object, group: string, topics: string[], pattern: string | null) =>
    ask(options, ({ connection }) =>
      consumerGroupHeartbeatV1.api.async(connection, group, 'a', 0, null, null, 1000, topics, pattern, null, []),
    );
  const { topics } = await ask(limited, ({ metadata }) => metadata(['secret']));
  const { assignment } = await join(limited, 'all', [], '.*');
  expect(assignment!.topicPartitions).toEqual([{ topicId: topics[0]!.topicId, partitions: [0] }]);
  expect(await join(limited, 'other', [], '.*')).toMatchObject({ errorCode: errorCodes.GROUP_AUTHORIZATION_FAILED });
  expect(await join(intern, 'named', ['orders'], null)).toMatchObject(denied);
  await join(await certificateOf('root'), 'named', ['orders'], null);
  const described = await ask(intern, ({ connection }) =>
    consumerGroupDescribeV0.api.async(connection, ['named'], false),
  );
  expect(described.groups).toMatchObject([{ ...denied, members: [] }]);
  const classic = await ask(intern, ({ connection }) =>
    describeGroupsV5.api.async(connection, ['all', 'named'], false),
  );
  expect(classic.groups).toMatchObject([{ errorCode: 0 }, { ...denied, members: [] }]);

  // Without other readers, a classic member gets all partitions that it may know of at once.
  const protocols = [{ name: 'range', metadata: encodeSubscription(['orders', 'default']) }];
  const { memberId, generationId } = await ask(intern, ({ connection }) =>
    joinGroupV7.api.async(connection, 'all', 60_000, 60_000, '', 'pod', 'consumer', protocols),
  );
  const synced = await ask(intern, ({ connection }) =>
    syncGroupV5.api.async(connection, 'all', generationId, memberId!, 'pod', 'consumer', 'range', []),
  );
  expect(decodeAssignment(synced.assignment)!.assignedPartitions).toEqual([{ topic: 'default', partitions: [0] }]);

  const { kafka, administration } = agent.node.groups;
  for (const group of ['all', 'named']) {
    await kafka.leave(group, [{ memberId: 'a' }, { memberId: memberId! }]);
    await administration.delete({ group }, { kind: 'client', subject: 'root' });
  }
});

it('applies a denial of a topic to its partitions', async () => {
  await createLogs();
  const wire = await wireTo(agent.kafkaAddress!, await certificateOf('intern'));
  expect((await wire.metadata(null)).topics.map(({ name }) => name)).toEqual(['default', 'secret']);
  expect(await wire.produce('orders', 1, ['x'])).toMatchObject(denied);
  expect(await wire.fetch('orders', [0, 0])).toMatchObject([denied, denied]);
  expect(await wire.offsetAt('orders', -1)).toMatchObject(denied);
});

it('lets an administrator of groups delete no topic, and only readable offsets', async () => {
  await createLogs();
  const { administration } = agent.node.groups;
  for (const [group, log] of Object.entries({ secret: 'orders/0', wider: 'orders' })) {
    const request = { group, to: { $case: 'start', value: true }, isDryRun: false } as const;
    const reset = () => administration.reset({ ...request, logs: [log] }, { kind: 'client', subject: 'root' });
    await expect.poll(() => reset().then(Boolean, String), { timeout: 60_000 }).toBe(true);
  }
  const admin = await connected(kafkajs([agent.kafkaAddress!], { ssl: (await certificateOf('ops')).tls }).admin());
  await expect(admin.deleteTopics({ topics: ['secret'] })).rejects.toMatchObject({ code: denied.errorCode });
  await expect(admin.deleteGroups(['wider'])).rejects.toMatchObject({
    groups: [{ errorCode: errorCodes.GROUP_AUTHORIZATION_FAILED }],
  });
  await admin.deleteGroups(['secret']);
  expect((await admin.listGroups()).groups.map(({ groupId }) => groupId)).toEqual(['wider']);
});

it('changes no offset in the dead letters of a denied log', async () => {
  await createLogs();
  const { catalog } = agent.node.logs;
  const { name } = await catalog.openDeadLetters((await catalog.find('secret'))!.log.id);
  const { connection } = await wireTo(agent.kafkaAddress!, await certificateOf('ops'));
  const partitions = [{ partitionIndex: 0, committedOffset: 0n, committedLeaderEpoch: -1, committedMetadata: '' }];
  const commit = offsetCommitV8.api.async(connection, 'letters', -1, '', null, [{ name, partitions }]);
  await expect(commit).rejects.toMatchObject({ response: { topics: [{ partitions: [denied] }] } });
});

it('allows a token only what it includes', async () => {
  await createLogs();
  const wire = await wireTo(agent.kafkaAddress!, withToken(await tokenFor({ logs: ['orders'], actions: ['produce'] })));
  expect(await wire.produce('orders', 1, ['x'])).toMatchObject({ errorCode: 0 });
  expect(await wire.fetch('orders', [0])).toMatchObject([denied]);
  expect(await wire.produce('secret', 0, ['x'])).toMatchObject(denied);
});

it('creates a topic only for a client that may produce to all its partitions', async () => {
  await createLogs();
  const codeFor = async (logs: string[], action: string) => {
    const wire = await wireTo(agent.kafkaAddress!, withToken(await tokenFor({ logs, actions: [action] })));
    return (await wire.metadata(['fresh'], true)).topics[0]!.errorCode;
  };
  expect(await codeFor(['orders'], 'produce')).toBe(denied.errorCode);
  expect(await codeFor(['fresh/*'], 'consume')).toBe(errorCodes.UNKNOWN_TOPIC_OR_PARTITION);
  expect(await codeFor(['fresh/0'], 'produce')).toBe(errorCodes.UNKNOWN_TOPIC_OR_PARTITION);
  expect(await codeFor(['fresh/*'], 'produce')).toBe(0);
});

it('says why it refuses a password that is no token', async () => {
  const sasl = { mechanism: 'plain', username: 'any', password: 'guess' } as const;
  const admin = kafkajs([agent.kafkaAddress!], { ssl: { ca }, sasl }).admin();
  await expect(connected(admin)).rejects.toThrow('expected a token as the password');
});

it('serves no client without a certificate of its CA or a token', async () => {
  const stranger = await createAuthority({ dir: path('other-ca'), name: 'test CA' }, world);
  for (const options of [{ tls: { ca } }, await certificateOf('root', stranger), {}]) {
    await expect(wireTo(agent.kafkaAddress!, options).then((wire) => wire.metadata(null))).rejects.toThrow(
      /connection/i,
    );
  }
  expect(audited).toContainEqual(expect.objectContaining({ reason: expect.stringContaining('is not trusted') }));
});

/** Authenticates by OAUTHBEARER. Unlike the library, it never does so again by itself. */
async function present(token: string, { connection }: Awaited<ReturnType<typeof wireTo>>) {
  await saslHandshakeV1.api.async(connection, 'OAUTHBEARER');
  await saslAuthenticateV2.api.async(connection, Buffer.from(`n,,\x01auth=Bearer ${token}\x01\x01`));
}

it('applies the permissions of the newest token of a connection', async () => {
  await createLogs();
  const wire = await wireTo(agent.kafkaAddress!, { tls: { ca } });
  for (const [allowed, other] of Object.entries({ orders: 'secret', secret: 'orders' })) {
    await present(await tokenFor({ logs: [allowed], actions: ['produce'] }), wire);
    expect(await wire.produce(allowed, 0, ['x'])).toMatchObject({ errorCode: 0 });
    expect(await wire.produce(other, 0, ['x'])).toMatchObject(denied);
  }
});

it('closes a connection at the first request after its token has expired', async () => {
  const wire = await wireTo(agent.kafkaAddress!, { tls: { ca } });
  const token = await tokenFor({ logs: ['*'], actions: ['consume'], ttlMs: 1000n });
  // On a busy machine, the token may expire before it is presented.
  await present(token, wire).catch(() => undefined);
  await expect.poll(() => wire.metadata([]).then(() => 'served', String), { timeout: 60_000 }).toMatch(/connection/i);
  expect(audited).toContainEqual(expect.objectContaining({ reason: expect.stringContaining('it has expired') }));
});

it('answers a running append, and closes, when a certificate is revoked', async () => {
  await createLogs();
  const certificate = await certificateOf('root');
  const sessions = vi.spyOn(agent.node.broker, 'session');
  onTestFinished(() => sessions.mockRestore());
  const wire = await wireTo(agent.kafkaAddress!, certificate);
  await wire.metadata([]);
  const closed = new Promise((resolve) => wire.connection.socket.once('close', resolve));
  const session: ReturnType<typeof sessionOn> = sessions.mock.results[0]!.value;
  vi.spyOn(session, 'append').mockImplementationOnce(async (...append) => {
    await authority.revoke(certificate.serialNumber);
    await agent.reload();
    return await session.append(...append);
  });
  expect(await wire.produce('orders', 0, ['x'])).toMatchObject({ errorCode: 0 });
  await closed;
  await expect(wireTo(agent.kafkaAddress!, certificate).then((again) => again.metadata([]))).rejects.toThrow(
    /connection/i,
  );
});
