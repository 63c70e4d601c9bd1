import { expect, it } from 'vitest';
import type { Catalog, CatalogLog } from '../../src/records/catalog-types.js';
import { TestSystem } from './test-system.js';

type Fork = (name: string, source: CatalogLog) => Promise<CatalogLog>;

async function run(work: (catalog: Catalog, fork: Fork) => Promise<void>): Promise<void> {
  const system = await TestSystem.open('forks');
  const forkOf: Fork = async (name, { id: source }) => {
    const fork = { source, offset: 0, asked: { offset: 0, subOffset: 0 } };
    return (await system.catalog.openStream(name, { contentType: 'text/plain', fork })).entry.log;
  };
  await system.result(work(system.catalog, forkOf));
}

const namesIn = async (catalog: Catalog, isDeleted = false): Promise<string[]> =>
  (await catalog.list({ hasForksOnly: true, isDeleted })).logs.map(({ name }) => name);

it('purges a log and its dead letters although both have forks', () =>
  run(async (catalog, fork) => {
    const source = await catalog.create('orders', {});
    const letters = await catalog.openDeadLetters(source.id);
    await fork('a', source);
    await fork('b', letters);
    await expect(catalog.purge(source)).rejects.toMatchObject({ code: 'exists' });
    await catalog.purge(await catalog.delete('orders'));
    expect(await namesIn(catalog)).toEqual(['a', 'b', 'default']);

    // The last fork neither revives its source, nor frees the name of the successor.
    await catalog.create('orders', {});
    for (const name of ['a', 'b']) await catalog.delete(name);
    expect(await namesIn(catalog)).toEqual(['default', 'orders']);
    for (const { id } of [source, letters]) expect((await catalog.findById(id))?.log.state).toBe('purged');
  }));

it('releases the source of a purged fork', () =>
  run(async (catalog, fork) => {
    const source = await catalog.create('a', {});
    await fork('c', await fork('b', source));
    expect(await catalog.findForks([source.id], 9)).toMatchObject([{ name: 'b' }, { name: 'c' }]);
    expect(await catalog.findForks([source.id], 1)).toMatchObject([{ name: 'b' }]);
    await catalog.delete('a');
    await catalog.purge(await catalog.delete('b'));
    expect(await namesIn(catalog)).toEqual(['c', 'default']);
    expect(await namesIn(catalog, true)).toEqual(['a']);
  }));

it.each([2, 20])('purges a log with %i partitions and a fork', (count) =>
  run(async (catalog, fork) => {
    const { partitioned, logs } = await catalog.partitioned.open('orders', { count });
    await fork('a', logs.at(-1)!);
    await catalog.partitioned.delete(partitioned!.id);
    await catalog.partitioned.purge(partitioned!.id);
    expect(await namesIn(catalog)).toEqual(['a', 'default']);
    expect(await namesIn(catalog, true)).toEqual([]);
  }),
);

it.each(['orders', 'old'])('undeletes a log with a fork as "%s"', (name) =>
  run(async (catalog, fork) => {
    await fork('a', await catalog.create('orders', {}));
    const { id } = await catalog.delete('orders');
    await catalog.undelete(id, name);
    await catalog.delete('a');
    expect((await catalog.find(name))?.log.id).toBe(id);
    expect(await namesIn(catalog)).toEqual(['default', name]);
  }),
);
