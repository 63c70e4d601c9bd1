import { expect, it } from 'vitest';
import { ClusterArchive } from '../../src/archive/cluster-archive.js';
import type { SystemCatalog } from '../../src/catalog.js';
import type { LogInBackup, WantedRestore } from '../../src/index.js';
import { Purges } from '../../src/logs/purges.js';
import { putSeal, sealKey } from '../../src/records/pending-seals.js';
import { compactionOf, retentionOf } from '../../src/replicas/replica-settings.js';
import { UnfinishedRestores } from '../../src/restore/unfinished-restores.js';
import { TestSystem } from './test-system.js';

async function inCatalog(test: (catalog: SystemCatalog, system: TestSystem) => Promise<void>): Promise<void> {
  const system = await TestSystem.open('restores');
  await system.result(test(system.catalog, system));
}

const settings = { replicas: 3, retention: {} } as const;
const log: LogInBackup = { settings, firstOffset: 5, endOffset: 9, lastAppendTimeMs: 0, isClosed: false };
const plain: WantedRestore = { name: 'orders', source: 'one', logs: [log] };
/** More partitions than one transaction takes. */
const partitioned: WantedRestore = {
  ...plain,
  partitioned: { count: 20, hash: 'murmur2', earlierCounts: [10], settings },
  logs: Array.from({ length: 20 }, (_, index) => ({ ...log, partition: { index, generationEnds: [index + 1] } })),
};
const complete = { requireComplete: async () => {} };
const both = [
  ['a plain log', plain],
  ['a partitioned log', partitioned],
] as const;

async function namesIn(catalog: SystemCatalog): Promise<string[]> {
  const names = (await catalog.list({ prefix: 'orders' })).logs.map(({ name }) => name);
  return (await catalog.partitioned.find('orders')) ? [...names, 'orders'] : names;
}

it.each(both)('hides %s until it is complete, and then shows it once', (_, wanted) =>
  inCatalog(async (catalog) => {
    const [begun, again] = await Promise.all([catalog.restores.begin(wanted), catalog.restores.begin(wanted)]);
    expect(again).toEqual(begun);
    const named = { id: begun.id, name: 'orders' };
    await expect((wanted.partitioned ? catalog.partitioned : catalog).undelete(begun.id)).rejects.toThrow(
      `log purge orders --id ${begun.id}`,
    );
    await expect(catalog.undelete(begun.logs[0]!.id, 'other')).rejects.toThrow(`log purge orders --id ${begun.id}`);
    const requireComplete = () => Promise.reject(new Error('lacks records'));
    await expect(catalog.restores.finish(named, { requireComplete })).rejects.toThrow('lacks records');
    expect(await namesIn(catalog)).toEqual([]);
    await Promise.all([catalog.restores.finish(named, complete), catalog.restores.finish(named, complete)]);
    await catalog.restores.finish(named, { requireComplete });
    expect(await namesIn(catalog)).toHaveLength(wanted.partitioned ? 21 : 1);
    const shown = (await catalog.find(begun.logs[0]!.name))!.log;
    expect([shown.state, shown.restore, shown.restoredStart]).toEqual(['active', undefined, { firstOffset: 5 }]);
    expect((await catalog.partitioned.find('orders'))?.restore).toBeUndefined();
  }),
);

it.each(both)('never gives %s the name of another one', (_, wanted) =>
  inCatalog(async (catalog) => {
    const { id } = await catalog.restores.begin(wanted);
    await catalog.create('orders', {});
    await expect(catalog.restores.begin(wanted)).rejects.toThrow('never replaces');
    const options = { ...complete, beforeNaming: () => expect.unreachable() };
    await expect(catalog.restores.finish({ id, name: 'orders' }, options)).rejects.toThrow(
      new RegExp(`has taken the name.*log purge orders --id ${id}`),
    );
    await catalog.delete('orders');
    expect((await catalog.restores.begin(wanted)).id).toBe(id);
  }),
);

it.each(both)('keeps %s from other records, until it is purged on request', (_, wanted) =>
  inCatalog(async (catalog, { store }) => {
    const { id, logs } = await catalog.restores.begin(wanted);
    const purges = new Purges({ keepDeletedMs: 0 }, { store, logger: { info() {} } as never });
    purges.note({ log: logs[0]!, replicas: [] });
    await purges.check(Number.MAX_SAFE_INTEGER);
    const other = { ...wanted, source: 'other' };
    await expect(catalog.restores.begin(other)).rejects.toThrow(
      new RegExp(`other records.*log purge orders --id ${id}`),
    );
    await (wanted.partitioned ? catalog.partitioned.purge(id) : catalog.purge({ id, name: 'orders' }));
    await expect(catalog.restores.finish({ id, name: 'orders' }, complete)).rejects.toThrow('was deleted or purged');
    expect((await catalog.restores.begin(other)).id).not.toBe(id);
  }),
);

it('shows no partitioned log that has lost a partition, and creates that again', () =>
  inCatalog(async (catalog) => {
    const { id, logs } = await catalog.restores.begin(partitioned);
    await catalog.purge(logs[3]!);
    await expect(catalog.restores.finish({ id, name: 'orders' }, complete)).rejects.toThrow('was deleted or purged');
    await expect(catalog.restores.finish(logs[4]!, complete)).rejects.toThrow('was deleted or purged');
    await catalog.restores.begin(partitioned);
    await catalog.restores.finish({ id, name: 'orders' }, complete);
    const ends = (await catalog.partitioned.resolve('orders'))!.logs.map((each) => each!.partition!.generationEnds![0]);
    expect(ends).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 9, ...Array(10).fill(0)]);
  }));

it('stores nothing in a dry run, for bad input, on full disks, or before an upgrade', () =>
  inCatalog(async (catalog, system) => {
    const before = await catalog.revision();
    await catalog.restores.begin({ ...plain, isDryRun: true });
    const expired = { ...log, stream: { contentType: 'text/plain', expiresAtMs: -1 } };
    for (const wrong of [
      { logs: [] },
      { logs: [log, log] },
      { logs: [{ ...log, endOffset: 4 }] },
      { logs: [{ ...log, endOffset: 2 ** 52 + 1 }] },
      { logs: [{ ...log, lastAppendTimeMs: 2 ** 50 }] },
      { logs: [expired] },
      { source: '' },
      { logs: partitioned.logs },
    ]) {
      await expect(catalog.restores.begin({ ...plain, ...wrong })).rejects.toMatchObject({ code: 'invalid' });
    }
    system.isFull = true;
    await expect(catalog.restores.begin(plain)).rejects.toThrow('disks are full');
    expect(await catalog.revision()).toBe(before);
  }));

it('lets a hidden log upload to its archive, but not remove records', () =>
  inCatalog(async (catalog, { store, clock, random }) => {
    const begin = async (name: string, more: object) => {
      const logs = [{ ...log, settings: { ...settings, retention: { maxAgeMs: 1 }, ...more } }];
      return (await catalog.restores.begin({ ...plain, name, logs })).logs[0]!;
    };
    const [events, table] = [
      await begin('events', { archive: { afterMs: 1000 } }),
      await begin('table', { compaction: {} }),
    ];
    const archive = new ClusterArchive({ clusterId: 'c', node: 'a', readBytesMax: 2 ** 26 }, {
      store,
      clock,
      random,
    } as never);
    expect(await archive.componentsOf(events, () => events).isCurrent(1000)).toBe(true);
    expect([retentionOf(events), compactionOf(table)]).toEqual([{}, undefined]);
  }));

it.each(both)('notices when another caller finishes %s between two reads', async (_, wanted) => {
  for (const call of ['begin', 'finish'] as const) {
    for (const key of ['names/orders', 'deleted/orders', 'partitioned/deleted/orders']) {
      await inCatalog(async (catalog, system) => {
        const named = { id: (await catalog.restores.begin(wanted)).id, name: 'orders' };
        const before = async (read: string): Promise<void> => {
          if (read.startsWith(key)) await catalog.restores.finish(named, complete);
        };
        const store = Object.create(system.store, {
          get: { value: (read: string, how: never) => before(read).then(() => system.store.get(read, how)) },
          range: { value: (how: { prefix: string }) => before(how.prefix).then(() => system.store.range(how)) },
          transact: { value: (...args: [never]) => system.store.transact(...args) },
          watch: { value: (how: never) => system.store.watch(how) },
          version: { value: undefined },
        });
        const { restores } = system.catalogOn(store, {});
        const done = call === 'finish' ? restores.finish(named, complete) : restores.begin(wanted);
        const outcome = await done.then(() => 'done', String);
        expect(outcome).toContain(call === 'finish' ? 'done' : 'never replaces');
      });
    }
  }
});

it.each(both)('needs force for %s whose former log is not sealed, also in the dry run', (_, wanted) =>
  inCatalog(async ({ restores }, system) => {
    const { store } = system;
    system.completeSeal = async () => false;
    const key = sealKey(wanted.partitioned ? 'orders/19' : 'orders');
    await store.transact({ do: [putSeal({ key, log: 'former', revision: 1 })] });
    await expect(restores.begin({ ...wanted, isDryRun: true })).rejects.toMatchObject({ code: 'unsealed' });
    await restores.begin({ ...wanted, isDryRun: true, isForced: true });
    const named = { id: (await restores.begin(wanted)).id, name: 'orders' };
    await expect(restores.finish(named, complete)).rejects.toMatchObject({ code: 'unsealed' });
    await restores.finish(named, { ...complete, isForced: true });
  }),
);

it('removes the ends of its epochs with a log', () =>
  inCatalog(async (catalog, { store }) => {
    const { id } = await catalog.restores.begin({ ...plain, logs: [{ ...log, firstOffset: 0, endOffset: 0 }] });
    const keys = [`epoch-ends/${id}/7`, `epoch-ends/${id}0/7`];
    await store.transact({ do: keys.map((key) => ({ kind: 'put', key, value: Buffer.from('0') })) });
    await catalog.purge({ id, name: 'orders' });
    const purges = new Purges({ keepDeletedMs: 0 }, { store, logger: { info() {} } as never });
    purges.note((await catalog.findById(id))!);
    await purges.check(1);
    expect((await store.range({ prefix: 'epoch-ends/' })).entries.map(({ key }) => key)).toEqual([keys[1]]);
  }));

it.each(both)('warns after an hour that %s is not finished, until it is purged', (_, wanted) =>
  inCatalog(async (catalog, { clock }) => {
    const { id, logs } = await catalog.restores.begin(wanted);
    const unfinished = new UnfinishedRestores();
    const warningsAfter = async (ms: number) => {
      for (const each of logs) unfinished.note((await catalog.findById(each.id))!.log);
      return unfinished.alarms(clock.wallMs() + ms).map(({ message }) => message);
    };
    expect(await warningsAfter(3_000_000)).toEqual([]);
    expect(await warningsAfter(7_200_000)).toEqual([expect.stringMatching(`"orders" began 2 h ago.*--id ${id}\`.$`)]);
    await (wanted.partitioned ? catalog.partitioned.purge(id) : catalog.purge({ id, name: 'orders' }));
    expect(await warningsAfter(7_200_000)).toEqual([]);
  }),
);

const withLetters = (wanted: WantedRestore): WantedRestore => ({
  ...wanted,
  logs: wanted.logs.map((each) => ({ ...each, deadLetters: [log] })),
});

it.each(both)('shows the dead letters of %s together with it', (_, wanted) =>
  inCatalog(async (catalog) => {
    const begin = () => catalog.restores.begin(withLetters(wanted));
    const [first, second] = await Promise.all([begin(), begin()]);
    const ids = first.deadLetters!.map(({ id }) => id);
    expect(second.deadLetters!.map(({ id }) => id)).toEqual(ids);
    expect(await namesIn(catalog)).toEqual([]);
    await expect(catalog.restores.finish(first.deadLetters![0]!, complete)).rejects.toThrow('begin the restore again');
    const asked: string[] = [];
    const requireComplete = async (logs: readonly { id: string }[]) => void asked.push(...logs.map(({ id }) => id));
    await catalog.restores.finish({ id: first.id, name: 'orders' }, { requireComplete });
    expect(asked).toEqual(expect.arrayContaining(ids));
    for (const [at, { id, name }] of first.logs.entries()) {
      const [shown] = await catalog.findDeadLetters(id);
      expect([shown!.id, shown!.name, shown!.restore]).toEqual([ids[at], `${name}.dead`, undefined]);
    }
  }),
);

it('purges hidden dead letters with their log', () =>
  inCatalog(async (catalog) => {
    const { id, deadLetters } = await catalog.restores.begin(withLetters(plain));
    await catalog.purge({ id, name: 'orders' });
    expect((await catalog.findById(deadLetters![0]!.id))?.log.state).toBe('purged');
  }));
