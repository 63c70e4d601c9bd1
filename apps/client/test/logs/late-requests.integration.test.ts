import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { ApiChannel, ApiError, ChannelCredentials, groupsV1, logsV1, logV1, manyLogsV1 } from '@commitlog/api';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Commitlog, connect, text } from '../../src/index.js';
import { newServer, serveOnly } from '../fake-server.js';

type Call = (request: unknown) => Promise<unknown>;

const deadlineMs = 120_000;
let cluster: TestCluster;
let client: Commitlog<string>;
let channel: ApiChannel;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: `${deadlineMs}ms` });
  const credentials = ChannelCredentials.createInsecure();
  channel = new ApiChannel({ target: cluster.addresses[0]!, deadlineMs }, { credentials });
});
afterAll(async () => {
  channel.close();
  await client.close();
  await cluster.stop();
});

/** A client whose requests go through a relay. `intercept` gets the first call of one method. */
async function relayed(method: string, intercept: (send: () => Promise<unknown>) => Promise<unknown>) {
  const relay = newServer();
  let count = 0;
  const pass = (name: string, send: () => Promise<unknown>) =>
    name === method && count++ === 0 ? intercept(send) : send();
  for (const definition of [logsV1.LogsDefinition, groupsV1.GroupsDefinition, logV1.LogDefinition]) {
    const target = channel.client(definition) as unknown as Record<string, Call>;
    const handlerOf = (name: string) => (request: unknown) => {
      const self = { id: 'n1', rpcAddr: `127.0.0.1:${relay.port}`, isLeader: true };
      if (name === 'getServers') return logV1.GetServersResponse.fromPartial({ term: 1n, servers: [self] });
      return pass(name, () => target[name]!(request));
    };
    const handlers = Object.keys(definition.methods).map((name) => [name, handlerOf(name)]);
    relay.serve(definition, Object.fromEntries(handlers));
  }
  serveOnly(relay, manyLogsV1.ManyLogsDefinition, {
    async appendMany(requests, _context, responses) {
      for await (const { number, action } of requests) {
        const open = () => channel.client(logV1.LogDefinition).openProducer(action!.value as logV1.OpenProducerRequest);
        const value = (await pass('openProducer', open)) as logV1.OpenProducerResponse;
        await responses.write({ number, result: { $case: 'opened', value } });
      }
    },
  });
  await relay.start();
  onTestFinished(() => relay.stop(0));
  const admin = await connect({
    servers: `127.0.0.1:${relay.port}`,
    insecure: true,
    lazy: true,
    deadline: `${deadlineMs}ms`,
  });
  onTestFinished(() => admin.close());
  return admin;
}

/**
 * The first call of a method fails. `arrive` then passes it to the cluster, as a node does after a
 * pause, and expects a refusal with `code`.
 */
async function delayed(method: string, code = 'ABORTED') {
  let held: (() => Promise<unknown>) | undefined;
  const admin = await relayed(method, (send) => {
    held = send;
    return Promise.reject(new ApiError('UNAVAILABLE', 'the connection was lost'));
  });
  return { admin, arrive: () => expect(held!()).rejects.toMatchObject({ code }) };
}

async function createWithRecord(name: string): Promise<void> {
  await client.logs.create(name);
  await client.log(name).append('tea');
}

async function cursorsOf(group: string): Promise<number[]> {
  return (await client.groups.describe(group)).logs.map(({ cursor }) => cursor);
}

test('a late change does not bring back a retention limit', async () => {
  const { admin, arrive } = await delayed('changeLog');
  await admin.logs.create('changed');
  await admin.logs.change('changed', { retention: { maxAge: '1s' } });
  await admin.logs.change('changed', { retention: {} });

  await arrive();

  expect((await client.logs.describe('changed')).retention).toEqual({});
});

test.each(['create', 'undelete'] as const)('a late deletion leaves the log after %s', async (name) => {
  const { admin, arrive } = await delayed('deleteLog');
  await admin.logs.create(name);
  await expect(admin.logs.delete(name)).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  await admin.logs.delete(name);
  const { id } = await admin.logs[name](name);

  await arrive();

  expect(await client.logs.describe(name)).toMatchObject({ id });
});

test('a late trim leaves the records of a new log with the same name', async () => {
  const { admin, arrive } = await delayed('trimLog', 'LOG_NOT_FOUND');
  await createWithRecord('trimmed');
  await admin.logs.trim('trimmed', { before: 1 });
  await admin.logs.delete('trimmed');
  await createWithRecord('trimmed');

  await arrive();

  expect(await client.log('trimmed').get(0)).toMatchObject({ value: 'tea' });
});

test('a repeated trim leaves the records of a new log with the same name', async () => {
  await createWithRecord('replaced');
  const admin = await relayed('trimLog', async (send) => {
    await send();
    await client.logs.delete('replaced');
    await createWithRecord('replaced');
    throw new ApiError('UNAVAILABLE', 'the connection was lost');
  });

  await expect(admin.logs.trim('replaced', { before: 1 })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });

  expect(await client.log('replaced').get(0)).toMatchObject({ value: 'tea' });
});

test.each(['new', 'known', 'reloaded'])('a late reset of a %s group skips no records', async (name) => {
  const { admin, arrive } = await delayed('resetGroup');
  await createWithRecord(name);
  if (name !== 'new') await client.groups.reset(name, { to: 'start', logs: [name] });
  await admin.groups.reset(name, { to: 'end', logs: [name] });
  await client.log(name).append('milk');
  if (name === 'reloaded') {
    await cluster.stopNode('n1');
    await cluster.startNode('n1');
    await admin.groups.describe(name);
  }

  await arrive();

  expect(await cursorsOf(name)).toEqual([1]);
});

test('a late deletion leaves a new group with the same name', async () => {
  const { admin, arrive } = await delayed('deleteGroup');
  await createWithRecord('billing');
  await admin.groups.reset('billing', { to: 'start', logs: ['billing'] });
  await expect(admin.groups.delete('billing')).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  await admin.groups.delete('billing');
  await admin.groups.reset('billing', { to: 'end', logs: ['billing'] });

  await arrive();

  expect(await cursorsOf('billing')).toEqual([1]);
});

test('a deletion succeeds although the log changes while it is sent', async () => {
  await client.logs.create('busy');
  const admin = await relayed('deleteLog', async (send) => {
    await client.logs.change('busy', { retention: { maxAge: '1d' } });
    return await send();
  });

  expect(await admin.logs.delete('busy')).toMatchObject({ state: 'deleted' });
});

test('a change by a function keeps a limit that is raised while it is sent', async () => {
  await client.logs.create('raised', { retention: { maxAgeMs: 1000 } });
  const admin = await relayed('changeLog', async (send) => {
    await client.logs.change('raised', { retention: { maxAgeMs: 9000 } });
    return await send();
  });

  await admin.logs.change('raised', ({ retention }) => ({ retention: { ...retention, maxBytes: 1e9 } }));

  expect((await client.logs.describe('raised')).retention).toEqual({ maxAgeMs: 9000, maxBytes: 1e9 });
  const longer = await admin.logs.change('raised', ({ retention }) => ({ retention: { ...retention, maxAge: '1h' } }));
  expect(longer.retention).toEqual({ maxAgeMs: 3_600_000, maxBytes: 1e9 });
  await expect(admin.logs.change('raised', (async () => ({})) as never)).rejects.toThrow('got a promise');
});

test.each(['change', 'delete'] as const)('a repeated %s leaves a new log with the same name', async (call) => {
  const name = `again-${call}`;
  await client.logs.create(name);
  const admin = await relayed(`${call}Log`, async (send) => {
    await client.logs.delete(name);
    await client.logs.create(name);
    return await send();
  });

  const settings = call === 'change' ? ({ retention: { maxAge: '1s' } } as const) : {};
  await expect(admin.logs[call](name, settings)).rejects.toMatchObject({
    code: 'LOG_NOT_FOUND',
  });

  expect((await client.logs.describe(name)).retention).toEqual({});
});

test('resets of different logs in one group do not refuse each other', async () => {
  await Promise.all(['left', 'right'].map(createWithRecord));
  await client.groups.reset('both', { to: 'start', logs: ['left', 'right'] });
  const groups = channel.client(groupsV1.GroupsDefinition);
  const { revision } = await groups.listGroups({ prefix: 'both', after: '', limit: 1 });

  for (const log of ['left', 'right']) {
    const to = { $case: 'end', value: true } as const;
    await groups.resetGroup({ group: 'both', logs: [log], to, isDryRun: false, unchangedSince: revision });
  }

  expect(await cursorsOf('both')).toEqual([1, 1]);
});

test('a late request to open a producer does not fence it', async () => {
  const { admin, arrive } = await delayed('openProducer', 'PRODUCER_FENCED');

  await admin.log('default').producer({ name: 'till' }).open();

  await arrive();
});

test('a producer that was closed while it opened does not fence its successor', async () => {
  let held: (() => Promise<unknown>) | undefined;
  const admin = await relayed('openProducer', async (send) => {
    held = send;
    await first.close();
    throw new ApiError('UNAVAILABLE', 'the connection was lost');
  });
  const first = admin.log('default').producer({ name: 'shop' });
  await expect(first.open()).rejects.toMatchObject({ code: 'CLOSED' });

  await admin.log('default').producer({ name: 'shop' }).open();

  await expect(held!()).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
});

test('a late reset skips no records of a new log with the same name', async () => {
  const { admin, arrive } = await delayed('resetGroup');
  await createWithRecord('renewed');
  await client.groups.reset('renewed', { to: 'start', logs: ['renewed'] });
  await admin.groups.reset('renewed', { to: 'end', logs: ['renewed'] });
  await admin.logs.delete('renewed');
  await createWithRecord('renewed');

  await arrive();

  expect(await cursorsOf('renewed')).toEqual([]);
});

test('a late reset skips no records of an older log that has got the name', async () => {
  const { admin, arrive } = await delayed('resetGroup');
  await Promise.all(['older', 'renamed'].map(createWithRecord));
  await client.groups.reset('renamed', { to: 'start', logs: ['renamed'] });
  await admin.groups.reset('renamed', { to: 'end', logs: ['renamed'] });
  for (const name of ['older', 'renamed']) await admin.logs.delete(name);
  await admin.logs.undelete('older', { as: 'renamed' });

  await arrive();

  expect(await cursorsOf('renamed')).toEqual([]);
});

test('calls with the same result do not refuse each other', async () => {
  await createWithRecord('same');
  const [logs, groups] = [channel.client(logsV1.LogsDefinition), channel.client(groupsV1.GroupsDefinition)];
  const { revision: unchangedSince } = await logs.describeLog({ log: 'same' });

  for (let count = 0; count < 2; count += 1) {
    await logs.changeLog({ log: 'same', retention: { maxAgeMs: 86_400_000n }, unchangedSince });
    const to = { $case: 'end', value: true } as const;
    await groups.resetGroup({ group: 'same', logs: ['same'], to, isDryRun: false, unchangedSince });
  }

  expect((await client.logs.describe('same')).retention).toEqual({ maxAgeMs: 86_400_000 });
  expect(await cursorsOf('same')).toEqual([1]);
});

test('close does not wait until the deadline for a server that hangs', async () => {
  await client.logs.create('kept');
  const admin = await relayed('describeLog', async (send) => {
    await admin.close();
    return await send();
  });

  await expect(admin.logs.delete('kept')).rejects.toMatchObject({ code: 'CLOSED' });

  expect(await client.logs.describe('kept')).toMatchObject({ state: 'created' });
});
