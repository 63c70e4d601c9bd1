/**
 * Appends keyed records to a partitioned log while a group reads them, in Commitlog and in Kafka.
 * docs/benchmarks.md describes the method and the flags.
 *
 * With --json the last line of standard output is `{ "cases": [{ "partitions", "rate", "commitlog",
 * "commitlogByKafka", "kafka", "ratios" }], "reference", "failures" }`; see {@link summaryOf} and
 * {@link ratiosOf}. `commitlogByKafka` is Commitlog with Kafka's Java client. A system that was not
 * measured is `null`. A case with many clients also has `clients`, and may have `isCold`.
 */
import { readFlags } from '../../../scripts/kit/flags.js';
import { runComparison } from '../comparison/program.js';
import { startSystem } from '../comparison/system.js';
import { Turns } from '../comparison/turns.js';
import { type Case, chosenSystems, flagTable, type SystemName } from './flags.js';
import { caseText, ratiosOf, ratiosText, rowOf, summaryOf } from './report.js';
import { RunningSystem } from './running-system.js';
import { Schedule } from './schedule.js';
import { systemOf } from './systems.js';

const flags = readFlags('pnpm bench pipeline', flagTable, chosenSystems);
const names = chosenSystems(flags);
const reference = names.at(-1)!;
const compared = names.slice(0, -1);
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
  run: (systems) => schedule.run(systems, reference),
  result: () => ({ cases: flags.cases.map((load) => ({ ...load, ...unmeasured, ...figuresOf(load) })), reference }),
  printTables() {
    for (const load of flags.cases) {
      console.log(`\n${caseText(load)}`);
      console.table(Object.fromEntries(names.map((name) => [name, rowOf(summaryOf(schedule.slicesOf(name, load)))])));
      for (const name of compared) {
        const ratios = ratiosOf(schedule.pairsOf(name, reference, load));
        if (ratios !== null) console.log(`${name} / ${reference}: ${ratiosText(ratios)}`);
      }
    }
  },
});

function figuresOf(load: Case): object {
  const summaries = names.map((name) => [name, summaryOf(schedule.slicesOf(name, load))]);
  const ratios = compared.map((name) => [name, ratiosOf(schedule.pairsOf(name, reference, load))]);
  return { ...Object.fromEntries(summaries), ratios: Object.fromEntries(ratios) };
}
