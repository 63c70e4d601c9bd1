/**
 * Simulates backups to a bucket. Each seed runs all scenarios, and determines in which order their
 * concurrent requests take effect.
 *
 * With --json the last line of standard output is the report. Exits with 1 on a violation and with
 * 2 on a wrong flag.
 */
import { runSimulation } from '@commitlog/simulation/main';
import { type SeedResult, Summary, type Took } from '@commitlog/simulation/swarm';
import { integerFlag } from '../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../scripts/kit/seed.mjs';
import { mutants } from './mutants.js';

const usage = `usage: pnpm sim backup [--seeds N | --seed 0x…] [--mutant NAME] [--cores N] [--json]
       pnpm sim backup mutants [--only NAME] [--quick] [--cores N] [--json]`;

class BackupSummary extends Summary<SeedResult> {
  report(took: Took): object {
    return { seeds: this.seeds, violations: this.violations, ...took };
  }
}

await runSimulation(
  {
    name: 'backup',
    usage,
    isTraced: false,
    mutants,
    seedsForMutants: 1,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      sources: new URL('../../../', import.meta.url),
    }),
    newSummary: () => new BackupSummary(1),
    about: () => 'backups',
  },
  { integerFlag, commitSeed },
);
