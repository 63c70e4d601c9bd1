/**
 * Appends keyed records to a partitioned log while a group reads them, in Commitlog and in Kafka.
 * docs/benchmarks.md describes the method.
 *
 *     pnpm bench pipeline [FLAGS]
 *
 *     --cases A,B             see below. Default: 12x64,12x64@lone,1,1@lone,12,12@1000,100,100@1000
 *     --systems A,B           see below. Each is compared with the last one, the reference.
 *                             Default: commitlog,commitlogByKafka,kafka, or commitlog,baseline
 *     --baseline CHECKOUT     another checkout, built with `npm run prepare`
 *     --rounds N              how often all cases run, each time on new logs. Default: 1
 *     --warm-up SECONDS       the longest wait for a level rate on each new log. A JVM's first
 *                             warm-up is longer, unless this is 0. It begins again when a partition
 *                             gets its own Raft group, up to four times as long in all. Default: 120
 *     --seconds N             measured time of each system in each case. Default: 28
 *     --fixed-rate-seconds N  replaces --seconds in the cases that do not run at full speed
 *     --slice SECONDS         measured time of a system before the other has its turn. A single
 *                             system is measured in one slice. Default: 4
 *     --lead-in SECONDS       load before each slice, which is not measured. Default: 1
 *     --json                  prints the result as JSON, in the last line of standard output
 *
 * The systems warm up in turns of 5 s, because an idle Node.js process loses its speed. On a shared
 * machine, a few slices cannot show a difference of 15 %, so with --baseline, use
 * `--slice 1 --lead-in 0 --seconds 15`. After a failure, the cases on other logs continue, and the
 * exit status is 1. Ctrl-C prints the result so far.
 *
 * Cases with the same partitions and clients share one log and one warm-up:
 *
 *     12                      one client appends to 12 partitions at full speed
 *     12@1000                 the same at 1,000 records per second
 *     12@lone                 the same, but it awaits each acknowledgement
 *     12x64                   64 clients that each await one record at a time
 *     12x64@lone              only one of these clients appends
 *     12x64@cold              their first ten seconds on a new cluster. The time begins with the
 *                             first append, when the clients have connected and the group has its
 *                             partitions. So it includes the creation of replicas, the opening of
 *                             producers and the compilation of code. The two systems run one after
 *                             the other, and swap places in each round
 *
 * Systems:
 *
 *     commitlog               this checkout, with its SDK
 *     commitlogByWrite        the same with `producer.write` instead of `append`
 *     ownGroups               each partition has its own Raft group from the start
 *     baseline                the nodes and the SDK of --baseline; also baselineOwnGroups
 *     commitlogByKafka        the nodes with Kafka's Java client; also ownGroupsByKafka,
 *                             baselineByKafka and baselineOwnGroupsByKafka
 *     kafka                   Kafka with its Java client
 *     kafkaSync               the same with an fsync of each write (`flush.messages=1`)
 *
 * The JSON has `cases`, the name of the `reference`, and `failures`: the cases that ended early.
 * Each case has:
 *
 *     partitions, clients     as in --cases; also `isCold`, and `rate`, where 0 is full speed
 *     ratios                  for each system but the reference: `median`, `min` and `max` of its
 *                             ratios of `recordsPerSecond`, `p50Ms`, `nodesUs` and `clientUs`
 *
 * It also has a field for each system: `null` if that was not measured, or else an object with:
 *
 *     recordsPerSecond        the median of the slices, like `p50Ms` and `p99Ms`
 *     serverCores             the cores that the nodes took together
 *     waitingCores            the cores that the idle system's nodes and client took meanwhile
 *     cpuUsPerRecord          CPU time in µs: of all `nodes` together, and of the `client`
 *     peakRssMb               the highest resident memory of a node
 *     movedPartitions         partitions that began to move to their own Raft groups in a slice
 *     warmUp                  its `seconds` and last `recordsPerSecond`. `isLevel` is false if a
 *                             time limit or a nearly full disk ended it
 *     minutes                 records per second in each whole minute; only with the SDK's `append`
 *     longestAppendMs         the longest wait for an acknowledgement, including the lead-in; only
 *                             with the SDK's `append`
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
