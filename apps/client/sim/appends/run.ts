import { randomOf } from '@commitlog/agent/sim/plan.js';
import { states as clusterStates } from '@commitlog/agent/sim/states.js';
import { Sometimes } from '@commitlog/simulation';
import { type RunComponents, runWorld, World } from '@commitlog/simulation/cluster';
import type { SeedResult } from '@commitlog/simulation/swarm';
import { drawAppendPlan } from './append-run.js';
import { BlockedRun, type BufferBytes } from './blocked-run.js';
import { FairnessRun } from './fairness-run.js';
import { drawFaultPlan, FaultRun, faultStates } from './fault-run.js';

export interface RunResult extends SeedResult {
  /** Number of acknowledged records. */
  readonly acknowledged: number;
  /** The highest value of each quantity that has a bound. */
  readonly peaks: Readonly<Record<string, number>>;
}

/** A run with fewer acknowledged records proves nothing. */
const acknowledgedMin = 30;

/** Each run has a cluster of its own. `seed` determines everything that happens in them. */
export async function runSeed(seed: string, components: RunComponents, bufferBytes: BufferBytes): Promise<RunResult> {
  const sometimes = new Sometimes([...clusterStates, ...faultStates]);
  const runs = [
    { name: 'faults', plan: drawFaultPlan(seed), Run: FaultRun },
    { name: 'blocked logs', plan: drawAppendPlan(seed), Run: BlockedRun },
    // Varying delays reorder packets, unlike a connection. Raft would then send its backlog twice.
    { name: 'fairness', plan: { ...drawAppendPlan(seed), networkMsMax: 1 }, Run: FairnessRun },
  ];
  let total: RunResult = {
    seed,
    violation: null,
    vacuous: null,
    simulatedMs: 0,
    acknowledged: 0,
    peaks: {},
    sometimes: {},
  };
  for (const { name, plan, Run } of runs) {
    const { run, violation, simulatedMs } = await runWorld((others) => {
      const world = new World(plan, { random: randomOf(seed).fork(name), ...others });
      return { world, run: new Run(world, sometimes, bufferBytes) };
    }, components);
    total = {
      seed,
      violation,
      vacuous:
        run.acknowledged < acknowledgedMin ? `${name}: only ${run.acknowledged} records were acknowledged` : null,
      simulatedMs: total.simulatedMs + simulatedMs,
      acknowledged: total.acknowledged + run.acknowledged,
      peaks: { ...total.peaks, ...run.peaks },
      sometimes: Object.fromEntries(faultStates.map((state) => [state, sometimes.counts()[state]!])),
    };
    if (total.violation !== null || total.vacuous !== null) break;
  }
  return total;
}
