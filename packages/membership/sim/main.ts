/**
 * Simulated clusters, one per seed, and how often healthy members are taken for failed with
 * Lifeguard and without:
 *
 *     pnpm sim membership [--seeds N | --seed 0x…] [--mutant NAME] [--cores N] [--json]
 *     pnpm sim membership mutants [--only NAME] [--quick] [--cores N] [--json]
 *
 * With --json the last line of standard output is `{ "seeds", "violations", "wallSeconds",
 * "detectMs", "falsePositives", … }`, or `{ "mutants": [{ "name", "caught", "seeds", "by" }] }`.
 * Exits 1 when something did not hold, 2 on a wrong flag.
 */
import { runSimulation } from '@commitlog/simulation/main';
import { integerFlag } from '../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../scripts/kit/seed.mjs';
import type { SlowInit } from './false-positives.js';
import { mutants } from './mutants/mutants.js';
import type { RunResult } from './run.js';
import { MembershipSummary } from './summary.js';

const usage = `usage: pnpm sim membership [--seeds N | --seed 0x…] [--mutant NAME] [--cores N] [--json]
       pnpm sim membership mutants [--only NAME] [--quick] [--cores N] [--json]`;

/** Counting false positives with and without Lifeguard is slow, so short runs count less often. */
const seedsPerCount = 25;
const countsMax = 4;

await runSimulation(
  {
    name: 'membership',
    usage,
    isTraced: false,
    mutants,
    seedsForMutants: 300,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      sources: new URL('../src/', import.meta.url),
    }),
    newSummary: () => new MembershipSummary(),
    about: ({ nodes }: RunResult) => `${nodes} members`,
    besides: countsOf,
  },
  { integerFlag, commitSeed },
);

/** The longest jobs first, so that all cores finish together. */
function countsOf(seeds: readonly string[]): SlowInit[] {
  return seeds
    .slice(0, Math.min(Math.ceil(seeds.length / seedsPerCount), countsMax))
    .flatMap((seed) => [true, false].map((isLifeguardOn): SlowInit => ({ seed, isLifeguardOn })));
}
