/**
 * Simulates the schedulers of one schedule log, with users, elections, lost requests and restores.
 *
 * With --json the last line of standard output is the report. Exits with 1 on a violation and with
 * 2 on a wrong flag.
 */
import { runSimulation } from '@commitlog/simulation/main';
import { Summary, type Took } from '@commitlog/simulation/swarm';
import { integerFlag } from '../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../scripts/kit/seed.mjs';
import { mutants } from './mutants.js';
import type { RunResult } from './run.js';

const usage = `usage: pnpm sim schedules [--seeds N | --seed 0x… [--trace FILE]] [--mutant NAME] [--cores N] [--json]
       pnpm sim schedules mutants [--only NAME] [--quick] [--cores N] [--json]`;

class SchedulesSummary extends Summary<RunResult> {
  report(took: Took): object {
    const { seeds, violations, vacuous, sometimes } = this;
    return { seeds, violations, vacuous, sometimes, ...took };
  }
}

await runSimulation(
  {
    name: 'schedules',
    usage,
    isTraced: true,
    mutants,
    seedsForMutants: 300,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      sources: new URL('../src/', import.meta.url),
    }),
    newSummary: () => new SchedulesSummary(20),
    about: ({ deliveries }: RunResult) => `${deliveries} deliveries`,
  },
  { integerFlag, commitSeed },
);
