import { ApiError, ApiServer, logsV1, logV1, ServerCredentials } from '@commitlog/api';
import { freePorts } from '@commitlog/runtime/node';
import { expect, onTestFinished, test } from 'vitest';
import { connect, type LogSettings } from '../src/index.js';
import { FakeServer } from './fake-server.js';

/** No server listens there. */
const servers = `127.0.0.1:${(await freePorts(1))[0]}`;

test('an older server gets a clear error', async () => {
  const server = await FakeServer.start(() => Promise.resolve());
  const log = await connect({ servers: server.address, insecure: true, lazy: true });
  await expect(log.logs.create('orders')).rejects.toMatchObject({
    code: 'UNSUPPORTED',
    message: expect.stringContaining('upgrade'),
  });
  await log.close();
  await server.stop();
});

test.each<[string, unknown, string]>([
  ['a number of replicas', { replicas: 2 }, 'replicas: expected 1, 3 or 5, got 2'],
  ['an age without a unit', { retention: { maxAge: '30' } }, "expected a duration such as '30d'"],
  ['a retention', { retention: '30d' }, "retention: expected an object such as { maxAge: '30d' }, got '30d'"],
  ['a limit', { retention: { age: '30d' } }, `retention: expected maxAge, maxAgeMs or maxBytes, got "age"`],
  ['a size', { retention: { maxBytes: -1 } }, 'retention.maxBytes'],
])('refuses %s that is not possible', async (_what, settings, message) => {
  const log = await connect({ servers, insecure: true, lazy: true });
  await expect(log.logs.create('orders', settings as LogSettings)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(message),
  });
  await log.close();
});

/** A client of a server that answers each request to create or delete a log with `answer`. */
async function connectTo(answer: () => { log: logsV1.LogDescription }, onDescribe = () => {}) {
  const none = () => Promise.reject(new Error('not here'));
  const describeLog = () => {
    onDescribe();
    return { log: undefined, replicas: [] };
  };
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: console.error },
  );
  server.serve(logsV1.LogsDefinition, {
    ...{ listLogs: none, describeLog, changeLog: none, undeleteLog: none },
    ...{ createLog: answer, deleteLog: answer },
    ...{ createToken: none, trimLog: none, openPartitions: none },
  });
  server.serve(logV1.LogDefinition, {
    ...{ produce: none, produceStream: none, consume: none, consumeStream: none, append: none, read: none },
    ...{ openProducer: none, getServers: () => ({ term: 1n, servers: [] }) },
  });
  await server.start();
  onTestFinished(() => server.stop(0));
  const log = await connect({ servers: `127.0.0.1:${server.port}`, insecure: true, lazy: true, deadlineMs: 60_000 });
  onTestFinished(() => log.close());
  return log;
}

test('asks again while the servers have no leader', async () => {
  let asked = 0;
  const log = await connectTo(() => {
    asked += 1;
    if (asked < 3) throw new ApiError('NO_LEADER', 'an election');
    return { log: logsV1.LogDescription.fromPartial({ log: 'orders', state: logsV1.LogState.DELETED }) };
  });
  expect(await log.logs.delete('orders')).toMatchObject({ name: 'orders', state: 'deleted' });
  expect(asked).toBe(3);
});

test('deletes a log although every second call reaches a server without a leader', async () => {
  let calls = 0;
  const takeTurn = (): void => {
    calls += 1;
    if (calls % 2 === 0) throw new ApiError(calls < 10 ? 'NO_LEADER' : 'INVALID_REQUEST', 'cut off');
  };
  const log = await connectTo(() => {
    takeTurn();
    return { log: logsV1.LogDescription.fromPartial({ log: 'orders' }) };
  }, takeTurn);
  expect(await log.logs.delete('orders')).toMatchObject({ name: 'orders' });
});

test('reports a limit of the cluster with its own code', async () => {
  const message = 'the cluster has 20000 logs';
  const log = await connectTo(() => {
    throw new ApiError('RESOURCE_EXHAUSTED', message);
  });
  await expect(log.logs.create('orders')).rejects.toMatchObject({ code: 'LIMIT_REACHED', message, retryable: false });
});
