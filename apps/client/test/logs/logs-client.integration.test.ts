import { ApiError, logsV1, logV1 } from '@commitlog/api';
import { freePorts } from '@commitlog/runtime/node';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect, type LogSettings } from '../../src/index.js';
import { FakeServer, newServer, serveOnly } from '../fake-server.js';

/** No server listens there. */
const servers = `127.0.0.1:${(await freePorts(1))[0]}`;

test('says what to do if the servers lack a method', async () => {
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
  ['an age without a unit', { retention: { maxAge: '30' } }, 'retention.maxAge: expected a unit'],
  ['an age with a bare m', { retention: { maxAge: '6m' } }, 'retention.maxAge: expected min for minutes'],
  ['a time to live', { ttl: '6m' }, 'ttl: expected min for minutes'],
  ['an age of tombstones', { compact: { tombstoneAge: '1m' } }, 'compact.tombstoneAge: expected min for minutes'],
  ['a unit for the archive', { archive: { after: '6m' } }, 'archive.after: expected min for minutes'],
  ['a retention', { retention: '30d' }, "retention: expected an object such as { maxAge: '30d' }, got '30d'"],
  ['a limit', { retention: { age: '30d' } }, 'retention has no option "age"'],
  ['an archive', { archive: true }, "archive: expected false, or an object such as { after: '2d' }"],
  ['an option of the archive', { archive: { age: '2d' } }, 'archive has no option "age"'],
  ['an age for the archive', { archive: { afterMs: 999 } }, 'archive.afterMs'],
  ['a size', { retention: { maxBytes: -1 } }, 'retention.maxBytes'],
])('refuses %s that is not possible', async (_what, settings, message) => {
  const log = await connect({ servers, insecure: true, lazy: true });
  await expect(log.logs.create('orders', settings as LogSettings)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(message),
  });
  await log.close();
});

/** The address of a server that answers each request to create, change or delete a log. */
async function serve(answer: () => { log: logsV1.LogDescription }, onDescribe = () => {}) {
  const describeLog = () => {
    onDescribe();
    return { log: logsV1.LogDescription.fromPartial({}), replicas: [] };
  };
  const server = newServer();
  serveOnly(server, logsV1.LogsDefinition, { describeLog, createLog: answer, changeLog: answer, deleteLog: answer });
  serveOnly(server, logV1.LogDefinition, { getServers: () => ({ term: 1n, servers: [] }) });
  await server.start();
  onTestFinished(() => server.stop(0));
  return `127.0.0.1:${server.port}`;
}

async function connectTo(...how: Parameters<typeof serve>) {
  const log = await connect({ servers: await serve(...how), insecure: true, lazy: true, deadline: '1min' });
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

test('sends deletions to two servers in turn, although it reads before each', async () => {
  const answerOf = (id: string) => () => ({ log: logsV1.LogDescription.fromPartial({ id }) });
  const reached = new Set<string>();
  const both = await Promise.all(['a', 'b'].map((id) => serve(answerOf(id))));
  const log = await connect({ servers: both, insecure: true, lazy: true, deadline: '1min' });
  onTestFinished(() => log.close());
  while (reached.size < 2) reached.add((await log.logs.create('orders')).id);

  const [first, second] = [await log.logs.delete('orders'), await log.logs.delete('orders')];

  expect(first.id).not.toBe(second.id);
});

test('close lets a deletion finish that is reading its condition', async () => {
  onTestFinished(() => void vi.useRealTimers());
  const log = await connectTo(
    () => ({ log: logsV1.LogDescription.fromPartial({ log: 'orders' }) }),
    () => {
      // The time limit of `close` must not depend on the load of this machine.
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
      void log.close();
    },
  );

  expect(await log.logs.delete('orders')).toMatchObject({ name: 'orders' });
});

test('reports a limit of the cluster with its own code', async () => {
  const message = 'the cluster has 20000 logs';
  const log = await connectTo(() => {
    throw new ApiError('RESOURCE_EXHAUSTED', message);
  });
  await expect(log.logs.create('orders')).rejects.toMatchObject({ code: 'LIMIT_REACHED', message, retryable: false });
});
