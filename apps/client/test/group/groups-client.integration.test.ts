import { type ApiServer, groupsV1 } from '@commitlog/api';
import { expect, onTestFinished, test } from 'vitest';
import { type Commitlog, type ConsumeFrom, connect } from '../../src/index.js';
import { newServer, serveOnly } from '../fake-server.js';

type Service = Parameters<typeof ApiServer.prototype.serve<typeof groupsV1.GroupsDefinition>>[1];

async function clientOf(methods: Partial<Service>): Promise<Commitlog> {
  const server = newServer();
  serveOnly(server, groupsV1.GroupsDefinition, { listGroups: () => ({ groups: [], next: '' }), ...methods });
  await server.start();
  onTestFinished(() => server.stop(0));
  const client = await connect({ servers: `127.0.0.1:${server.port}`, insecure: true, lazy: true });
  onTestFinished(() => client.close());
  return client;
}

test('describes all logs of a group, also those of later pages', async () => {
  const group = { group: 'billing', members: 1, logs: 3, createTimeMs: 5n };
  const member = { memberId: 'm', host: 'worker:1', subject: 'billing', logs: ['orders/*'], assigned: 3 };
  const logs = [
    { log: 'orders/1', logId: '1', memberId: 'm', cursor: 7n, endOffset: 10n, lag: 3n, lagMs: 1500n },
    { log: 'orders/2', logId: '2', memberId: '', cursor: 2n, skipped: 3n },
    { log: 'orders/3', logId: '3', memberId: 'm', cursor: 2n },
  ];
  const client = await clientOf({
    describeGroup: ({ after }) =>
      groupsV1.DescribeGroupResponse.fromPartial({
        ...{ group, members: [member] },
        ...(after === '' ? { logs: logs.slice(0, 2), next: 'orders/2' } : { logs: logs.slice(2) }),
      }),
  });
  expect(await client.groups.describe('billing')).toEqual({
    ...{ name: 'billing', memberCount: 1, logCount: 3, createTimeMs: 5 },
    members: [{ id: 'm', host: 'worker:1', subject: 'billing', logs: ['orders/*'], assigned: 3 }],
    logs: [
      { log: 'orders/1', logId: '1', memberId: 'm', cursor: 7, end: 10, lag: 3, lagMs: 1500, skipped: 0 },
      { log: 'orders/2', logId: '2', cursor: 2, skipped: 3 },
      { log: 'orders/3', logId: '3', memberId: 'm', cursor: 2, skipped: 0 },
    ],
  });
});

test.each<[string, string, unknown, string]>([
  ['a name', 'bill\ning', 'start', 'group: expected the name of a group'],
  ['an offset', 'billing', { offset: -1 }, "to: expected 'start', 'end', { time } or { offset }"],
])('refuses %s that is not possible', async (_what, name, to, message) => {
  const client = await clientOf({});
  await expect(client.groups.reset(name, { to: to as ConsumeFrom })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(message),
  });
});

test('resets one log that is given as a name instead of a list', async () => {
  let logs: readonly string[] = [];
  const client = await clientOf({
    resetGroup: (request) => {
      logs = request.logs;
      return groupsV1.ResetGroupResponse.fromPartial({});
    },
  });
  await client.groups.reset('billing', { to: 'start', logs: 'orders' as never });
  expect(logs).toEqual(['orders']);
});
