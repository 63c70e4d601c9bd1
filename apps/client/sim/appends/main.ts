/**
 * Simulates the whole path of an append: the real SDK, gRPC handlers, brokers and Raft groups, over
 * connections with flow control. Each seed has one run for order, one for fairness, and one with
 * blocked logs.
 *
 * With --json the last line of standard output is the report. Exits with 1 on a violation and with
 * 2 on a wrong flag.
 */
import { runSimulation } from '@commitlog/simulation/main';
import { integerFlag } from '../../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../../scripts/kit/seed.mjs';
import { mutants } from './mutants.js';
import type { RunResult } from './run.js';
import { AppendSummary } from './summary.js';

const usage = `usage: pnpm sim appends [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
       pnpm sim appends mutants [--only NAME] [--quick] [--cores N] [--json]`;

await runSimulation(
  {
    name: 'appends',
    usage,
    isTraced: true,
    mutants,
    seedsForMutants: 12,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      sources: new URL('../../../../', import.meta.url),
    }),
    newSummary: () => new AppendSummary(),
    about: ({ acknowledged }: RunResult) => `${acknowledged} records`,
  },
  { integerFlag, commitSeed },
);
