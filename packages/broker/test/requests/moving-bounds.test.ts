import type { CatalogLog } from '@commitlog/catalog';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { ReplicatedLogError } from '@commitlog/replicated-log';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { brokerWith, caller } from '../test-broker.js';

/** The bounds of a moving log, whose first confirmation fails. */
async function boundsOf({ hasMoved }: { readonly hasMoved: boolean }): Promise<unknown> {
  const clock = new SimulatedClock();
  const errors = [new ReplicatedLogError('unconfirmed', 'no leader')];
  const confirm = async (): Promise<void> => {
    for (const error of errors.splice(0)) throw error;
  };
  const replica = { member: {}, isMoving: true, hasMoved, firstOffset: 0, endOffset: 3, isClosed: false, confirm };
  const catalog = new MemoryCatalog(['n1']);
  const current = await catalog.activate((await catalog.create('orders', {})).id);
  const entry = { ...current, log: { ...current.log, carrier: 'shared' } };
  const replicaOf = async ({ carrier }: CatalogLog) => (hasMoved && !carrier ? { ...replica, endOffset: 4 } : replica);
  const session = brokerWith({ logs: { catalog, replicas: { replicaOf } }, clock }).session(caller);
  const bounds = session.streams.bounds(entry);
  for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
  clock.advance(100);
  return await bounds;
}

it('waits for a leader of the shared group while a log moves', async () => {
  expect(await boundsOf({ hasMoved: false })).toMatchObject({ endOffset: 3 });
});

it('asks the new group, and not the shared one, after a log has moved', async () => {
  expect(await boundsOf({ hasMoved: true })).toMatchObject({ endOffset: 4 });
});
