import { featuresOf, protocolNumbers } from '@commitlog/api/peer';
import { expect, it } from 'vitest';
import type { ReadOptions } from '../../src/index.js';
import { brokerWith, caller, readAll } from '../test-broker.js';

const refusal = { code: 'FAILED_PRECONDITION', metadata: { problem: 'compacted' } };
const before = protocolNumbers.compaction - 1;

/** A session on a node whose replica of a compacted log answers with these generations. */
function sessionUnder(protocol: number, generations: number[] = [0], settings: object = { compaction: {} }) {
  const log = { id: 'id', name: 'state', group: 'g', state: 'active', settings: { replicas: 1, ...settings } };
  const replica = {
    ...{ member: { isLeader: true, leader: null }, firstOffset: 0, endOffset: 0, metadata: '' },
    blockerOf: () => undefined,
    async *read() {
      for (const generation of generations) yield { bytes: Buffer.alloc(0), nextOffset: 0, compaction: { generation } };
    },
  };
  const logs = {
    catalog: { find: async () => ({ log, replicas: [] }), findById: async () => ({ log }) },
    replicas: { replicaOf: async () => replica },
    changes: { next: () => new Promise(() => {}) },
  };
  return brokerWith({ features: featuresOf(() => protocol), logs: () => logs }).session(caller);
}

const read = (session: ReturnType<typeof sessionUnder>, options: Partial<ReadOptions> = {}) =>
  readAll(session.read({ log: 'state' }, { from: 'start', ...options }));

it('serves readers that accept no gaps until all nodes know compaction', async () => {
  await read(sessionUnder(before));
  await expect(read(sessionUnder(protocolNumbers.compaction))).rejects.toMatchObject(refusal);
});

it('ends such a read at the first run, also on a node that has not heard of the upgrade', async () => {
  await expect(read(sessionUnder(before, [0, 7]))).rejects.toMatchObject(refusal);
  await read(sessionUnder(before, [0, 7]), { acceptsGaps: true });
});

it('ends such a read if its log has become compacted since the lookup', async () => {
  await expect(read(sessionUnder(protocolNumbers.laterCompaction, [0], {}))).rejects.toMatchObject(refusal);
});

it('gives gaps to a reader of the stored records, unless it refuses them', async () => {
  const session = sessionUnder(protocolNumbers.compaction);
  await read(session, { scope: 'stored' });
  await expect(read(session, { scope: 'stored', acceptsGaps: false })).rejects.toMatchObject(refusal);
});

it('refuses to compact until all nodes know compaction', async () => {
  await expect(sessionUnder(before).logs.compact({ log: 'state' })).rejects.toThrow('need a finished upgrade');
});
