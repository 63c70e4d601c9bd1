import { expect, it } from 'vitest';
import { type Pass, warmUp } from '../../../bench/comparison/warm-up.js';

const plan = { maxMs: 120_000, measuredMs: 60_000 };

/** @param passAt gets the second at which the pass ends */
function systemOf(warmUpMsMin: number, passAt: (second: number) => Partial<Pass>, onRest = () => {}) {
  let second = 0;
  return {
    warmUpMsMin,
    rest: async () => onRest(),
    pass: async () => {
      second += 5;
      return { recordsPerSecond: 50_000, groups: 0, diskLastsMs: Infinity, ...passAt(second) };
    },
  };
}

async function run({ minMs = 0 }, passAt: (second: number) => Partial<Pass>) {
  return (await warmUp(plan, [systemOf(minMs, passAt)]))[0];
}

/** @returns the results, and the order of passes and rests: `a` is a pass of the first system */
async function runBoth(minMs: number, rateAt: (second: number) => number) {
  let steps = '';
  const systemNamed = (name: string, min: number, rate: typeof rateAt) =>
    systemOf(
      min,
      (second) => {
        steps += name;
        return { recordsPerSecond: rate(second) };
      },
      () => {
        steps += '.';
      },
    );
  const results = await warmUp(plan, [systemNamed('a', minMs, () => 1000), systemNamed('b', 0, rateAt)]);
  return { results, steps };
}

it('keeps a level system busy until the other one is level', async () => {
  const { results, steps } = await runBoth(0, (second) => 1000 * Math.min(second, 40));
  expect(steps).toBe('a.b.'.repeat(12));
  expect(results.map(({ isLevel }) => isLevel)).toEqual([true, true]);
});

it('begins with the system that needs longer, so that the other one does not get cold', async () => {
  expect((await runBoth(20_000, () => 1000)).steps).toBe(`aaaa${'a.b.'.repeat(6)}`);
});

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
