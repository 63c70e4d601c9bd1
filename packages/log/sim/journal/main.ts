/**
 * Simulates logs that share a journal on one disk, through power cuts, kills and disk faults.
 *
 * With --json the last line of standard output is the report. Exits with 1 on a violation and with
 * 2 on a wrong flag.
 */
import { runSimulation } from '@commitlog/simulation/main';
import { Summary, type Took } from '@commitlog/simulation/swarm';
import { integerFlag } from '../../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../../scripts/kit/seed.mjs';
import { mutants } from './mutants.js';
import type { RunResult } from './run.js';

const usage = `usage: pnpm sim journal [--seeds N | --seed 0x…] [--mutant NAME] [--cores N] [--json]
       pnpm sim journal mutants [--only NAME] [--quick] [--cores N] [--json]`;

/** With fewer seeds than this, a rare state may not occur. */
const seedsForAllStates = 100;

class JournalSummary extends Summary<RunResult> {
  #acknowledged = 0;
  #crashStates = 0;

  override add(result: RunResult): void {
    super.add(result);
    this.#acknowledged += result.acknowledged;
    this.#crashStates += result.crashStates;
  }

  report(took: Took): object {
    const { seeds, violations, vacuous, sometimes } = this;
    const totals = { acknowledged: this.#acknowledged, crashStates: this.#crashStates };
    return { seeds, violations, vacuous, ...totals, ...took, sometimes };
  }
}

await runSimulation(
  {
    name: 'journal',
    usage,
    isTraced: false,
    mutants,
    seedsForMutants: 300,
    workerOf: () => ({
      entry: new URL('./worker/main.ts', import.meta.url),
      sources: new URL('../../src/', import.meta.url),
    }),
    newSummary: () => new JournalSummary(seedsForAllStates),
    about: ({ acknowledged, crashStates }: RunResult) => `${acknowledged} batches, ${crashStates} crash states`,
  },
  { integerFlag, commitSeed },
);
