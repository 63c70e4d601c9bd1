/**
 * Simulates transactions and a group of Kafka clients: the real coordinators on virtual time, with
 * models of the clients, the logs and the key-value store. Processes, leaders and the network fail.
 *
 *     pnpm sim kafka-groups [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
 *     pnpm sim kafka-groups mutants [--only NAME] [--quick] [--cores N] [--json]
 *
 * With --json the last line of standard output is the report, or
 * `{ "mutants": [{ "name", "caught", "seeds", "by" }] }`. Exits with 1 on a violation and with 2 on
 * a wrong flag.
 */
import { runSimulation } from '@commitlog/simulation/main';
import { integerFlag } from '../../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../../scripts/kit/seed.mjs';
import type { RunResult } from '../run.js';
import { GroupSummary } from '../summary.js';
import { mutants } from './mutants.js';

const usage = `usage: pnpm sim kafka-groups [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
       pnpm sim kafka-groups mutants [--only NAME] [--quick] [--cores N] [--json]`;

await runSimulation(
  {
    name: 'kafka-groups',
    usage,
    isTraced: true,
    mutants,
    seedsForMutants: 400,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      sources: new URL('../../../../packages/groups/src/', import.meta.url),
    }),
    newSummary: () => new GroupSummary(),
    about: ({ processed }: RunResult) => `${processed} commits`,
  },
  { integerFlag, commitSeed },
);
