import type { ReplicatedLog } from '@commitlog/replicated-log';
import { SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { Arrival, outdatedCopy } from '../../src/replicas/arrival.js';

const moved: CatalogLog = {
  ...{ id: 'orders', name: 'orders', group: 'first', state: 'active', createdMs: 0, founders: [] },
  settings: { replicas: 3, retention: {} },
};
const moving: CatalogLog = { ...moved, carrier: 'carrier-1' };

/** The error of a founder that waits for the freezing while the log changes in the catalog. */
async function errorAfter(changed: CatalogLog): Promise<unknown> {
  const clock = new SimulatedClock();
  const { files } = new SimulatedDisk();
  const carrier = {
    member: { isLeader: false },
    carriedSize: () => undefined,
    carried: () => ({ isFrozen: false, prepareMove: async () => undefined }),
  } as unknown as ReplicatedLog;
  const arrival = new Arrival(
    { dir: '/' },
    { files, clock, carrierOf: () => carrier, currentEntry: async () => undefined },
  );
  const error = arrival.copy(moving, { dir: '/replica' }).catch((cause: unknown) => cause);
  const pass = async (ms: number): Promise<void> => {
    for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
    clock.advance(ms);
  };
  await pass(100);
  arrival.changed(moving, changed);
  await pass(10_000);
  return await error;
}

it('ends a copy when the log has moved, or has other founders', async () => {
  expect(await errorAfter(moved)).toBe(outdatedCopy);
  expect(await errorAfter({ ...moving, group: 'second' })).toBe(outdatedCopy);
});

it('waits for the freezing through other changes of the log', async () => {
  expect(`${await errorAfter({ ...moving, state: 'deleted' })}`).toContain('has not frozen the log');
});
