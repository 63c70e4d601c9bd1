import { expect, it } from 'vitest';
import type { ReadOptions } from '../../src/index.js';
import { brokerWith, caller, readAll } from '../test-broker.js';

const refusal = { code: 'FAILED_PRECONDITION', metadata: { problem: 'compacted' } };

/** A session on a node whose replica is compacted. @param settings those in the catalog */
function sessionWith(settings: object = { compaction: {} }) {
  const log = { id: 'id', name: 'state', group: 'g', state: 'active', settings: { replicas: 1, ...settings } };
  const replica = {
    ...{ member: { isLeader: true, leader: null }, firstOffset: 0, endOffset: 0, metadata: '' },
    blockerOf: () => undefined,
    async *read() {
      yield { bytes: Buffer.alloc(0), nextOffset: 0, compaction: { generation: 0 } };
    },
  };
  const logs = {
    catalog: { find: async () => ({ log, replicas: [] }), findById: async () => ({ log }) },
    replicas: { replicaOf: async () => replica },
    changes: { next: () => new Promise(() => {}) },
  };
  return brokerWith({ logs }).session(caller);
}

const read = (session: ReturnType<typeof sessionWith>, options: Partial<ReadOptions> = {}) =>
  readAll(session.read({ log: 'state' }, { from: 'start', ...options }));

it('serves only readers that accept gaps', async () => {
  await expect(read(sessionWith())).rejects.toMatchObject(refusal);
  await read(sessionWith(), { acceptsGaps: true });
});

it('ends a read without gaps if its log has become compacted since the lookup', async () => {
  await expect(read(sessionWith({}))).rejects.toMatchObject(refusal);
});

it('gives gaps to a reader of the stored records, unless it refuses them', async () => {
  const session = sessionWith();
  await read(session, { scope: 'stored' });
  await expect(read(session, { scope: 'stored', acceptsGaps: false })).rejects.toMatchObject(refusal);
});
