/**
 * Appends keyed records to a partitioned log while a group reads them, in Commitlog and in Kafka.
 * docs/benchmarks.md describes the method and the flags.
 *
 * With --json the last line of standard output is `{ "cases": [{ "partitions", "rate", "commitlog",
 * "commitlogByKafka", "kafka" }], "failures" }`; see {@link summaryOf}. `commitlogByKafka` is
 * Commitlog with Kafka's Java client. A system that was not measured is `null`.
 */
import { readFlags } from '../peers/flags.js';
import { say } from '../peers/report.js';
import { Testbed } from '../peers/testbed.js';
import { Comparison } from './comparison.js';
import { type Case, parseFlags, type SystemName, usage } from './flags.js';
import { caseText, summaryOf } from './report.js';
import { RunningSystem } from './running-system.js';
import { systemOf } from './systems.js';

const flags = readFlags(parseFlags, usage);
const signal = Testbed.stopWithProcess();
try {
  const systems: SystemName[] = [];
  for (const name of flags.systems) {
    const problem = await systemOf(name, flags.baseline).prepare(signal);
    if (problem === undefined) systems.push(name);
    else say(`${name} is left out: ${problem}`);
  }
  const start = (name: SystemName): Promise<RunningSystem> => RunningSystem.start(systemOf(name, flags.baseline));
  const comparison = new Comparison({ ...flags, systems }, { start, say, signal });
  // An interrupted run prints the rounds that it has.
  process.on('exit', () => print(comparison));
  await comparison.run();
  process.exitCode = comparison.failures.length === 0 ? 0 : 1;
} catch (error) {
  if (!signal.aborted) console.error((error as Error).message);
  process.exitCode = 1;
}
await Testbed.stopAll();
process.exit();

function print(comparison: Comparison): void {
  const { failures } = comparison;
  const summariesOf = (load: Case): object =>
    Object.fromEntries(flags.systems.map((name) => [name, summaryOf(comparison.roundsOf(name, load))]));
  if (flags.json) {
    const cases = flags.cases.map((load) => ({
      ...load,
      commitlog: null,
      commitlogByKafka: null,
      kafka: null,
      ...summariesOf(load),
    }));
    console.log(JSON.stringify({ cases, failures }));
    return;
  }
  for (const load of flags.cases) {
    console.log(`\n${caseText(load)}`);
    console.table(summariesOf(load));
  }
  for (const failure of failures) console.log(`FAILED: ${failure}`);
}
