import { ApiError, type ApiServer, groupsV1, logV1, toStatus } from '@commitlog/api';
import { until } from '@commitlog/simulation/test/until.js';
import { expect, onTestFinished, test } from 'vitest';
import { type Commitlog, connect } from '../../src/index.js';
import { newServer, serveOnly } from '../fake-server.js';

type Service = Parameters<typeof ApiServer.prototype.serve<typeof groupsV1.GroupsDefinition>>[1];

/** A client of a server that coordinates the groups. */
async function clientOf(methods: Pick<Service, 'sync' | 'syncStream'>): Promise<Commitlog> {
  const server = newServer();
  serveOnly(server, logV1.LogDefinition, {
    getServers: () => ({ term: 1n, servers: [{ id: 'n1', rpcAddr: `127.0.0.1:${server.port}`, isLeader: true }] }),
  });
  serveOnly(server, groupsV1.GroupsDefinition, methods);
  await server.start();
  onTestFinished(() => server.stop(0));
  const client = await connect({ servers: `127.0.0.1:${server.port}`, insecure: true, deadline: '1min' });
  onTestFinished(() => client.close());
  return client;
}

test('a refused consumer leaves no stream open, which would keep the process alive', async () => {
  const error = toStatus(new ApiError('PERMISSION_DENIED', 'no'));
  const refuse = (members: readonly unknown[]) =>
    members.map(() => ({ error, logs: [], leaseMs: 0, syncEveryMs: 1000 }));
  let opened = 0;
  let ended = 0;
  const client = await clientOf({
    sync: ({ members }) => ({ members: refuse(members), coordinator: 'n1' }),
    syncStream: async (requests, { signal }, responses) => {
      opened += 1;
      signal.addEventListener('abort', () => {
        ended += 1;
      });
      for await (const { members } of requests) {
        await responses.write({ members: refuse(members), syncEveryMs: 1000 });
      }
    },
  });
  for (let attempt = 0; attempt < 2; attempt += 1) {
    const consumer = client.consumer({ group: 'billing', logs: 'orders' });
    await expect(consumer.run(() => {})).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  }
  expect(opened).toBe(1);
  await until('the stream has ended', () => ended === 1);
});

test('a consumer opens its stream before it works on a log, which may block the process', async () => {
  const logs = [groupsV1.AssignedLog.fromPartial({ log: 'orders', logId: 'id', epoch: 1 })];
  const members = [groupsV1.MemberState.fromPartial({ logs, leaseMs: 3000, syncEveryMs: 1000 })];
  const events: string[] = [];
  const client = await clientOf({
    sync: () => ({ members, coordinator: 'n1' }),
    syncStream: async (requests, _context, responses) => {
      events.push('stream');
      for await (const _request of requests) await responses.write({ members, syncEveryMs: 1000 });
    },
  });
  const assigned = (): void => {
    events.push('assigned');
    void consumer.close();
  };
  const consumer = client.consumer({ group: 'billing', logs: 'orders', on: { assigned, error() {} } });
  await consumer.run(() => {});
  expect(events).toEqual(['stream', 'assigned']);
});

test('a consumer joins although the stream reaches a server that does not coordinate', async () => {
  const client = await clientOf({
    sync: ({ members }) => ({
      members: members.map(() => ({ error: undefined, logs: [], leaseMs: 3000, syncEveryMs: 100 })),
      coordinator: 'n1',
    }),
    syncStream: () => Promise.reject(new ApiError('NOT_LEADER', 'another node coordinates')),
  });
  for (let count = 0; count < 2; count += 1) {
    const errors: unknown[] = [];
    let synced = 0;
    const on = {
      progress: () => {
        synced += 1;
      },
      error: (error: unknown) => {
        errors.push(error);
      },
    };
    const consumer = client.consumer({ group: 'billing', logs: 'orders', on });
    const ended = consumer.run(() => {});
    await until('the consumer has two answers', () => synced >= 2);
    await consumer.close();
    await ended;
    expect(errors).toEqual([]);
  }
});

test('a consumer says that the coordinator has not answered in time', async () => {
  const members = [groupsV1.MemberState.fromPartial({ leaseMs: 3000, syncEveryMs: 10 })];
  let calls = 0;
  const untilEnd = (signal: AbortSignal) =>
    new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()));
  const client = await clientOf({
    sync: async (_request, { signal }) => {
      if (calls++ > 0 && errors.length === 0) await untilEnd(signal);
      return { members, coordinator: 'n1' };
    },
    syncStream: (_requests, { signal }) => untilEnd(signal),
  });
  const errors: unknown[] = [];
  const error = (reported: unknown): void => {
    errors.push(reported);
    void consumer.close();
  };
  const consumer = client.consumer({ group: 'billing', logs: 'orders', on: { error } });
  await consumer.run(() => {});
  expect(errors[0]).toMatchObject({ code: 'DEADLINE_EXCEEDED', retryable: true });
  expect(String(errors[0])).toContain('the coordinator of the consumer groups did not answer');
});
