import type { SystemStore } from '@commitlog/cluster';
import { KvError } from '@commitlog/kv';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import { keys } from '../../src/records/catalog-records.js';
import type { CatalogEntry } from '../../src/records/catalog-types.js';
import { LeaderPoll } from '../../src/replicas/leader-poll.js';
import { TestSystem } from '../logs/test-system.js';

const limit = { retention: { maxBytes: 1000 } };

/** The poll of node `a`, which stores `log-0`, `log-1` and so on. Later logs are larger. */
async function givenLogs(count: number) {
  const system = await TestSystem.open('poll');
  const { catalog } = system;
  const hosted = new Map<string, { entry: CatalogEntry; log: ReplicatedLog }>();
  const create = async (at: number): Promise<void> => {
    const entry = await catalog.activate((await catalog.create(`log-${at}`, {})).id);
    hosted.set(entry.log.id, { entry, log: { describe: () => ({ bytes: at }) } as ReplicatedLog });
  };
  for (let at = 0; at < count; at += 1) await system.result(create(at));
  const node = { isBehind: true, asked: [] as string[], onAnswer: (): void => {} };
  const store: SystemStore = {
    ...system.store,
    range: (options) =>
      node.isBehind ? Promise.reject(new KvError('unavailable', 'the disk is full')) : system.store.range(options),
    get: async (key, options) => {
      expect(options).toEqual({ mayAskLeader: true });
      node.asked.push(key);
      const found = await system.store.get(key);
      node.onAnswer();
      return found;
    },
  };
  const applied: CatalogEntry[] = [];
  const poll = new LeaderPoll('a', { store, hosted, carried: new Map(), apply: (entry) => applied.push(entry) });
  return { system, hosted, node, applied, round: () => system.result(poll.round()) };
}

it('reports only the logs that have changed', async () => {
  const { system, applied, round } = await givenLogs(3);
  await system.result(system.catalog.change('log-1', limit));
  await round();
  expect(applied).toMatchObject([{ log: { name: 'log-1', settings: limit } }]);
});

it('asks about no log while its own copy of the catalog is current', async () => {
  const { node, round } = await givenLogs(1);
  node.isBehind = false;
  await round();
  expect(node.asked).toEqual([]);
});

it('asks about the largest logs in each round, and about the others in turn', async () => {
  const { hosted, node, round } = await givenLogs(300);
  const all = [...hosted.keys()].map(keys.log);
  const askedInRound = async (): Promise<readonly string[]> => {
    await round();
    return node.asked.splice(0).filter((key) => all.includes(key));
  };
  const [first, second] = [await askedInRound(), await askedInRound()];
  expect(first).toHaveLength(250);
  expect(new Set([...first, ...second]).size).toBe(300);
  expect(all.filter((key) => first.includes(key) && second.includes(key))).toEqual(all.slice(-50));
});

it('drops an answer if the watch has reported the log meanwhile', async () => {
  const { system, hosted, node, applied, round } = await givenLogs(1);
  await system.result(system.catalog.change('log-0', limit));
  node.onAnswer = () => {
    for (const each of hosted.values()) each.entry = { ...each.entry };
  };
  await round();
  expect(applied).toEqual([]);
});
