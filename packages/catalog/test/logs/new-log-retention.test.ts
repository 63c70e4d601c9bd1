import { beforeEach, expect, it } from 'vitest';
import type { SystemCatalog } from '../../src/catalog.js';
import type { CatalogLog, LogSettings } from '../../src/records/catalog-types.js';
import { TestSystem } from './test-system.js';

type Retention = LogSettings['retention'];

const byDefault: Retention = { maxAgeMs: 7000, maxBytes: 5000 };
const contentType = 'text/plain';
let system: TestSystem;
/** The catalog of a node with a default. `system.catalog` is that of a node without one. */
let catalog: SystemCatalog;

beforeEach(async () => {
  system = await TestSystem.open('new-log-retention');
  catalog = system.catalogOn(system.store, byDefault);
});

const retentionOf = async (log: Promise<Pick<CatalogLog, 'settings'>>): Promise<Retention> =>
  (await system.result(log)).settings.retention;

async function partitionsOf(name: string): Promise<(Retention | undefined)[]> {
  const { logs } = (await system.result(catalog.partitioned.resolve(name)))!;
  return logs.map((log) => log?.settings.retention);
}

it.each<[Partial<LogSettings>, Retention]>([
  [{}, byDefault],
  [{ replicas: 1, archive: {} }, byDefault],
  [{ retention: {} }, {}],
  [{ retention: { maxAgeMs: 9000 } }, { maxAgeMs: 9000 }],
  [{ compaction: {} }, {}],
  [{ compaction: {}, retention: { maxBytes: 9 } }, { maxBytes: 9 }],
  [{ archive: { afterMs: 9000 } }, {}],
])('gives a log and partitions with %j the retention %j', async (settings, expected) => {
  expect(await retentionOf(catalog.create('plain', settings))).toEqual(expected);
  const { partitioned } = await system.result(catalog.partitioned.open('orders', { count: 2, settings }));
  expect(partitioned!.settings.retention).toEqual(expected);
  expect(await partitionsOf('orders')).toEqual([expected, expected]);
});

it('gives the default to streams, and to partitions', async () => {
  const { entry } = await system.result(catalog.openStream('chat', { contentType }));
  const { logs } = await system.result(catalog.partitioned.open('orders', { count: 2 }));
  expect([entry.log, ...logs].map(({ settings }) => settings.retention)).toEqual([byDefault, byDefault, byDefault]);
});

it('repeats a creation on nodes with any default, and changes nothing', async () => {
  const catalogs = [system.catalog, catalog, system.catalogOn(system.store, { maxAgeMs: 1000 })];
  for (const [at, first] of catalogs.entries()) {
    const log = await system.result(first.create(`plain-${at}`, {}));
    const opened = await system.result(first.partitioned.open(`orders-${at}`, { count: 2 }));
    for (const other of catalogs) {
      expect(await system.result(other.create(`plain-${at}`, {}))).toEqual(log);
      expect(await system.result(other.partitioned.open(`orders-${at}`, { count: 2 }))).toEqual(opened);
    }
  }
});

it('refuses a creation without limits if the log has the default', async () => {
  await system.result(catalog.create('plain', {}));
  await expect(system.result(catalog.create('plain', { retention: {} }))).rejects.toMatchObject({ code: 'exists' });
});

it('leaves an existing log unlimited when it is changed or undeleted', async () => {
  const { id } = await system.result(system.catalog.create('plain', {}));
  expect(await retentionOf(catalog.change('plain', { replicas: 5 }))).toEqual({});
  await system.result(catalog.delete('plain'));
  expect(await retentionOf(catalog.undelete(id))).toEqual({});
});

it.each([{}, byDefault])('gives added and replaced partitions the retention %j of their log', async (retention) => {
  const creator = system.catalogOn(system.store, retention);
  const other = system.catalogOn(system.store, { maxAgeMs: 1000 });
  const { partitioned } = await system.result(creator.partitioned.open('orders', { count: 1 }));
  await system.result(other.partitioned.grow(partitioned!.id, { count: 2 }));
  await system.result(other.delete('orders/1'));
  await system.result(other.create('orders/1', {}, {}, { mayReplacePartition: true }));
  expect(await partitionsOf('orders')).toEqual([retention, retention]);
});

it.each<Retention>([{}, { maxAgeMs: 9000 }])(
  'gives dead letters the retention %j of their source',
  async (retention) => {
    const { id } = await system.result(catalog.create('plain', { retention }));
    expect(await retentionOf(catalog.openDeadLetters(id))).toEqual(retention);
  },
);

it.each<[Retention, Retention]>([
  [byDefault, byDefault],
  [{}, {}],
  [{ maxAgeMs: 9000 }, { maxAgeMs: 9000 }],
  [{ maxAgeMs: 1000, maxBytes: 1 }, byDefault],
])('gives the fork of a log with %j the retention %j', async (retention, expected) => {
  const { id } = await system.result(catalog.create('source', { retention }, { contentType }));
  const stream = { contentType, fork: { source: id, offset: 0, asked: { offset: 0, subOffset: 0 } } };
  const forkOn = (node: SystemCatalog, name: string): Promise<Retention> =>
    retentionOf(node.openStream(name, stream).then(({ entry }) => entry.log));
  expect(await forkOn(catalog, 'fork')).toEqual(expected);
  expect(await forkOn(system.catalog, 'without-default')).toEqual({});
});
