import { expect, it } from 'vitest';
import type { SystemCatalog } from '../../src/catalog.js';
import { TestSystem } from './test-system.js';

async function inCatalog(test: (catalog: SystemCatalog, system: TestSystem) => Promise<void>): Promise<void> {
  const system = await TestSystem.open('log settings');
  await system.result(test(system.catalog, system));
}

const topic = { compaction: { minAgeMs: 5 }, kafka: { 'segment.ms': '1000' } };

it.each(['_schemas', 'shops/_eu', 'x'.repeat(129), 'chat/-a'])('accepts an unusual name (%#)', (name) =>
  inCatalog(async (catalog) => {
    await catalog.create(name, {});
    expect((await catalog.find(name))?.log.name).toBe(name);
  }),
);

it('refuses the names that HTTP reserves', () =>
  inCatalog(async (catalog) => {
    await expect(catalog.create('__ds/orders', {})).rejects.toThrow('HTTP reserves');
    await expect(catalog.partitioned.open('__ds', { count: 1 })).rejects.toThrow('HTTP reserves');
  }));

it('gives dead letters a name of at most 128 characters, if their source has one', () =>
  inCatalog(async (catalog) => {
    const { id } = await catalog.create('o'.repeat(128), {});
    expect((await catalog.openDeadLetters(id)).name).toHaveLength(128);
  }));

it('keeps the settings of a topic through changes, an undeletion and a replaced partition', () =>
  inCatalog(async (catalog) => {
    const { id } = (await catalog.partitioned.open('orders', { count: 20, settings: topic })).partitioned!;
    await catalog.partitioned.change(id, { kafka: { 'segment.ms': '2000' }, compaction: { tombstoneMs: 0 } });
    await catalog.partitioned.change(id, { replicas: 1, retention: { maxBytes: 9 } });
    await catalog.change('orders/1', { retention: { maxBytes: 9 } });
    await catalog.delete('orders/2');
    await catalog.create('orders/2', {}, {}, { mayReplacePartition: true });
    await catalog.partitioned.delete(id);
    await catalog.partitioned.undelete(id);
    const { partitioned, logs } = (await catalog.partitioned.resolve('orders'))!;
    const expected = { kafka: { 'segment.ms': '2000' }, compaction: { tombstoneMs: 0 } };
    for (const log of [partitioned, ...logs]) {
      expect(log?.settings).toEqual({ replicas: 1, retention: { maxBytes: 9 }, ...expected });
    }
  }));

it('does not turn on compaction for a caller that passes only its ages', () =>
  inCatalog(async (catalog) => {
    const change = { compaction: {} };
    await catalog.create('plain', {});
    await expect(catalog.change('plain', change)).rejects.toThrow('is not compacted');
    await expect(catalog.create('plain', change)).rejects.toMatchObject({ code: 'exists' });
    const { id } = (await catalog.partitioned.open('orders', { count: 2 })).partitioned!;
    await expect(catalog.partitioned.change(id, change)).rejects.toThrow('is not compacted');
    await catalog.delete('orders/1');
    const replaced = catalog.create('orders/1', change, {}, { mayReplacePartition: true });
    await expect(replaced).rejects.toThrow('is not compacted');
    await Promise.all([catalog.create('mixed/0', change), catalog.create('mixed/1', {})]);
    await expect(catalog.partitioned.adopt('mixed', { count: 2 })).rejects.toThrow('only some of the partitions');
  }));

it('turns on compaction for all partitions, unless it would harm other users of the log', () =>
  inCatalog(async (catalog) => {
    const change = [{ compaction: {} }, { enablesCompaction: true }] as const;
    const { partitioned, logs } = await catalog.partitioned.open('orders', { count: 20 });
    const plain = await catalog.create('plain', {});
    for (const { id: source, name } of [plain, logs[19]!]) {
      const fork = { source, offset: 0, asked: { offset: 0, subOffset: 0 } };
      await catalog.openStream(`fork/${name}`, { contentType: 'text/plain', fork });
    }
    await catalog.create('brief', {}, { ttlSeconds: 60 });
    const refusals = {
      default: 'cannot become compacted',
      plain: 'its forks',
      'fork/plain': 'is a fork',
      brief: 'expires',
      'orders/0': 'log change orders --compact',
      [(await catalog.openDeadLetters(plain.id)).name]: 'dead letter',
    };
    for (const [name, why] of Object.entries(refusals))
      await expect(catalog.change(name, ...change)).rejects.toThrow(why);
    await expect(catalog.partitioned.change(partitioned!.id, ...change)).rejects.toThrow('its forks');
    await catalog.delete('fork/orders/19');
    await catalog.partitioned.change(partitioned!.id, ...change);
    const changed = (await catalog.partitioned.resolve('orders'))!.logs;
    expect(changed.filter((log) => log?.settings.compaction)).toHaveLength(20);
  }));

it('refuses a time to live and a fork for a compacted log', () =>
  inCatalog(async (catalog) => {
    const expiring = catalog.create('state', { compaction: {} }, { ttlSeconds: 60 });
    await expect(expiring).rejects.toThrow('cannot have a time to live');
    const { id: source } = await catalog.create('state', { compaction: {} });
    const fork = { source, offset: 0, asked: { offset: 0, subOffset: 0 } };
    await expect(catalog.openStream('copy', { contentType: 'text/plain', fork })).rejects.toThrow('is compacted');
  }));

it('names the ages of a compacted log that has the name already', () =>
  inCatalog(async (catalog) => {
    await catalog.create('state', { compaction: { tombstoneMs: 3_600_000 } });
    await expect(catalog.create('state', { compaction: {} })).rejects.toThrow('compacted, tombstones kept for 1 h');
  }));

it('does not compact dead letters', () =>
  inCatalog(async (catalog) => {
    const { id } = await catalog.create('orders', { replicas: 1, ...topic });
    expect((await catalog.openDeadLetters(id)).settings).toEqual({ replicas: 1, retention: {} });
  }));

it.each([{ compaction: { minAgeMs: -1 } }, { compaction: { tombstoneMs: 0.5 } }, { kafka: { a: 'x'.repeat(2048) } }])(
  'refuses a setting that is out of range (%#)',
  (settings) =>
    inCatalog((catalog) => expect(catalog.create('orders', settings)).rejects.toMatchObject({ code: 'invalid' })),
);

it.each([1, 40])('lets one of two exclusive creators of %i partitions succeed', (count) =>
  inCatalog(async ({ partitioned }) => {
    const create = () => partitioned.open('orders', { count, isExclusive: true });
    const results = await Promise.allSettled([create(), create()]);
    const outcomes = results.map((result) => (result.status === 'rejected' ? result.reason.code : 'created'));
    expect(new Set(outcomes)).toEqual(new Set(['created', 'exists']));
  }),
);
