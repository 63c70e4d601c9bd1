import { type CaseName, caseNames, type Measure, type Speeds, type WarmUpLimits } from './system.js';

export interface WarmUp {
  readonly seconds: number;
  /** `false` if the time limit ended the warm-up. */
  readonly isLevel: boolean;
}

export const defaultLimits: WarmUpLimits = { minMs: 0, maxMs: 50_000 };
const pass = { leadInMs: 0, measuredMs: 1500 };
/** Rates on a shared machine vary by this factor without a trend. */
const growthMax = 1.1;

/** Runs all cases until two passes in a row improve none of them. */
export async function warmUntilLevel(
  measure: Measure,
  { minMs, maxMs }: WarmUpLimits,
  nowMs: () => number = () => performance.now(),
): Promise<WarmUp> {
  const beganMs = nowMs();
  const passes: Speeds[] = [];
  for (let elapsedMs = 0; ; elapsedMs = nowMs() - beganMs) {
    const [earlier, latest] = [passes.slice(0, -2), passes.slice(-2)];
    const isLevel =
      earlier.length > 0 && caseNames.every((name) => best(latest, name) <= growthMax * best(earlier, name));
    if (elapsedMs >= maxMs || (isLevel && elapsedMs >= minMs))
      return { seconds: Math.round(elapsedMs / 1000), isLevel };
    passes.push(await measure(pass));
  }
}

function best(passes: readonly Speeds[], name: CaseName): number {
  return Math.max(...passes.map((speeds) => speeds[name].recordsPerSecond));
}
