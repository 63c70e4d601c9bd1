/**
 * Appends keyed records to a partitioned log while a group reads them, in Commitlog and in Kafka.
 * docs/benchmarks.md describes the method.
 *
 * With --json the last line of standard output is `{ "cases": [{ "partitions", "rate", "commitlog",
 * "commitlogByKafka", "kafka", "ratios" }], "reference", "failures" }`; see {@link summaryOf} and
 * {@link ratiosOf}. `commitlogByKafka` is Commitlog with Kafka's Java client. A system that was not
 * measured is `null`. A case with many clients also has `clients`, and may have `isCold`.
 */
import { readFlags } from '../../../scripts/kit/flags.js';
import { runComparison } from '../comparison/program.js';
import type { Schedule } from '../comparison/schedule.js';
import { chosenSystems, flagTable } from './flags.js';
import { caseText, planOf } from './plan.js';
import { type Delivery, ratiosOf, ratiosText, rowOf, sliceText, summaryOf } from './report.js';
import { type SystemName, systemOf } from './systems.js';

const flags = readFlags('pnpm bench pipeline', flagTable, chosenSystems);
const names = chosenSystems(flags);
const reference = names.at(-1)!;
const compared = names.slice(0, -1);
const unmeasured = { commitlog: null, commitlogByKafka: null, kafka: null };
await runComparison(flags, {
  names,
  systemOf: (name) => systemOf(name, flags.baseline),
  planOf: (available) => planOf(flags, available),
  sliceText,
  result: (schedule) => ({
    cases: flags.cases.map((load, at) => ({ ...load, ...unmeasured, ...figuresOf(schedule, at) })),
    reference,
  }),
  printTables(schedule) {
    for (const [at, load] of flags.cases.entries()) {
      console.log(`\n${caseText(load)}`);
      console.table(Object.fromEntries(names.map((name) => [name, rowOf(summaryOf(schedule.slicesOf(name, at)))])));
      for (const name of compared) {
        const ratios = ratiosOf(schedule.pairsOf(name, reference, at));
        if (ratios !== null) console.log(`${name} / ${reference}: ${ratiosText(ratios)}`);
      }
    }
  },
});

function figuresOf(schedule: Schedule<SystemName, Delivery>, caseIndex: number): object {
  const summaries = names.map((name) => [name, summaryOf(schedule.slicesOf(name, caseIndex))]);
  const ratios = compared.map((name) => [name, ratiosOf(schedule.pairsOf(name, reference, caseIndex))]);
  return { ...Object.fromEntries(summaries), ratios: Object.fromEntries(ratios) };
}
