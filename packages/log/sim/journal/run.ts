import { inspect } from 'node:util';
import { SeededRandom, SimulatedDisk, Sometimes } from '@commitlog/simulation';
import { type RunComponents, Violation } from '@commitlog/simulation/cluster';
import type { SeedResult } from '@commitlog/simulation/swarm';
import { Judge, type Remains } from './judge.js';
import { Life } from './life.js';
import { unknownLog, wordOf } from './model.js';
import { dir, drawLife, drawPlan, states } from './plan.js';

/** Number of processes that follow each other on the disk of one seed. */
const lives = 4;

export interface RunResult extends SeedResult {
  readonly acknowledged: number;
  readonly crashStates: number;
}

/** Runs the processes of one seed, and judges a power cut at many of their disk operations. */
export async function runSeed(seed: string, { drain, onUnhandled }: RunComponents): Promise<RunResult> {
  const random = new SeededRandom(`journal ${seed}`);
  const plan = drawPlan(random.fork('plan'));
  const sometimes = new Sometimes(states);
  const judge = new Judge(random.fork('judge'), sometimes);
  const counts = { values: 0, acknowledged: 0, simulatedMs: 0 };
  const unhandled: unknown[] = [];
  onUnhandled?.((error) => unhandled.push(error));
  const nextValue = (): string => wordOf(++counts.values);
  const onAcknowledged = (): void => {
    counts.acknowledged += 1;
  };
  let violation: SeedResult['violation'] = null;
  try {
    let disk = new SimulatedDisk();
    await disk.files.makeDirectory(dir);
    const logs = Array.from({ length: plan.logs }, (_, at) => unknownLog(at, at + 1));
    let remains: Remains = { image: disk.image(), logs, isExpected: false, isStopped: false };
    for (let number = 0; number < lives; number += 1) {
      const ofLife = random.fork(`life ${number}`);
      const lifePlan = drawLife(ofLife, plan);
      const crashPoints: Remains[] = [];
      const onCrashPoint = (point: Remains): void => void crashPoints.push(point);
      const shared = { plan, sometimes, nextValue, onAcknowledged, drain, onCrashPoint };
      const life = new Life(lifePlan, remains, { ...shared, disk, random: ofLife });
      remains = await life.run();
      counts.simulatedMs += life.simulatedMs;
      for (const point of [...crashPoints, remains, remains]) await judge.check(point);
      if (unhandled.length > 0) throw unhandled[0];
      disk = lifePlan.ending === 'power cut' ? judge.crashed(remains) : new SimulatedDisk({}, remains.image);
    }
  } catch (error) {
    const invariant = error instanceof Violation ? error.invariant : 'no exception';
    const what = error instanceof Violation ? error.message : inspect(error);
    violation = { invariant, what: `${invariant}: ${what}`, atMs: counts.simulatedMs };
  }
  const { acknowledged, simulatedMs } = counts;
  return {
    seed,
    violation,
    vacuous: null,
    simulatedMs,
    sometimes: sometimes.counts(),
    acknowledged,
    crashStates: judge.crashStates,
  };
}
