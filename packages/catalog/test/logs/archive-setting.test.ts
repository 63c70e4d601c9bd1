import { expect, it, vi } from 'vitest';
import type { SystemCatalog } from '../../src/catalog.js';
import type { LogArchive } from '../../src/index.js';
import { TestSystem } from './test-system.js';

async function inCatalog(test: (catalog: SystemCatalog, system: TestSystem) => Promise<void>): Promise<void> {
  const system = await TestSystem.open('archive setting');
  await system.result(test(system.catalog, system));
}

async function archivesOf(catalog: SystemCatalog, name: string): Promise<(LogArchive | undefined)[]> {
  return (await catalog.partitioned.resolve(name))!.logs.map((log) => log!.settings.archive);
}

const on = { archive: { afterMs: 1000 } };
const off = { archive: {} };
const compacted = { compaction: {} };
const enabling = { enablesCompaction: true };

it('keeps the setting when it is turned off, unless it was never on', () =>
  inCatalog(async (catalog) => {
    expect((await catalog.create('orders', off)).settings).not.toHaveProperty('archive');
    expect((await catalog.change('orders', off)).settings).not.toHaveProperty('archive');
    const { id } = await catalog.change('orders', on);
    expect((await catalog.openDeadLetters(id)).settings).not.toHaveProperty('archive');
    expect((await catalog.change('orders', { replicas: 1 })).settings).toMatchObject(on);
    await expect(catalog.create('orders', off)).rejects.toThrow('archived after 1');
    expect((await catalog.change('orders', off)).settings.archive).toEqual({});
  }));

it('refuses a short age, and the log default', () =>
  inCatalog(async (catalog) => {
    await expect(catalog.create('orders', { archive: { afterMs: 999 } })).rejects.toThrow('from 1000 up');
    await expect(catalog.change('default', on)).rejects.toThrow('cannot have an archive');
  }));

it('excludes compaction in either order, also after the archive is turned off', () =>
  inCatalog(async (catalog) => {
    await expect(catalog.create('both', { ...on, ...compacted })).rejects.toThrow('choose one');
    await catalog.create('table', compacted);
    await expect(catalog.change('table', on)).rejects.toThrow('is compacted');
    await catalog.create('orders', on);
    await catalog.change('orders', off);
    await expect(catalog.change('orders', compacted, enabling)).rejects.toThrow('it has an archive');
  }));

it('checks the bucket once, and changes all partitions', () =>
  inCatalog(async (catalog, system) => {
    system.requireBucket = vi.fn<() => Promise<void>>();
    const { partitioned } = await catalog.partitioned.open('orders', { count: 17 });
    await expect(catalog.change('orders/0', on)).rejects.toThrow('only one partition');
    await catalog.partitioned.change(partitioned!.id, on);
    await catalog.partitioned.grow(partitioned!.id, { count: 34 });
    expect(await archivesOf(catalog, 'orders')).toEqual(Array(34).fill(on.archive));
    expect(system.requireBucket).toHaveBeenCalledOnce();
  }));

it('respects the archive of one adopted partition', () =>
  inCatalog(async (catalog) => {
    await catalog.create('orders/0', {});
    await catalog.create('orders/1', on);
    const { id } = await catalog.partitioned.adopt('orders', { count: 2 });
    await catalog.partitioned.change(id, off);
    expect(await archivesOf(catalog, 'orders')).toEqual([undefined, {}]);
    await expect(catalog.partitioned.change(id, compacted, enabling)).rejects.toThrow('it has an archive');
  }));

it('needs the bucket only to turn an archive on', () =>
  inCatalog(async (catalog, system) => {
    await catalog.create('orders', on);
    await catalog.partitioned.open('visits', { count: 1, settings: on });
    system.requireBucket = () => Promise.reject(new Error('no bucket'));
    await catalog.create('orders', on);
    await catalog.partitioned.open('visits', { count: 1, settings: on });
    await catalog.change('orders', { archive: { afterMs: 2000 } });
    await catalog.change('orders', off);
    await expect(catalog.change('orders', on)).rejects.toThrow('no bucket');
    await expect(catalog.create('new', on)).rejects.toThrow('no bucket');
    await expect(catalog.partitioned.open('new', { count: 1, settings: on })).rejects.toThrow('no bucket');
    expect((await catalog.list({ prefix: 'new' })).logs).toEqual([]);
  }));
