import { encodeBatch } from '@commitlog/record';
import { ReplicatedLogError } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import { appendToReplica } from '../../src/requests/replica-appends.js';

const records = [{ value: Buffer.from('tea') }];

it.each([
  ["a producer's batch", 'NOT_LEADER', encodeBatch(records, { producerId: 7 })],
  ['a batch without a producer', 'NO_LEADER', encodeBatch(records)],
  ['bytes that are no batch', 'NO_LEADER', Buffer.alloc(100, 0xff)],
])('a node that stops refuses %s with %s', async (_what, code, batch) => {
  const transferring = new ReplicatedLogError('not-leader', 'leadership is being transferred', { leader: null });
  const replica = { append: () => Promise.reject(transferring) } as never;
  await expect(appendToReplica(replica, batch, {}, { successorOf: async () => 'n2' })).rejects.toMatchObject({ code });
});
