import type { ServedLog } from '@commitlog/replicated-log';
import { sleep } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import { enforcedPartitioning, withFence } from '../../src/replicas/fence.js';
import { GenerationEnds } from '../../src/replicas/generation-ends.js';
import { sealRevisionOf, withSeal } from '../../src/replicas/seal.js';
import { TestSystem } from '../logs/test-system.js';

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const place = { of: 'a', index: 1, count: 4, hash: 'crc32', earlierCounts: [2], generationEnds: [] } as const;

test('a seal and a fence keep each other', () => {
  for (const metadata of [withSeal(withFence('', place), 7), withFence(withSeal('', 7), place)]) {
    expect([sealRevisionOf(metadata), enforcedPartitioning(metadata, place)?.count]).toEqual([7, 4]);
  }
});

test('enforces only a count that is committed in this partitioned log', () => {
  expect(enforcedPartitioning('', place)).toBeUndefined();
  expect(enforcedPartitioning(withFence('', { ...place, of: 'b' }), place)).toBeUndefined();
  expect(enforcedPartitioning('', { ...place, generationEnds: [0] })?.count).toBe(4);
  const later = withFence('', { ...place, count: 8, earlierCounts: [2, 4] });
  expect(enforcedPartitioning(withFence(later, place), place)?.count).toBe(8);
});

test('the end of a generation outlasts a deletion, and is lowered when records are lost', async () => {
  const system = await TestSystem.open('ends');
  const { catalog, store, clock } = system;
  const replica = { endOffset: 9, changeMetadata: async () => {} };
  const leaderOf = () => replica as unknown as ServedLog;
  const ends = new GenerationEnds({ store, clock, logger, leaderOf, isLeader: () => true });
  const first = async () => (await catalog.find('orders/0', { isCurrent: true }))!.log;
  const endsAt = async (endOffset: number) => {
    ends.note(await first());
    await sleep(1000, clock);
    ends.note(await first());
    replica.endOffset = endOffset;
    await sleep(6000, clock);
    return (await first()).partition!.generationEnds;
  };
  const body = async () => {
    const { id } = (await catalog.partitioned.open('orders', { count: 1 })).partitioned!;
    await catalog.activate((await first()).id);
    await catalog.partitioned.grow(id, { count: 2 });
    expect(await endsAt(20)).toEqual([9]);
    await catalog.partitioned.undelete((await catalog.partitioned.delete(id)).id);
    await catalog.partitioned.grow(id, { count: 4 });
    expect(await endsAt(30)).toEqual([9, 20]);
    expect(await endsAt(12)).toEqual([9, 12]);
    ends.stop();
  };
  await system.result(body());
});

test('the end of a generation includes a batch that was accepted before the fence was applied', async () => {
  const system = await TestSystem.open('late batch');
  const { catalog, store, clock } = system;
  let entries = 0;
  // The batch follows the fence, so it is applied only with the next entry.
  const changeMetadata = async () => {
    entries += 1;
    if (entries === 2) replica.endOffset += 1;
  };
  const replica = { endOffset: 9, changeMetadata };
  const leaderOf = () => replica as unknown as ServedLog;
  const ends = new GenerationEnds({ store, clock, logger, leaderOf, isLeader: () => true });
  const first = async () => (await catalog.find('orders/0', { isCurrent: true }))!.log;
  const body = async () => {
    const { id } = (await catalog.partitioned.open('orders', { count: 1 })).partitioned!;
    await catalog.activate((await first()).id);
    await catalog.partitioned.grow(id, { count: 2 });
    ends.note(await first());
    await sleep(1000, clock);
    ends.stop();
    return (await first()).partition!.generationEnds;
  };
  expect(await system.result(body())).toEqual([10]);
});
