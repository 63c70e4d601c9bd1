import { exitOnInterrupt } from '../../cluster/interrupt.js';
import type { Plan } from './plan.js';
import { RunningSystem, type Slice } from './running-system.js';
import { Schedule } from './schedule.js';
import type { Client, System, Throughput } from './system.js';

interface Benchmark<Name extends string, Figures extends Throughput> {
  readonly names: readonly Name[];
  systemOf(name: Name): System<Client<Figures>>;
  /** @param names the systems that can run on this machine */
  planOf(names: readonly Name[]): Plan<Name>;
  sliceText(this: void, slice: Slice<Figures>): string;
  /** The result so far, for --json. */
  result(schedule: Schedule<Name, Figures>): object;
  printTables(schedule: Schedule<Name, Figures>): void;
}

/** Runs a comparison, prints its result, and exits: with status 1 if a case has failed. */
export async function runComparison<Name extends string, Figures extends Throughput>(
  { json }: { readonly json: boolean },
  benchmark: Benchmark<Name, Figures>,
): Promise<never> {
  exitOnInterrupt();
  const names: Name[] = [];
  for (const name of benchmark.names) {
    const system = benchmark.systemOf(name);
    const problem = await system.prepare().catch((error: Error) => {
      console.error(`${name}: ${error.message}`);
      process.exit(1);
    });
    if (problem === undefined) names.push(name);
    else say(`${system.title ?? name} is left out: ${problem}`);
  }
  const start = (name: Name): Promise<RunningSystem<Figures>> => RunningSystem.start(benchmark.systemOf(name));
  const schedule = new Schedule(benchmark.planOf(names), { start, sliceText: benchmark.sliceText, say });
  // An interrupted run prints the slices that it has.
  process.on('exit', () => {
    if (json) console.log(JSON.stringify({ ...benchmark.result(schedule), failures: schedule.failures }));
    else {
      benchmark.printTables(schedule);
      for (const failure of schedule.failures) console.log(`FAILED: ${failure}`);
    }
  });
  await schedule.run();
  process.exit(schedule.failures.length === 0 ? 0 : 1);
}

/** Prints progress to standard error, with the seconds since the start. */
function say(line: string): void {
  console.error(`${process.uptime().toFixed(0).padStart(4)} s  ${line}`);
}
