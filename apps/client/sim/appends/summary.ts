import { Summary, type Took } from '@commitlog/simulation/swarm';
import type { RunResult } from './run.js';

/** With fewer seeds than this, a rare state may not occur. */
const seedsForAllStates = 30;

/** Adds up the results of the seeds of a swarm. */
export class AppendSummary extends Summary<RunResult> {
  readonly #peaks: Record<string, number> = {};
  #acknowledged = 0;

  constructor() {
    super(seedsForAllStates);
  }

  override add(result: RunResult): void {
    super.add(result);
    this.#acknowledged += result.acknowledged;
    for (const [what, peak] of Object.entries(result.peaks)) this.#peaks[what] = Math.max(peak, this.#peaks[what] ?? 0);
  }

  report({ wallSeconds, cores }: Took): object {
    const { seeds, violations, vacuous, sometimes } = this;
    return {
      seeds,
      violations,
      vacuous,
      acknowledged: this.#acknowledged,
      wallSeconds,
      cores,
      peaks: this.#peaks,
      sometimes,
    };
  }
}
