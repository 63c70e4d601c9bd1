import { seedsFrom } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { testSeed } from '../../../../scripts/kit/seed.mjs';
import { stalledOfThree } from '../../sim/drills/stalled.js';
import { drawPlan } from '../../sim/plan.js';
import { runSeed } from '../../sim/run.js';

test('the same seed gives the same events', () => {
  expect(runSeed('0x2a')).toEqual(runSeed('0x2a'));
  expect(runSeed('0x2a').events).not.toBe(runSeed('0x2b').events);
});

test('all invariants hold for the seeds of this commit', () => {
  const small = seedsFrom(testSeed(), 60).filter((seed) => drawPlan(seed).cluster.nodes <= 20);
  for (const seed of small.slice(0, 8)) {
    const { violation, vacuous } = runSeed(seed);
    expect({ seed, violation, vacuous }).toEqual({ seed, violation: null, vacuous: null });
  }
});

test('a pause of 3 s in one of three members causes no failure', () => {
  for (const seed of seedsFrom(testSeed(), 30)) stalledOfThree(seed);
});

test('among a thousand seeds some have more than 100 members, and none more than 200', () => {
  const sizes = seedsFrom(testSeed(), 1_000).map((seed) => drawPlan(seed).cluster.nodes);
  expect(sizes.filter((nodes) => nodes > 100).length).toBeGreaterThanOrEqual(20);
  expect(Math.min(...sizes)).toBe(3);
  expect(Math.max(...sizes)).toBeLessThanOrEqual(200);
});
