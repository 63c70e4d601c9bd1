import { ApiChannel, ApiServer, adminV1, ChannelCredentials, logV1, ServerCredentials } from '@commitlog/api';
import { expect, it, onTestFinished } from 'vitest';
import { typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode();
const run = (...args: readonly string[]) =>
  typed(args, { environment: { ...node.environment, COMMITLOG_DEADLINE: '60s' }, input: [Buffer.from('tea\n')] });

async function createWithRecord(): Promise<void> {
  await run('log', 'create', 'orders');
  await run('produce', '--log', 'orders');
}

/** Starts a server that passes a trim on to the node after `meanwhile`. Returns its address. */
async function startRelay(meanwhile: () => Promise<void>): Promise<string> {
  const credentials = ChannelCredentials.createInsecure();
  const channel = new ApiChannel({ target: node.environment.COMMITLOG_SERVERS!, deadlineMs: 60_000 }, { credentials });
  onTestFinished(() => channel.close());
  const admin = channel.client(adminV1.AdminServiceDefinition);
  const relay = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: console.error },
  );
  const address = (): string => `127.0.0.1:${relay.port}`;
  const handlers: Record<string, (request: never) => unknown> = {
    getServers: () => logV1.GetServersResponse.fromPartial({ servers: [{ rpcAddr: address(), isLeader: true }] }),
    getLogInfo: (request) => admin.getLogInfo(request),
    trimLog: (request) => meanwhile().then(() => admin.trimLog(request)),
  };
  for (const definition of [logV1.LogDefinition, adminV1.AdminServiceDefinition]) {
    const all = Object.keys(definition.methods).map((name) => [name, handlers[name] ?? expect.unreachable]);
    relay.serve(definition, Object.fromEntries(all));
  }
  await relay.start();
  onTestFinished(() => relay.stop(0));
  return address();
}

it('a late trim leaves the records of a new log with the same name', async () => {
  await createWithRecord();
  const relay = await startRelay(async () => {
    await run('log', 'delete', 'orders', '--yes');
    await createWithRecord();
  });

  const trimmed = await run('log', 'trim', 'orders', '--before', '1', '--servers', relay);

  expect((await run('consume', '--log', 'orders')).out).toBe('tea\n');
  expect(trimmed).toMatchObject({ status: 4, err: expect.stringContaining('it was created again') });
});
