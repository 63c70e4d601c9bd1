import type { SystemStore } from '@commitlog/cluster';
import { expect, test } from 'vitest';
import { LogNodes } from './log-nodes.js';

const value = 'x'.repeat(1000);

/** A store whose own copy stays as it is now, as after a start without a quorum. */
async function frozen({ system }: LogNodes, hasLeader: boolean): Promise<SystemStore> {
  const { store } = system;
  const copy = await system.result(store.range());
  const requireLeader = (): void => {
    if (!hasLeader) throw new Error('the catalog has no leader');
  };
  return {
    ...store,
    get: async (key, options) => {
      if (options?.consistency === 'serializable') return copy.entries.find((entry) => entry.key === key);
      requireLeader();
      return await store.get(key, options);
    },
    range: async (options) => {
      const entries = copy.entries.filter(({ key }) => key.startsWith(options?.prefix ?? ''));
      if (options?.consistency === 'serializable') return { ...copy, entries };
      requireLeader();
      return await store.range(options);
    },
    watch: (options) => store.watch({ ...options, from: Number.MAX_SAFE_INTEGER }),
  };
}

test.each([
  ['its own group', 0, true],
  ['its own group', 0, false],
  ['a shared group', 1_000_000, true],
  ['a shared group', 1_000_000, false],
])('a limit that was lifted removes nothing from %s (%d), catalog with a leader: %s', async (_, small, hasLeader) => {
  const nodes = await LogNodes.open('outdated', 'abc', small);
  const { system } = nodes;
  const log = await nodes.create('orders', { retention: { maxAgeMs: 30_000 } });
  await system.pass(2000);
  const outdated = await frozen(nodes, hasLeader);
  await system.result(system.catalog.change('orders', { retention: {} }));
  for (let count = 0; count < 40; count += 1) await nodes.append(log, value);

  for (const name of 'abc') await nodes.cutPower(name);
  for (const name of 'abc') await nodes.start(name, outdated);
  await system.pass(70_000);

  expect(await nodes.valuesOf(log)).toHaveLength(41);
  await nodes.stop();
});

test('without a leader of the catalog, a shared group asks once per check, and says so', async () => {
  const nodes = await LogNodes.open('paused', 'abc', 1_000_000);
  const { system } = nodes;
  for (let at = 0; at < 20; at += 1) await nodes.create(`orders-${at}`, { retention: { maxAgeMs: 30_000 } });
  const withoutLeader = await frozen(nodes, false);
  for (const name of 'abc') await nodes.cutPower(name);
  const started = [];
  for (const name of 'abc') started.push(await nodes.start(name, withoutLeader));
  await system.pass(40_000);

  const carriers = [...started[0]!.groups()];
  expect(carriers.length).toBeLessThan(20);
  expect(nodes.problems.filter((each) => each.endsWith('retention-paused'))).toHaveLength(carriers.length);
  expect(nodes.complaints).toContainEqual(expect.stringContaining('retention pauses until the catalog confirms'));
  await nodes.stop();
});

test.each([0, 1_000_000])('a current limit removes records, with small logs up to %d bytes', async (small) => {
  const nodes = await LogNodes.open('current', 'abc', small);
  const log = await nodes.create('orders', { retention: { maxAgeMs: 30_000 } });
  for (let count = 0; count < 40; count += 1) await nodes.append(log, value);
  await nodes.system.pass(70_000);
  expect((await nodes.valuesOf(log)).length).toBeLessThan(20);
  await nodes.stop();
});
