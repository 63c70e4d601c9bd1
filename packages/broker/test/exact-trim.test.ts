import type { TrimOptions } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import { brokerWith, caller } from './test-broker.js';

it('trims inside a batch only on request', async () => {
  const log = { id: 'id', name: 'tea', group: 'g', state: 'active', settings: {} };
  const replica = {
    ...{ member: { isLeader: true, leader: null }, metadata: '' },
    trim: async (before: number, { isExact }: TrimOptions) => (isExact ? before : 0),
  };
  const logs = { catalog: { find: async () => ({ log, replicas: [] }) }, replicas: { replicaOf: async () => replica } };
  const session = brokerWith({ logs }).session(caller);
  expect([
    await session.logs.trim({ log: 'tea' }, 50, { isExact: true }),
    await session.logs.trim({ log: 'tea' }, 50),
  ]).toEqual([50, 0]);
});
