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
  /** Overrides `maxMs`, unless that is 0. */
  readonly minMs: number;
  /** Counts from the last move. With moves, the whole warm-up may take four times as long. */
  readonly maxMs: number;
  /** The time for which the disk must last afterwards. */
  readonly measuredMs: number;
}

export interface WarmUp {
  readonly seconds: number;
  /** `false` if a limit of time or disk space ended the warm-up. */
  readonly isLevel: boolean;
  /** At its end. */
  readonly recordsPerSecond: number;
}

export const passMs = 5000;
export const valueBytes = 256;
/** The rate is level if that of these last passes is close to that of as many before them. */
const comparedPasses = 3;
const changeMax = 0.05;

/** Runs passes until no more partitions move, and the rate is level. */
export async function warmUp(plan: WarmUpPlan, runPass: () => Promise<Pass>): Promise<WarmUp> {
  const rates: number[] = [];
  let [groups, passesUntilMoved] = [0, 0];
  for (;;) {
    const pass = await runPass();
    rates.push(pass.recordsPerSecond);
    if (rates.length > 1 && pass.groups > groups) passesUntilMoved = rates.length;
    groups = pass.groups;

    const elapsedMs = rates.length * passMs;
    const steady = rates.slice(passesUntilMoved);
    const isEarly = elapsedMs < plan.minMs && plan.maxMs > 0;
    const isLevel = !isEarly && areLevel(steady);
    const isLate = !isEarly && (elapsedMs >= 4 * plan.maxMs || steady.length * passMs >= plan.maxMs);
    if (isLevel || isLate || pass.diskLastsMs < 1.5 * plan.measuredMs) {
      const latest = rates.slice(-comparedPasses);
      return { seconds: elapsedMs / 1000, isLevel, recordsPerSecond: Math.round(sum(latest) / latest.length) };
    }
  }
}

function areLevel(rates: readonly number[]): boolean {
  if (rates.length < 2 * comparedPasses) return false;
  const earlier = sum(rates.slice(-2 * comparedPasses, -comparedPasses));
  return Math.abs(sum(rates.slice(-comparedPasses)) - earlier) < changeMax * earlier;
}
