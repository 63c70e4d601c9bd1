import { partitioningOf } from '@commitlog/api/client';
import { expect, test, vi } from 'vitest';
import { KeyRouter } from '../../src/append/key-router.js';
import { roundRobin } from '../../src/handles/round-robin.js';
import { openSender } from '../append/scripted-transport.js';

/** The router knows two of four partitions, and none of them answers. */
function stalledLog() {
  const partitions = [0, 1, 2, 3].map(() => openSender());
  const router = new KeyRouter({ count: 2, hash: 'crc32' }, (at) => partitions[at]!.sender);
  const current = { partitioning: partitioningOf([2, 4], 'crc32'), logs: [], generationEnds: [] };
  const watch = { current, tryRefresh: vi.fn<() => Promise<boolean>>().mockResolvedValue(true) };
  const clock = { nowMs: 0, monotonicMs: (): number => clock.nowMs };
  router.nextPartition = roundRobin({ router, watch, clock, random: { uint32: () => 0 } });
  /** Appends in one turn. @returns the number of records that wait in each partition */
  const append = async (count: number, bytes = 1): Promise<number[]> => {
    for (let at = 0; at < count; at += 1) void router.append(undefined, { value: Buffer.alloc(bytes), time: 0 });
    for (const partition of partitions) await partition.clock.pass(0);
    return partitions.map(({ sender }) => sender.pending);
  };
  return { append, clock, watch };
}

test('moves to the next partition after each turn, and within a large one', async () => {
  const { append } = stalledLog();
  expect(await append(3)).toEqual([0, 3, 0, 0]);
  expect(await append(2)).toEqual([2, 3, 0, 0]);
  expect(await append(4, 10_000)).toEqual([4, 5, 0, 0]);
});

test('finds added partitions, and leaves waiting records where they are', async () => {
  const { append, clock, watch } = stalledLog();
  clock.nowMs = 5000;
  expect(await append(3)).toEqual([0, 3, 0, 0]);
  expect(await append(1)).toEqual([0, 3, 1, 0]);
  expect(watch.tryRefresh).toHaveBeenCalledOnce();
});
