/**
 * Simulates clusters of key-value stores, one per seed: complete members on simulated disks,
 * clients that record histories, and faults of every kind.
 *
 *     pnpm sim kv [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
 *     pnpm sim kv mutants [--only NAME] [--quick] [--cores N] [--json]
 *
 * With --json the last line of standard output is the report, or
 * `{ "mutants": [{ "name", "caught", "seeds", "by" }] }`. Exits with 1 on a violation and with 2 on
 * a wrong flag.
 */
import { runSimulation } from '@commitlog/simulation/main';
import { integerFlag } from '../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../scripts/kit/seed.mjs';
import { mutants } from './mutants/mutants.js';
import type { RunResult } from './run.js';
import { KvSummary } from './summary.js';

const usage = `usage: pnpm sim kv [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
       pnpm sim kv mutants [--only NAME] [--quick] [--cores N] [--json]`;

await runSimulation(
  {
    name: 'kv',
    usage,
    isTraced: true,
    mutants,
    seedsForMutants: 300,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      // A planted bug may be in the store, its log or Raft, so patches name files below `packages`.
      sources: new URL('../../', import.meta.url),
    }),
    newSummary: () => new KvSummary(),
    about: ({ answered }: RunResult) => `${answered} writes`,
  },
  { integerFlag, commitSeed },
);
