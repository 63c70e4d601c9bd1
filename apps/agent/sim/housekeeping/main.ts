/**
 * Simulates all background work together: small, compacted, archived and moving logs on three nodes
 * with small disks, while nodes restart, the bucket is slow and another program takes space.
 *
 *     pnpm sim housekeeping [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
 *     pnpm sim housekeeping mutants [--only NAME] [--quick] [--cores N] [--json]
 *
 * With --json the last line of standard output is the report, or
 * `{ "mutants": [{ "name", "caught", "seeds", "by" }] }`. Exits with 1 on a violation and with 2 on
 * a wrong flag.
 */
import { runSimulation } from '@commitlog/simulation/main';
import { integerFlag } from '../../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../../scripts/kit/seed.mjs';
import type { RunResult } from '../run.js';
import { ClusterSummary } from '../summary.js';
import { mutants } from './mutants.js';

const usage = `usage: pnpm sim housekeeping [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
       pnpm sim housekeeping mutants [--only NAME] [--quick] [--cores N] [--json]`;

await runSimulation(
  {
    name: 'housekeeping',
    usage,
    isTraced: true,
    mutants,
    seedsForMutants: 10,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      // A planted bug may be in the agent or in a package, so patches name files below the root.
      sources: new URL('../../../../', import.meta.url),
    }),
    newSummary: () => new ClusterSummary(),
    about: ({ acknowledged, logs }: RunResult) => `${acknowledged} batches in ${logs} logs`,
  },
  { integerFlag, commitSeed },
);
