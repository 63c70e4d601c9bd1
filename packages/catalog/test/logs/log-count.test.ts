import { budgets } from '@commitlog/cluster';
import { expect, test, vi } from 'vitest';
import { SystemCatalog } from '../../src/catalog.js';
import { LogCount, type LogLimits } from '../../src/logs/log-count.js';
import { Purges } from '../../src/logs/purges.js';
import { encodeLog, keys } from '../../src/records/catalog-records.js';
import { defaultEntry, TestSystem } from './test-system.js';

/** Number of logs of the largest kind that the budget must hold. */
const largestLogsMin = 20_000;
const refused = { code: 'too-many-logs' };

function limited(system: TestSystem, limits: Partial<LogLimits>): SystemCatalog {
  const { store, clock, random } = system;
  return new SystemCatalog({
    ...{ store, clock, random, count: new LogCount(limits, { store, clock }) },
    ...{ defaultEntry: () => defaultEntry, nodes: () => system.nodes, isSharing: () => true },
    completeSeal: system.completeSeal,
  });
}

test('counts deleted logs only beyond their budget, until they are purged', async () => {
  const system = await TestSystem.open('budget');
  // A thousandth of the budget. The limit also counts the carrier.
  const catalog = limited(system, { logsMax: 3, deletedBytesMax: budgets.deletedLogs / 1000 });
  const name = 'r'.repeat(100);
  let deleted = 0;
  const churn = async (): Promise<void> => {
    for (; deleted < 200; deleted += 1) {
      await catalog.activate((await catalog.create(name, {}, { ttlSeconds: 60 })).id);
      await catalog.delete(name);
    }
  };
  await expect(system.result(churn())).rejects.toThrow('commitlog log purge');
  expect(deleted).toBeGreaterThan(102);

  const purges = new Purges({ keepDeletedMs: 1 }, { store: system.store, logger: { info() {} } as never });
  for (const log of (await system.result(catalog.list({ isDeleted: true, limit: 2 }))).logs) {
    await system.result(catalog.purge(log));
    // As the carrier's leader does.
    const { carrier: _, ...released } = { ...log, state: 'purged' as const };
    await system.result(
      system.store.transact({ do: [{ kind: 'put', key: keys.log(log.id), value: encodeLog(released) }] }),
    );
    purges.note({ log: released, replicas: [] });
  }
  await system.result(purges.check(0));
  await system.result(catalog.create(name, {}));
});

test('reports the use of its limits, also for logs that other nodes have created', async () => {
  const system = await TestSystem.open('uses');
  await system.result(Promise.all(['a', 'b'].map((name) => system.catalog.create(name, {}))));
  const catalog = limited(system, { logsMax: 3 });
  catalog.limitUses();
  await system.pass(1000);
  const [logs, bytes] = catalog.limitUses();
  expect([logs, bytes]).toMatchObject([{ used: 2, max: 3 }, { max: budgets.logs }]);
  expect(bytes!.used).toBeGreaterThan(800);
  await system.result(system.catalog.delete('a'));
  await system.pass(1000);
  expect(catalog.limitUses()[0]!.used).toBe(1);
});

test('does not exceed the limit by undeleting', async () => {
  const system = await TestSystem.open('undelete');
  const catalog = limited(system, { logsMax: 1 });
  const { id } = await system.result(catalog.create('old', {}));
  await system.result(catalog.delete('old'));
  await system.result(catalog.create('new', {}));
  await expect(system.result(catalog.undelete(id))).rejects.toMatchObject(refused);
  await system.result(catalog.delete('new'));
  await system.result(catalog.undelete(id));
});

test('has budgets for the largest logs and cursors, and refuses logs beyond them', async () => {
  const system = await TestSystem.open('largest');
  system.nodes = new Map('abcde'.split('').map((letter) => [letter.repeat(63), 'up']));
  const catalog = limited(system, { liveBytesMax: (budgets.logs / largestLogsMin) * 20 });
  let created = 0;
  const fill = async (): Promise<void> => {
    for (; created < 100; created += 1) {
      const name = `${`${'n'.repeat(126)}/`.repeat(4)}${created}`;
      await catalog.activate((await catalog.create(name, { replicas: 5 }, { contentType: `a/${'b'.repeat(253)}` })).id);
    }
  };
  await expect(system.result(fill())).rejects.toMatchObject(refused);
  expect(created).toBeGreaterThan(20);
});

test('does not read deleted logs without replicas in a scan of all logs', async () => {
  const system = await TestSystem.open('scan');
  const { store } = system;
  const catalog = system.catalogOn(store);
  await system.result(Promise.all(['kept', 'gone'].map((name) => catalog.create(name, {}))));
  await system.result(catalog.delete('gone'));
  const get = vi.spyOn(store, 'get');
  const names: string[] = [];
  for await (const { log } of catalog.entries()) names.push(log.name);
  expect([names, get.mock.calls.length]).toEqual([['kept'], 1]);
});
