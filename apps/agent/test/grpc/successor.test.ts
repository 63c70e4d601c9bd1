import { fromStatus } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import { ReplicatedLogError } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import { LogService } from '../../src/embedded-log-service.js';

const records = [{ value: Buffer.from('tea') }];

it.each([
  ["a producer's batch", 'NOT_LEADER', encodeBatch(records, { producerId: 7 })],
  ['a batch without a producer', 'NO_LEADER', encodeBatch(records)],
  ['bytes that are no batch', 'NO_LEADER', Buffer.alloc(100, 0xff)],
])('a node that stops refuses %s with %s', async (_what, code, batch) => {
  const transferring = new ReplicatedLogError('not-leader', 'leadership is being transferred', { leader: null });
  const service = new LogService({
    logOf: () => ({ append: () => Promise.reject(transferring) }) as never,
    servers: () => ({ servers: [], term: 1 }),
    successor: async () => ({ id: 'n2', address: 'n2:7654' }),
  });
  const context = { principal: { kind: 'client', subject: 'me' }, signal: new AbortController().signal } as never;
  const { result } = await service.answerAppend({ log: '', batch }, context);
  expect(fromStatus(result!.value as never).code).toBe(code);
});

it('lists the servers for a program that passes no arguments', async () => {
  const servers = [{ id: 'n1', address: 'n1:7654', isLeader: true }];
  const service = new LogService({ logOf: () => undefined, servers: () => ({ servers, term: 3 }) });
  expect(await service.getServers()).toMatchObject({ servers: [{ id: 'n1', rpcAddr: 'n1:7654' }], term: 3n });
});
