import { sum } from '../../../scripts/kit/statistics.js';

/** A few seconds at full speed. */
export interface Pass {
  readonly recordsPerSecond: number;
  /** Raft groups of the first node at the end. Each partition that leaves its carrier adds one. */
  readonly groups: number;
  /** For how long the free disk space lasts at this rate. */
  readonly diskLastsMs: number;
}

export interface WarmUpPlan {
  /** Counts from the last move. With moves, the whole warm-up may take four times as long. */
  readonly maxMs: number;
  /** The time for which the disk must last afterwards. */
  readonly measuredMs: number;
}

export interface WarmingSystem {
  /** Overrides the plan's `maxMs`, unless that is 0. */
  readonly warmUpMsMin: number;
  pass(): Promise<Pass>;
  /** Waits until the system does no more work. */
  rest(): Promise<void>;
}

export interface WarmUp {
  readonly seconds: number;
  /** `false` if a limit of time or disk space ended the warm-up. */
  readonly isLevel: boolean;
  /** At its end. */
  readonly recordsPerSecond: number;
}

export const passMs = 5000;
/** The rate is level if that of these last passes is close to that of as many before them. */
const comparedPasses = 3;
const changeMax = 0.05;

/**
 * Runs passes until no more partitions move, and each rate has been level. The systems take turns
 * to the end, because an idle Node.js process discards compiled code, and would be measured cold.
 * So a system that needs longer than the others begins earlier.
 */
export async function warmUp(plan: WarmUpPlan, systems: readonly WarmingSystem[]): Promise<WarmUp[]> {
  const all = systems.map((system) => new Warming(plan, system));
  let last: Warming | undefined;
  while (!all.every(({ isDone }) => isDone) && !all.some(({ lacksSpace }) => lacksSpace)) {
    const neededMsMax = Math.max(...all.map(({ neededMs }) => neededMs));
    for (const next of all.filter(({ neededMs }) => neededMs === neededMsMax)) {
      if (next !== last) await last?.system.rest();
      last = next;
      await next.pass();
    }
  }
  await last?.system.rest();
  return all.map(({ result }) => result);
}

export function warmUpText({ seconds, isLevel, recordsPerSecond }: WarmUp): string {
  return `${isLevel ? 'level' : 'NOT level'} at ${recordsPerSecond} records/s after a warm-up of ${seconds} s`;
}

/** The passes of one system. */
class Warming {
  readonly system: WarmingSystem;
  isDone = false;
  lacksSpace = false;
  readonly #plan: WarmUpPlan;
  readonly #rates: number[] = [];
  #groups = 0;
  #passesUntilMoved = 0;
  #isLevel = false;

  constructor(plan: WarmUpPlan, system: WarmingSystem) {
    this.#plan = plan;
    this.system = system;
  }

  /** What is left of its minimum. */
  get neededMs(): number {
    return this.#plan.maxMs === 0 ? 0 : Math.max(0, this.system.warmUpMsMin - this.#elapsedMs);
  }

  get result(): WarmUp {
    const latest = this.#rates.slice(-comparedPasses);
    const recordsPerSecond = Math.round(sum(latest) / Math.max(latest.length, 1));
    return { seconds: this.#elapsedMs / 1000, isLevel: this.#isLevel, recordsPerSecond };
  }

  get #elapsedMs(): number {
    return this.#rates.length * passMs;
  }

  async pass(): Promise<void> {
    const { maxMs, measuredMs } = this.#plan;
    const { recordsPerSecond, groups, diskLastsMs } = await this.system.pass();
    this.#rates.push(recordsPerSecond);
    if (this.#rates.length > 1 && groups > this.#groups) {
      this.#passesUntilMoved = this.#rates.length;
      this.#isLevel = false;
    }
    this.#groups = groups;
    this.lacksSpace = diskLastsMs < 1.5 * measuredMs;
    if (this.neededMs > 0) return;
    const steady = this.#rates.slice(this.#passesUntilMoved);
    this.#isLevel ||= areLevel(steady);
    this.isDone = this.#isLevel || this.#elapsedMs >= 4 * maxMs || steady.length * passMs >= maxMs;
  }
}

function areLevel(rates: readonly number[]): boolean {
  if (rates.length < 2 * comparedPasses) return false;
  const earlier = sum(rates.slice(-2 * comparedPasses, -comparedPasses));
  return Math.abs(sum(rates.slice(-comparedPasses)) - earlier) < changeMax * earlier;
}
