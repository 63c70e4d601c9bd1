import { KvError } from '@commitlog/kv';
import { sleep } from '@commitlog/runtime';
import { describe, expect, test } from 'vitest';
import { SystemCatalog } from '../../src/catalog.js';
import { LogCount } from '../../src/logs/log-count.js';
import { partitionNames } from '../../src/logs/partitions.js';
import { Purges } from '../../src/logs/purges.js';
import { TaskSweeper } from '../../src/partitioned/task-sweeper.js';
import { prefixes } from '../../src/records/catalog-records.js';
import { partitionedPrefixes } from '../../src/records/partitioned-records.js';
import { TestSystem } from '../logs/test-system.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const contentType = 'application/json';
/** Three steps. */
const many = 33;

/** Runs a test in virtual time. */
async function run(body: (catalog: SystemCatalog, system: TestSystem) => Promise<void>): Promise<void> {
  const system = await TestSystem.open('partitioned');
  await system.result(body(system.catalog, system));
}

async function create(catalog: SystemCatalog, count: number): Promise<string> {
  return (await catalog.partitioned.open('orders', { count })).partitioned!.id;
}

async function createDeleted(catalog: SystemCatalog, count: number): Promise<string> {
  return (await catalog.partitioned.delete(await create(catalog, count))).id;
}

async function createOrdinary(catalog: SystemCatalog, count: number): Promise<string> {
  await Promise.all(partitionNames('orders', count).map((name) => catalog.create(name, {})));
  return '';
}

/** A catalog that calls `before` with the number of each transaction. */
function interrupted(system: TestSystem, before: (at: number) => unknown): SystemCatalog {
  const { store, clock, random } = system;
  let at = -1;
  const transact: typeof store.transact = async (transaction) => {
    at += 1;
    await before(at);
    return await store.transact(transaction);
  };
  return new SystemCatalog({ store: { ...store, transact }, clock, random, nodes: () => system.nodes });
}

/** Counts the logs and indexes of each kind. It completes no task. */
async function stateOf({ catalog, store }: TestSystem): Promise<Record<string, number>> {
  const kinds = (await store.range({ prefix: 'partitioned/' })).entries.map(({ key }) => key.split('/')[1]!);
  for (const isDeleted of [false, true]) {
    for (const { name, state, settings, partition } of (await catalog.list({ prefix: 'o', isDeleted })).logs) {
      kinds.push(`${name.split('/')[0]} ${state} ${settings.replicas}${partition ? '' : ' ordinary'}`);
    }
  }
  return Object.fromEntries(kinds.map((kind) => [kind, kinds.filter((each) => each === kind).length]));
}

const named = { logs: 1, names: 1 };
const tasks: Record<
  string,
  [typeof create, (of: SystemCatalog['partitioned'], id: string) => Promise<unknown>, object]
> = {
  create: [async () => '', (of) => of.open('orders', { count: many }), { ...named, 'orders created 3': many }],
  adopt: [createOrdinary, (of) => of.adopt('orders', { count: many }), { ...named, 'orders created 3': many }],
  change: [create, (of, id) => of.change(id, { replicas: 5 }), { ...named, 'orders created 5': many }],
  grow: [create, (of, id) => of.grow(id, { count: 2 * many }), { ...named, 'orders created 3': 2 * many }],
  delete: [create, (of, id) => of.delete(id), { logs: 1, deleted: 1, 'orders deleted 3': many }],
  undelete: [createDeleted, (of, id) => of.undelete(id, 'old'), { ...named, 'old created 3': many }],
  purge: [createDeleted, (of, id) => of.purge(id), {}],
};

describe.each(Object.entries(tasks))('%s', (_, [prepare, call, done]) => {
  test.each([0, 1, 2, 3])('affects all partitions or none after a crash before transaction %i', async (crashAt) => {
    const system = await TestSystem.open('crash');
    const id = await system.result(prepare(system.catalog, many));
    const before = await system.result(stateOf(system));
    const dying = interrupted(system, (at) => at === crashAt && Promise.reject(new KvError('closed', 'crash')));
    await expect(system.result(call(dying.partitioned, id))).rejects.toMatchObject({
      code: crashAt === 0 ? 'closed' : 'unfinished',
    });

    // A former leader may still work, too.
    const sweepers = [system.catalog, dying].map(
      ({ partitioned }) => new TaskSweeper({ partitioned, isLeader: () => true, clock: system.clock, logger }),
    );
    for (const sweeper of sweepers) sweeper.start();
    const isOpen = async () => (await system.store.range({ prefix: 'partitioned/tasks/' })).entries.length > 0;
    for (let turn = 0; turn < 1000 && (await system.result(isOpen())); turn += 1) system.clock.advance(100);

    expect(await system.result(stateOf(system))).toEqual(crashAt === 0 ? before : done);
  });
});

describe.each([3, many])('with %i partitions', (count) => {
  const last = `orders/${count - 1}`;

  test.each([false, true])('gives up if another log takes a name first (undelete: %s)', (isUndelete) =>
    run(async (catalog, system) => {
      const id = isUndelete ? await createDeleted(catalog, count) : '';
      const before = await stateOf(system);
      const late = interrupted(system, (at) => at === 0 && catalog.create(`old/${count - 1}`, {})).partitioned;
      await expect(isUndelete ? late.undelete(id, 'old') : late.open('old', { count })).rejects.toMatchObject({
        code: 'exists',
      });
      expect(await stateOf(system)).toEqual({ ...before, 'old created 3 ordinary': 1 });
    }),
  );

  test('creates one log for concurrent calls', () =>
    run(async (catalog) => {
      expect(new Set(await Promise.all([1, 2, 3].map(() => create(catalog, count)))).size).toBe(1);
    }));

  test('deletes a partition that comes back just before the deletion of all', () =>
    run(async (catalog, system) => {
      const id = await create(catalog, count);
      const one = await catalog.delete(last);
      await interrupted(system, (at) => at === 0 && catalog.undelete(one.id)).partitioned.delete(id);
      expect(await stateOf(system)).toEqual({ logs: 1, deleted: 1, 'orders deleted 3': count });
    }));

  test('undeletes dead letters and sources of forks, but no partition that was deleted before', () =>
    run(async (catalog) => {
      const { partitioned, logs } = await catalog.partitioned.open('orders', { count, contentType });
      const { id } = partitioned!;
      const letters = await catalog.openDeadLetters(logs[0]!.id);
      const fork = { source: logs[1]!.id, offset: 0, asked: { offset: 0, subOffset: 0 } };
      await catalog.openStream('fork', { contentType, fork });
      await catalog.delete(last);
      for (const name of ['orders', 'old']) {
        await catalog.partitioned.delete(id);
        expect((await catalog.list({ prefix: 'o' })).logs).toEqual([]);
        await expect(catalog.undelete(logs[0]!.id)).rejects.toThrow('undelete "orders"');
        await catalog.partitioned.undelete(id, name);
        const ids = (await catalog.partitioned.resolve(name))!.logs.map((log) => log?.id);
        expect(ids).toEqual([...logs.slice(0, -1).map((log) => log.id), undefined]);
        expect((await catalog.find(`${name}/0.dead`))?.log.id).toBe(letters.id);
      }
      await create(catalog, count);
    }));
});

test.each(['orders', 'orders/1', 'orders/3', 'orders/1023'])('reserves the name "%s"', (name) =>
  run(async (catalog) => {
    await create(catalog, 3);
    await catalog.delete('orders/1');
    await catalog.create('other', {});
    const { id } = await catalog.delete('other');
    const refusal = '"orders" is a partitioned log, with the partitions "orders/0" to "orders/2"';
    await expect(catalog.create(name, {})).rejects.toThrow(refusal);
    await expect(catalog.openStream(name, { contentType })).rejects.toThrow(refusal);
    await expect(catalog.undelete(id, name)).rejects.toThrow(refusal);
    await expect(catalog.partitioned.open(name, { count: 2 })).rejects.toMatchObject({ code: 'exists' });
  }),
);

test.each(['orders', 'orders/3'])('refuses a log "%s" that was planned before the reservation', (name) =>
  run(async (catalog, system) => {
    const late = interrupted(system, (at) => at === 0 && create(catalog, 3));
    await expect(late.create(name, {})).rejects.toMatchObject({ code: 'exists' });
  }),
);

test('keeps its count when the last partition is deleted, and lets a new log replace it', () =>
  run(async (catalog) => {
    const wanted = { count: 3, contentType, settings: { replicas: 1 } } as const;
    await catalog.partitioned.open('orders', wanted);
    const { id } = await catalog.delete('orders/2');
    await expect(create(catalog, 2)).rejects.toThrow('has 3 partitions');
    await expect(create(catalog, 3)).rejects.toThrow('"orders/2" is missing');
    expect(await catalog.undelete(id, 'aside')).not.toHaveProperty('partition');
    const log = await catalog.create('orders/2', {}, {}, { mayReplacePartition: true });
    expect((await catalog.partitioned.open('orders', wanted)).logs[2]).toEqual(log);
  }));

test('purges the partitions that were deleted or replaced before, too', () =>
  run(async (catalog, system) => {
    const id = await create(catalog, 3);
    for (const name of ['orders/0', 'orders/2']) await catalog.delete(name);
    await catalog.create('orders/2', {}, {}, { mayReplacePartition: true });
    await catalog.partitioned.delete(id);
    await catalog.partitioned.purge(id);
    expect(await stateOf(system)).toEqual({});
  }));

test('begins again, or is forgotten, after all partitions were deleted one by one', () =>
  run(async (catalog) => {
    await create(catalog, 2);
    for (const name of partitionNames('orders', 2)) await catalog.delete(name);
    await create(catalog, 1);
    const log = await catalog.delete('orders/0');
    await catalog.partitioned.removeEmpty();
    expect(await catalog.partitioned.find('orders')).toMatchObject({ count: 1 });
    await catalog.purge(log);
    await catalog.partitioned.removeEmpty();
    expect(await catalog.partitioned.find('orders')).toBeUndefined();
  }));

test('stores no record for partitions that are ordinary logs, unless asked', () =>
  run(async (catalog) => {
    const { partitioned } = catalog;
    const count = 2;
    const logs = [await catalog.create('orders/0', {}), await catalog.create('orders/1', {})];
    expect(await partitioned.open('orders', { count })).toEqual({ logs });
    await expect(partitioned.adopt('orders', { count: 1 })).rejects.toThrow('has 2 partitions');
    await partitioned.adopt('orders', { count, hash: 'murmur2' });
    expect(await partitioned.open('orders', { count })).toMatchObject({ logs, partitioned: { hash: 'murmur2' } });
    await expect(partitioned.open('orders', { count, hash: 'crc32' })).rejects.toThrow('by the hash murmur2');
  }));

test('creates no partitions next to a plain log, but opens those that are ordinary logs', () =>
  run(async (catalog) => {
    for (const name of ['orders/0', 'orders/1', 'orders', 'emails']) await catalog.create(name, {});
    await expect(catalog.partitioned.open('emails', { count: 4 })).rejects.toThrow('keeps its name');
    expect(await catalog.partitioned.open('orders', { count: 2 })).not.toHaveProperty('partitioned');
    await expect(catalog.partitioned.adopt('orders', { count: 2 })).rejects.toThrow('keeps its name');
  }));

test.each([{ ttlSeconds: 5 }, { contentType }])('does not adopt a log that differs by %j', (purpose) =>
  run(async (catalog) => {
    await catalog.create('orders/0', {});
    await catalog.create('orders/1', {}, purpose);
    await expect(catalog.partitioned.adopt('orders', { count: 2 })).rejects.toThrow('"orders/1" cannot become');
  }),
);

test('changes only the given settings, and refuses a late request', () =>
  run(async (catalog) => {
    const id = await create(catalog, 2);
    const condition = { unchangedSince: BigInt(await catalog.revision()) };
    const retention = { maxBytes: 5 };
    await catalog.change('orders/1', { replicas: 1 });
    await catalog.partitioned.change(id, { retention }, condition);
    await expect(catalog.partitioned.change(id, { retention: {} }, condition)).rejects.toMatchObject({
      code: 'changed',
    });
    await expect(catalog.partitioned.delete(id, condition)).rejects.toMatchObject({ code: 'changed' });
    const { logs } = (await catalog.partitioned.resolve('orders'))!;
    expect(logs.map((log) => log?.settings)).toEqual([3, 1].map((replicas) => ({ replicas, retention })));
  }));

test('creates nothing if the partitions exceed the limit of logs', () =>
  run(async (_, system) => {
    const { store, clock, random } = system;
    const count = new LogCount({ logsMax: many - 1 }, system);
    const catalog = new SystemCatalog({ store, clock, random, count, nodes: () => system.nodes });
    await expect(create(catalog, many)).rejects.toMatchObject({ code: 'too-many-logs' });
    expect(await stateOf(system)).toEqual({});
    await catalog.create('other', {});
  }));

test.each([0, 1])('undeletes all or none if the time is over before transaction %i', (overAt) =>
  run(async (catalog, system) => {
    const id = await createDeleted(catalog, many);
    const purges = new Purges({ keepDeletedMs: 0 }, { store: system.store, logger });
    purges.note({ log: (await catalog.list({ isDeleted: true })).logs[0]!, replicas: [] });
    const { partitioned } = interrupted(system, async (at) => {
      for (let check = 0; at === overAt && check < 2; check += 1) await purges.check(system.clock.wallMs());
    });
    await Promise.allSettled([partitioned.undelete(id)]);
    expect(await stateOf(system)).toEqual(
      [{ 'orders deleted 3': many - 1 }, { ...named, 'orders created 3': many }][overAt],
    );
  }),
);

describe('on a full disk', () => {
  const settings = { essentialPrefixes: [prefixes.deleted], seriesPrefixes: [partitionedPrefixes.deleted] };

  async function createPlaced({ catalog }: TestSystem, name: string, count: number) {
    const { partitioned, logs } = await catalog.partitioned.open(name, { count });
    for (const { id } of logs) await catalog.activate(id);
    return { id: partitioned!.id, logs };
  }

  async function fillDisk(system: TestSystem): Promise<void> {
    system.disk.capacityBytes = system.disk.usedBytes;
    await system.until('a full disk', () => system.member.member.status.isStorageRefusing);
  }

  test('deletes and purges 1,024 partitions, of which the first are gone', async () => {
    const system = await TestSystem.open('full', settings);
    const { catalog, clock } = system;
    const { id, logs } = await system.result(createPlaced(system, 'orders', 1024));
    for (const log of logs.slice(0, 16)) await system.result(catalog.delete(log.name));
    await system.result(sleep(2000, clock));
    await fillDisk(system);

    await expect(system.result(catalog.partitioned.open('new', { count: many }))).rejects.toThrow('are full');
    await system.result(catalog.partitioned.delete(id));
    await system.result(sleep(2000, clock));
    await system.result(catalog.partitioned.purge(id));

    expect((await system.result(catalog.findById(logs.at(-1)!.id)))?.log.state).toBe('purged');
  });

  /** Stops a task after its first step, fills the disk, and deletes the log as a client does. */
  async function deleteDuring(kind: 'create' | 'grow' | 'change', count: number) {
    const system = await TestSystem.open('interrupted', settings);
    const { store, clock, random, nodes } = system;
    const id = kind === 'create' ? '' : (await system.result(createPlaced(system, 'orders', 32))).id;
    const stopping = interrupted(system, (at) => at === 2 && Promise.reject(new Error('stopped'))).partitioned;
    const calls = {
      create: () => stopping.open('orders', { count }),
      grow: () => stopping.grow(id, { count }),
      change: () => stopping.change(id, { replicas: 5 }),
    };
    await expect(system.result<unknown>(calls[kind]())).rejects.toThrow('stopped');
    await system.result(sleep(2000, clock));
    await fillDisk(system);
    const { partitioned } = new SystemCatalog({ store, clock, random, nodes: () => nodes, isFull: () => true });
    const found = await system.result(partitioned.resolve('orders'));
    return { system, id: (await system.result(partitioned.delete(found!.partitioned.id))).id };
  }

  test.each(['create', 'grow', 'change'] as const)('deletes and purges a log during the task %s', async (kind) => {
    const { system, id } = await deleteDuring(kind, 1024);
    await system.result(system.catalog.partitioned.purge(id));
    expect(await system.result(stateOf(system))).toEqual({});
  });

  test.each(['create', 'grow'] as const)('completes the task %s when the log is undeleted', async (kind) => {
    const { system, id } = await deleteDuring(kind, 96);
    const { partitioned } = system.catalog;
    system.disk.capacityBytes = Number.POSITIVE_INFINITY;
    await system.until('space', () => !system.member.member.status.isStorageRefusing);
    expect(await system.result(partitioned.undelete(id, 'old'))).not.toHaveProperty('missingFrom');
    const { logs } = (await system.result(partitioned.resolve('old')))!;
    expect(logs.map((log) => log?.partition?.count)).toEqual(Array(96).fill(96));
    expect(logs.filter((log) => log?.state === 'active')).toHaveLength(kind === 'grow' ? 32 : 0);
  });

  test('deletes a large log that was created on an almost full disk', async () => {
    const system = await TestSystem.open('tight', settings);
    const { catalog, disk, clock } = system;
    disk.capacityBytes = disk.usedBytes + 2.75 * 2 ** 20;
    const id = await system.result(create(catalog, 256));
    await system.result(sleep(2000, clock));
    await fillDisk(system);

    await system.result(catalog.partitioned.delete(id));
    await system.result(catalog.partitioned.purge(id));

    expect(await system.result(stateOf(system))).toEqual({});
  });

  test('names the remedy when the reserve is spent, and still purges', async () => {
    const system = await TestSystem.open('spent', settings);
    const { partitioned } = system.catalog;
    const old = await system.result(createPlaced(system, 'old', many));
    const { id } = await system.result(createPlaced(system, 'orders', many));
    await system.result(partitioned.delete(old.id));
    await system.result(sleep(2000, system.clock));
    await fillDisk(system);
    const spend = async (): Promise<void> => {
      for (let round = 0; round < 50; round += 1) await partitioned.undelete((await partitioned.delete(id)).id);
    };

    await expect(system.result(spend())).rejects.toThrow(/^nothing was written.*trim a log/);
    await expect(system.result(partitioned.purge(old.id))).resolves.toMatchObject({ name: 'old' });
  });
});

test('shows a new count when all its partitions exist, and before a key can move', () =>
  run(async (catalog, system) => {
    const id = await create(catalog, 32);
    const seen: unknown[] = [];
    const look = async () => {
      const [first, last] = await Promise.all(['orders/0', 'orders/63'].map((name) => catalog.find(name)));
      seen.push([(await catalog.partitioned.find('orders'))?.count, last !== undefined, first?.log.partition?.count]);
    };
    await interrupted(system, look).partitioned.grow(id, { count: 64 });
    expect(seen.slice(2)).toEqual([
      [32, false, 32],
      [64, true, 32],
      [64, true, 64],
    ]);
  }));

test('refuses compaction if a partition gets a fork after the check', () =>
  run(async (catalog, system) => {
    const id = await create(catalog, many);
    const fork = { source: (await catalog.find('orders/0'))!.log.id, offset: 0, asked: { offset: 0, subOffset: 0 } };
    const racing = interrupted(system, (at) => at === 0 && catalog.openStream('copy', { contentType, fork }));
    await expect(racing.partitioned.change(id, { compaction: {} }, { enablesCompaction: true })).rejects.toThrow(
      'forks',
    );
  }));

test('a log that was found before shows its growth and its deletion at once', () =>
  run(async (catalog) => {
    const { partitioned } = catalog;
    expect(await partitioned.find('orders')).toBeUndefined();
    const id = await create(catalog, 2);
    const counts = async () => [(await partitioned.find('orders'))?.count, (await partitioned.findById(id))?.count];
    expect(await counts()).toEqual([2, 2]);
    await partitioned.grow(id, { count: 4 });
    expect(await counts()).toEqual([4, 4]);
    await partitioned.delete(id);
    expect(await partitioned.find('orders')).toBeUndefined();
  }));
