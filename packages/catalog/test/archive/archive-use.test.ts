import { expect, it, vi } from 'vitest';
import { ArchiveUse } from '../../src/archive/archive-use.js';
import { keys, prefixes } from '../../src/records/catalog-records.js';
import { TestSystem } from '../logs/test-system.js';

it('searches the catalog only once after an archived log is gone', async () => {
  const system = await TestSystem.open('archive use');
  const use = new ArchiveUse(system);
  const create = async (name: string, archive: { afterMs?: number }): Promise<string> => {
    const log = await system.result(system.catalog.create(name, { archive }));
    use.note(log);
    return log.id;
  };
  const remove = (id: string) => system.result(system.store.transact({ do: [{ kind: 'delete', key: keys.log(id) }] }));
  const range = vi.spyOn(system.member, 'range');
  const askTwice = async () => {
    range.mockClear();
    await system.result(use.isInUse());
    const isInUse = await system.result(use.isInUse());
    return { isInUse, searches: range.mock.calls.filter(([options]) => options?.prefix === prefixes.logs).length };
  };
  await create('plain', {});
  expect(await askTwice()).toEqual({ isInUse: false, searches: 0 });
  const orders = await create('orders', { afterMs: 1000 });
  const visits = await create('visits', { afterMs: 1000 });
  expect(await askTwice()).toEqual({ isInUse: true, searches: 0 });
  await remove(visits);
  expect(await askTwice()).toEqual({ isInUse: true, searches: 1 });
  await remove(orders);
  expect(await askTwice()).toEqual({ isInUse: false, searches: 1 });
});
