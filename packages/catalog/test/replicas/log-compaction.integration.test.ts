import { encodeBatch } from '@commitlog/record';
import { afterEach, expect, it } from 'vitest';
import { encodeLog, keys } from '../../src/records/catalog-records.js';
import type { CatalogLog, LogCompaction } from '../../src/records/catalog-types.js';
import { LogNodes } from './log-nodes.js';

const hourMs = 3_600_000;
const all = ['tea', 'milk', 'water'];
let nodes: LogNodes;

afterEach(() => nodes.stop());

/** A log with three values of one key. */
async function create(compaction?: LogCompaction): Promise<CatalogLog> {
  const { system } = nodes;
  const { id } = await system.result(system.catalog.create('drinks', compaction ? { compaction } : {}));
  const { log } = await system.result(system.catalog.activate(id));
  const leader = await nodes.leader(log);
  for (const value of all) {
    await system.result(leader.append(encodeBatch([{ key: Buffer.from('ann'), value: Buffer.from(value) }])));
  }
  return log;
}

/** Asks for a run, and returns the values a minute later. */
async function compacted(log: CatalogLog): Promise<string[]> {
  await nodes.system.result((await nodes.leader(log)).compact());
  await nodes.system.pass(60_000);
  return await nodes.valuesOf(log);
}

it('gives a small compacted log a group of its own', async () => {
  nodes = await LogNodes.open('own', 'abc', 1_000_000);
  const log = await create({});
  expect(log.carrier).toBeUndefined();
  expect(await compacted(log)).toEqual(['water']);
  expect(nodes.runs).toEqual(['done']);
});

it('moves a log that an earlier release has put into a shared group, and compacts it', async () => {
  nodes = await LogNodes.open('earlier', 'abc', 1_000_000);
  const { system } = nodes;
  const small = await create();
  expect(small.carrier).toBeDefined();
  const value = encodeLog({ ...small, settings: { ...small.settings, compaction: {} } });
  await system.result(system.store.transact({ do: [{ kind: 'put', key: keys.log(small.id), value }] }));
  await system.pass(10_000);
  const { log, carrier } = await nodes.entryOf(small);
  expect(carrier).toBeUndefined();
  expect(await nodes.valuesOf(log)).toEqual(all);
  expect(await compacted(log)).toEqual(['water']);
});

it('uses a changed minimum age', async () => {
  nodes = await LogNodes.open('changed');
  const log = await create({ minAgeMs: hourMs });
  expect(await compacted(log)).toEqual(all);
  expect((await nodes.leader(log)).compactionStatus?.last).toMatchObject({ heldBack: 2 });
  await nodes.system.result(nodes.system.catalog.change('drinks', { compaction: {} }));
  await nodes.system.pass(1000);
  expect(await compacted(log)).toEqual(['water']);
});

it.each([
  ['its minimum age was raised', () => nodes.system.catalog.change('drinks', { compaction: { minAgeMs: hourMs } })],
  ['it was deleted', () => nodes.system.catalog.delete('drinks')],
])('removes nothing from a log with an outdated catalog after %s', async (_, change) => {
  nodes = await LogNodes.open('outdated');
  const log = await create({});
  await nodes.system.pass(2000);
  const stores = [await nodes.withOldCopy(), await nodes.withOldCopy(), await nodes.withOldCopy()];
  for (const name of 'abc') await nodes.cutPower(name);
  await nodes.system.result<unknown>(change());
  for (const name of 'abc') await nodes.start(name, stores.pop());
  expect(await compacted(log)).toEqual(all);
});
