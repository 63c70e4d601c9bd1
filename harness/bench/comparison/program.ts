import { exitOnInterrupt } from '../../cluster/interrupt.js';
import type { System } from './system.js';
import type { Turns } from './turns.js';

interface Benchmark<Name extends string> {
  readonly names: readonly Name[];
  readonly turns: Pick<Turns<Name, never>, 'failures' | 'say' | 'stop'>;
  systemOf(name: Name): System<unknown> & { readonly title?: string };
  /** @param names the systems that can run on this machine */
  run(names: readonly Name[]): Promise<void>;
  /** The result so far, for --json. */
  result(): object;
  printTables(): void;
}

/** Runs a comparison, prints its result, and exits: with status 1 if a turn has failed. */
export async function runComparison<Name extends string>(
  { json }: { readonly json: boolean },
  benchmark: Benchmark<Name>,
): Promise<never> {
  const { turns } = benchmark;
  exitOnInterrupt();
  const names: Name[] = [];
  for (const name of benchmark.names) {
    const system = benchmark.systemOf(name);
    const problem = await system.prepare().catch((error: Error) => {
      console.error(`${name}: ${error.message}`);
      process.exit(1);
    });
    if (problem === undefined) names.push(name);
    else turns.say(`${system.title ?? name} is left out: ${problem}`);
  }
  // An interrupted run prints the rounds that it has.
  process.on('exit', () => {
    if (json) console.log(JSON.stringify({ ...benchmark.result(), failures: turns.failures }));
    else {
      benchmark.printTables();
      for (const failure of turns.failures) console.log(`FAILED: ${failure}`);
    }
  });
  await benchmark.run(names);
  for (const name of names) await turns.stop(name);
  process.exit(turns.failures.length === 0 ? 0 : 1);
}
