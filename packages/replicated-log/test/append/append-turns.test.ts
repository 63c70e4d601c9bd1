import type { Clock } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { AppendTurns } from '../../src/append/append-turns.js';

it.each([
  [32, 300],
  [16, 40_000],
  [4, 2 ** 20],
])('lets %i logs propose %i bytes in each turn of the event loop, in their order', async (count, bytes) => {
  const due: (() => void)[] = [];
  const after: Clock['after'] = (_delayMs, callback) => {
    due.push(callback);
    return { cancel: () => {} };
  };
  const turns = new AppendTurns({ clock: { after, monotonicMs: () => 0, wallMs: () => 0 } });
  const proposed: number[] = [];
  const propose = async (log: number): Promise<void> => {
    await turns.take(bytes);
    proposed.push(log);
  };
  const perTurn: number[][] = [];
  for (let log = 0; log < 2 * count + 2; log += 1) void propose(log);
  for (let turn = 0; turn < 3; turn += 1) {
    await Promise.resolve();
    perTurn.push(proposed.splice(0));
    if (turn === 1) void propose(2 * count + 2);
    for (const callback of due.splice(0)) callback();
  }
  expect(perTurn.map(({ length }) => length)).toEqual([count, count, 3]);
  expect(perTurn.flat()).toEqual(Array.from({ length: 2 * count + 3 }, (_, log) => log));
  expect(due).toEqual([]);
});
