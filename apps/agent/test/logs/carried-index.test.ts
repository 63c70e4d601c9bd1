import { expect, it } from 'vitest';
import { CarriedIndex } from '../../src/logs/carried-index.js';
import { keys } from '../../src/logs/catalog-records.js';
import type { CatalogLog } from '../../src/logs/catalog-types.js';
import type { SystemStore } from '../../src/system/system-store.js';

it('forgets a log whose deletion a snapshot of the catalog has replaced', async () => {
  const index = new CarriedIndex();
  for (const id of ['kept', 'gone']) index.note({ id, state: 'active', carrier: 'carrier-1' } as CatalogLog);
  const store = { get: (key: string) => Promise.resolve(key === keys.log('kept') ? {} : undefined) };
  await index.prune(store as unknown as SystemStore);
  expect([...index.of('carrier-1')].map(({ id }) => id)).toEqual(['kept']);
});
