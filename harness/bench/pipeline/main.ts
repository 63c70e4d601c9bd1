/**
 * Appends keyed records to a partitioned log while a group reads them, in Commitlog and in Kafka.
 * docs/benchmarks.md describes the method and the flags.
 *
 * With --json the last line of standard output is `{ "cases": [{ "partitions", "rate", "commitlog",
 * "commitlogByKafka", "kafka" }], "failures" }`; see {@link summaryOf}. `commitlogByKafka` is
 * Commitlog with Kafka's Java client. A system that was not measured is `null`.
 */
import { readFlags } from '../../../scripts/kit/flags.js';
import { runComparison } from '../comparison/program.js';
import { startSystem } from '../comparison/system.js';
import { Turns } from '../comparison/turns.js';
import { type Case, chosenSystems, flagTable, type SystemName } from './flags.js';
import { caseText, rowOf, summaryOf } from './report.js';
import { RunningSystem } from './running-system.js';
import { Schedule } from './schedule.js';
import { systemOf } from './systems.js';

const flags = readFlags('pnpm bench pipeline', flagTable, chosenSystems);
const names = chosenSystems(flags);
const turns = new Turns(async (name: SystemName) => {
  const system = systemOf(name, flags.baseline);
  return new RunningSystem(flags, system, await startSystem(system));
});
const schedule = new Schedule(flags, turns);
const unmeasured = { commitlog: null, commitlogByKafka: null, kafka: null };
await runComparison(flags, {
  names,
  turns,
  systemOf: (name) => systemOf(name, flags.baseline),
  run: (systems) => schedule.run(systems),
  result: () => ({ cases: flags.cases.map((load) => ({ ...load, ...unmeasured, ...summariesOf(load) })) }),
  printTables() {
    for (const load of flags.cases) {
      console.log(`\n${caseText(load)}`);
      console.table(Object.fromEntries(names.map((name) => [name, rowOf(summaryOf(schedule.roundsOf(name, load)))])));
    }
  },
});

function summariesOf(load: Case): object {
  return Object.fromEntries(names.map((name) => [name, summaryOf(schedule.roundsOf(name, load))]));
}
