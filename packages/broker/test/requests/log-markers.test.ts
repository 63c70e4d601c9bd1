import { ReplicatedLogError } from '@commitlog/replicated-log';
import { expect, it, vi } from 'vitest';
import type { Marker } from '../../src/index.js';
import { Admission } from '../../src/requests/admission.js';
import { brokerWith, caller } from '../test-broker.js';

const orders = { name: 'orders', id: 'id1' };
const stored = { ...orders, state: 'active', founders: ['n1'], settings: { replicas: 1, retention: {} } };
const transaction = { id: 'pay', producerId: 2 ** 51, epoch: 0, number: 1, subject: 'ann', deadlineMs: 1 };

/** A node that leads the log. Its copy of the catalog has `known` until it asks for `current`. */
function nodeWith(known: object | undefined, current = known) {
  const [marked, refusals]: [string[], Error[]] = [[], []];
  const replica = {
    ...{ metadata: '', member: { isLeader: true, leader: 'n1/a', self: 'n1/a' } },
    ...{ proposeAppends() {}, watchAppends: () => () => {} },
    async mark({ kind }: Marker) {
      if (refusals.length > 0) throw refusals.shift()!;
      marked.push(kind);
    },
  };
  let log = known as typeof stored | undefined;
  const entry = () => log && { log, replicas: [{ node: 'n1', state: 'wanted' }] };
  const catalog = {
    find: async () => (log?.state === 'active' ? entry() : undefined),
    findById: async () => entry(),
    list: async () => ({ logs: [{ name: 'order' }] }),
    async revision() {
      log = current as typeof log;
    },
  };
  const logs = {
    catalog,
    replicas: { replicaOf: async () => replica },
    changes: { next: () => new Promise(() => {}) },
  };
  const broker = brokerWith({ logs });
  const mark = (kind: Marker['kind']) => broker.mark(orders, { ...transaction, kind }, caller.signal);
  return { broker, mark, marked, refusals };
}

it.each([undefined, { ...orders, state: 'created' }])(
  'asks the current catalog before it drops a final marker: %j',
  async (known) => {
    const { mark, marked } = nodeWith(known, stored);
    await mark('commit');
    expect(marked).toEqual(['commit']);
  },
);

it('writes nothing to a log that is being restored, and suggests no other name', async () => {
  const { mark, marked } = nodeWith({ ...stored, state: 'deleted', restore: { endOffset: 5 } });
  await expect(mark('begin')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND', message: 'there is no log "orders"' });
  await mark('abort');
  expect(marked).toEqual([]);
});

it('waits for a leader, but reports an unknown outcome', async () => {
  const { mark, marked, refusals } = nodeWith(stored);
  refusals.push(new ReplicatedLogError('not-applied', 'another leader has replaced it'));
  await mark('begin');
  refusals.push(new ReplicatedLogError('unknown', 'the leader is gone'));
  await expect(mark('commit')).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
  expect(marked).toEqual(['begin']);
});

it('passes the fence of a new partition', async () => {
  const { mark, marked } = nodeWith(stored);
  using _ = vi.spyOn(Admission.prototype, 'fenceOf').mockImplementation(() => {
    throw new Error('a marker has asked for the fence');
  });
  await mark('begin');
  await mark('commit');
  expect(marked).toEqual(['begin', 'commit']);
});
