import { expect, it } from 'vitest';
import { warmUntilLevel } from '../../../bench/peers/warm-up.js';

const speed = (recordsPerSecond: number) => ({ recordsPerSecond, p50Ms: 1, p99Ms: 1 });

it.each([
  ['ends after two passes without growth', [10, 10, 20, 21, 19, 20], 0, { seconds: 50, isLevel: true }],
  ['continues for the minimum time', [10, 10, 10, 10, 10, 10], 40_000, { seconds: 40, isLevel: true }],
  ['ends at the limit while one case grows', [10, 20, 30, 40, 50, 60], 0, { seconds: 60, isLevel: false }],
])('%s', async (_, rates, minMs, expected) => {
  let passes = 0;
  const level = speed(5);
  const measure = async () => ({
    one: level,
    inFlight64: level,
    inFlight1000: level,
    most: speed(rates[passes++]!),
    read: level,
  });
  expect(await warmUntilLevel(measure, { minMs, maxMs: 60_000 }, () => passes * 10_000)).toEqual(expected);
});
