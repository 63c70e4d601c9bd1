import { setImmediate } from 'node:timers/promises';
import type { SystemStore } from '@commitlog/cluster';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { keys } from '../../src/records/catalog-records.js';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { CarriedIndex } from '../../src/replicas/carried-index.js';

it('forgets a log whose deletion a snapshot of the catalog has replaced', async () => {
  const index = new CarriedIndex();
  for (const id of ['kept', 'gone']) index.note({ id, state: 'active', carrier: 'carrier-1' } as CatalogLog);
  const store = { get: (key: string) => Promise.resolve(key === keys.log('kept') ? {} : undefined) };
  await index.prune(store as unknown as SystemStore, new SimulatedClock());
  expect([...index.of('carrier-1')].map(({ id }) => id)).toEqual(['kept']);
});

it('lets timers run while it checks many logs', async () => {
  const index = new CarriedIndex();
  for (let at = 0; at < 1000; at += 1) {
    index.note({ id: `log-${at}`, state: 'active', carrier: 'carrier-1' } as CatalogLog);
  }
  const get = vi.fn<() => Promise<object>>(() => Promise.resolve({}));
  const clock = new SimulatedClock();
  const pruned = index.prune({ get } as unknown as SystemStore, clock);
  await setImmediate();
  expect(get.mock.calls.length).toBeLessThan(100);
  while (get.mock.calls.length < 1000) {
    clock.advance(1);
    await setImmediate();
  }
  await pruned;
});
