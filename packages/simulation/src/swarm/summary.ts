import type { SeedResult } from './seed.js';

/** Duration of a run of many seeds, and number of cores. */
export interface Took {
  readonly wallSeconds: number;
  readonly cores: number;
}

/**
 * Combines the results of all seeds and decides whether they pass. A simulation adds its own
 * results.
 */
export abstract class Summary<Result extends SeedResult, Extra = never> {
  seeds = 0;
  violations = 0;
  /** Number of runs without a violation that prove nothing. */
  vacuous = 0;
  simulatedMs = 0;
  readonly sometimes: Record<string, number> = {};
  readonly #seedsForAllStates: number;

  /**
   * @param seedsForAllStates number of seeds from which on every rare state must have been reached
   */
  constructor(seedsForAllStates: number) {
    this.#seedsForAllStates = seedsForAllStates;
  }

  add(result: Result): void {
    this.seeds += 1;
    if (result.violation !== null) this.violations += 1;
    else if (result.vacuous !== null) this.vacuous += 1;
    this.simulatedMs += result.simulatedMs;
    for (const [state, count] of Object.entries(result.sometimes)) {
      this.sometimes[state] = (this.sometimes[state] ?? 0) + count;
    }
  }

  /** Adds the result of another job. */
  addExtra(_extra: Extra): void {}

  /** Problems that only the sum of all seeds shows. */
  get complaints(): string[] {
    if (this.seeds < this.#seedsForAllStates) return [];
    const unreached = Object.keys(this.sometimes).filter((state) => this.sometimes[state] === 0);
    return unreached.length === 0 ? [] : [`never reached: ${unreached.join('; ')}`];
  }

  get isGood(): boolean {
    return this.violations === 0 && this.vacuous === 0 && this.complaints.length === 0;
  }

  /** The report at the end. */
  abstract report(took: Took): object;
}
