import { featuresOf, protocolNumbers } from '@commitlog/api/peer';
import type { TrimOptions } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import { brokerWith, caller } from './test-broker.js';

it.each([
  [protocolNumbers.exactTrims - 1, 0],
  [protocolNumbers.exactTrims, 50],
])('trims inside a batch only once all nodes can: protocol number %i', async (protocol, start) => {
  const log = { id: 'id', name: 'tea', group: 'g', state: 'active', settings: {} };
  const replica = {
    ...{ member: { isLeader: true, leader: null }, metadata: '' },
    trim: async (before: number, { isExact }: TrimOptions) => (isExact ? before : 0),
  };
  const logs = { catalog: { find: async () => ({ log, replicas: [] }) }, replicas: { replicaOf: async () => replica } };
  const session = brokerWith({ features: featuresOf(() => protocol), logs: () => logs }).session(caller);
  expect([
    await session.logs.trim({ log: 'tea' }, 50, { isExact: true }),
    await session.logs.trim({ log: 'tea' }, 50),
  ]).toEqual([start, 0]);
});
