import { expect, test } from 'vitest';
import { ApiServer, type Handlers, logsV1, ServerCredentials } from '../../src/index.js';
import { closeAfterTest, openChannel } from '../rig.js';

const unused = (): never => {
  throw new Error('this test does not call the method');
};

/** As a program for the release `2df7f95f` writes them. */
const handlers: Handlers<typeof logsV1.LogsDefinition> = {
  ...{ createLog: unused, listLogs: unused, describeLog: unused, changeLog: unused },
  ...{ deleteLog: unused, undeleteLog: unused, trimLog: unused, openPartitions: unused },
  createToken: ({ logs, actions, ttlMs }) => ({ token: `${actions} ${logs}`, expireTimeMs: ttlMs }),
};

function newServer(): ApiServer {
  const credentials = ServerCredentials.createInsecure();
  return new ApiServer({ address: '127.0.0.1:0' }, { credentials, security: 'insecure', onDefect: unused });
}

test('a client and a server of an earlier release work without later fields and methods', async () => {
  const server = newServer();
  server.serve(logsV1.LogsDefinition, handlers);
  await server.start();
  closeAfterTest(() => server.stop(0));
  const client = openChannel(`127.0.0.1:${server.port}`).client(logsV1.LogsDefinition);

  const { token, logs } = await client.createToken({ logs: ['orders'], actions: ['consume'], ttlMs: 1000n });

  expect([token, logs.length]).toEqual(['consume orders', 0]);
  await expect(client.purgeLog({ log: 'orders', logId: '1' })).rejects.toMatchObject({ code: 'UNIMPLEMENTED' });
});

test('refuses handlers that lack a method of the first release', () => {
  const { createLog: _, ...others } = handlers;
  // @ts-expect-error createLog is required
  expect(() => newServer().serve(logsV1.LogsDefinition, others)).toThrow('no handler for /log.v1.Logs/CreateLog');
});
