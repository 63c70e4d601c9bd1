import { createHash } from 'node:crypto';
import { seedsFrom } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { testSeed } from '../../../../scripts/kit/seed.mjs';
import { runSeed } from '../../sim/run.js';
import { leaveTimelineOfSeed } from './leave-timeline.js';

test('the same seed leaves the same trace, byte for byte', () => {
  const trace = (seed: string): string => {
    const hash = createHash('sha256');
    const { traceHash } = runSeed(seed, { onTrace: (line) => void hash.update(line) });
    expect(traceHash).toBe(hash.digest('hex'));
    return traceHash!;
  };
  expect(trace('0x2a')).toBe(trace('0x2a'));
  expect(trace('0x2a')).not.toBe(trace('0x2b'));
});

test('all invariants hold for the seeds of this commit', ({ onTestFailed }) => {
  let running = '';
  onTestFailed(() => console.error(`its timeline: ${leaveTimelineOfSeed(running)}`));
  // The step `swarm` of `.ci/run` begins with the same seeds, and runs many more.
  for (const seed of seedsFrom(testSeed(), 3)) {
    running = seed;
    const { violation, vacuous } = runSeed(seed);
    expect({ seed, violation, vacuous }).toEqual({ seed, violation: null, vacuous: null });
  }
});
