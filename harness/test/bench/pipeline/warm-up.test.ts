import { expect, it } from 'vitest';
import { type Pass, type WarmUpPlan, warmUp } from '../../../bench/pipeline/warm-up.js';

/** @param passAt gets the second at which the pass ends */
function run(plan: Partial<WarmUpPlan>, passAt: (second: number) => Partial<Pass>) {
  let second = 0;
  return warmUp({ minMs: 0, maxMs: 120_000, measuredMs: 60_000, ...plan }, async () => {
    second += 5;
    return { recordsPerSecond: 50_000, groups: 0, diskLastsMs: Infinity, ...passAt(second) };
  });
}

it('ends when the rate has stopped growing', async () => {
  const result = await run({}, (second) => ({ recordsPerSecond: 1000 * Math.min(second, 40) }));
  expect(result).toEqual({ seconds: 60, isLevel: true, recordsPerSecond: 40_000 });
});

it('lasts for its minimum although the rate is level and the limit has passed', async () => {
  expect(await run({ minMs: 300_000 }, () => ({}))).toMatchObject({ seconds: 300, isLevel: true });
});

it.each([
  ['grows', (second: number) => 1000 * second],
  ['falls', (second: number) => 1e6 / second],
  ['is zero', () => 0],
])('ends at its limit if the rate %s', async (_, rateAt) => {
  const result = await run({}, (second) => ({ recordsPerSecond: rateAt(second) }));
  expect(result).toMatchObject({ seconds: 120, isLevel: false });
});

it('compares only the rates after the last move', async () => {
  const result = await run({}, (second) => ({ groups: Math.min(104, second / 1.25) }));
  expect(result).toMatchObject({ seconds: 130 + 30, isLevel: true });
});

it('is not level if the moves never end', async () => {
  expect(await run({}, (second) => ({ groups: second }))).toMatchObject({ seconds: 480, isLevel: false });
});

it('leaves disk space for the measurement', async () => {
  const result = await run({}, (second) => ({ diskLastsMs: 1000 * (100 - second) }));
  expect(result).toMatchObject({ seconds: 15, isLevel: false });
});
