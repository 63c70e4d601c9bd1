import { expect, test, vi } from 'vitest';
import { TestSystem } from './test-system.js';

test('finds a log again without a read, until the catalog changes', async () => {
  const system = await TestSystem.open('cached', { unwatchedPrefixes: ['cursors/'] });
  const { store } = system;
  const get = vi.fn<typeof store.get>(store.get);
  const catalog = system.catalogOn({ ...store, get });
  const find = () => system.result(catalog.find('orders'));
  const { id } = await system.result(system.catalog.create('orders', {}));
  await find();
  get.mockClear();

  await system.result(store.transact({ do: [{ kind: 'put', key: 'cursors/a', value: Buffer.of(1) }] }));
  expect((await find())?.log.state).toBe('created');
  expect(get).not.toHaveBeenCalled();
  expect(catalog.cached('orders')?.log.state).toBe('created');

  await system.result(system.catalog.activate(id));
  expect(catalog.cached('orders')).toBeUndefined();
  expect((await find())?.replicas).toHaveLength(3);
});

test('does not keep a log that was deleted while it was read', async () => {
  const system = await TestSystem.open('deleted meanwhile');
  const { store } = system;
  const { id } = await system.result(system.catalog.create('orders', {}));
  const catalog = system.catalogOn({
    ...store,
    get: async (key, options) => {
      const found = await store.get(key, options);
      if (key === `logs/${id}`) await system.catalog.delete('orders');
      return found;
    },
  });

  expect(await system.result(catalog.find('orders'))).toBeDefined();
  expect(await system.result(catalog.find('orders'))).toBeUndefined();
});
