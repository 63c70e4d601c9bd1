/**
 * Simulates consumer groups, one cluster per seed: the real coordinators and the real consumers on
 * virtual time, with models of the logs and of the key-value store. Processes, leaders and the
 * network fail.
 *
 *     pnpm sim groups [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
 *     pnpm sim groups mutants [--only NAME] [--quick] [--cores N] [--json]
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
import { GroupSummary } from './summary.js';

const usage = `usage: pnpm sim groups [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
       pnpm sim groups mutants [--only NAME] [--quick] [--cores N] [--json]`;

await runSimulation(
  {
    name: 'groups',
    usage,
    isTraced: true,
    mutants,
    seedsForMutants: 1000,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      // A planted bug may be in the client or the coordinator, so paths begin at the root.
      sources: new URL('../../../', import.meta.url),
    }),
    newSummary: () => new GroupSummary(),
    about: ({ processed }: RunResult) => `${processed} records`,
  },
  { integerFlag, commitSeed },
);
