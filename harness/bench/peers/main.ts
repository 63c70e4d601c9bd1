/**
 * Compares Commitlog with other systems, each in turn: three nodes and a client on this machine,
 * over mutual TLS, with records of 256 bytes. The first run builds etcd and NATS, which needs Go,
 * and downloads Kafka, which needs a JDK.
 *
 *     pnpm bench peers [FLAGS]
 *
 *     --systems A,B          default: commitlog,etcd,natsSync,nats,kafka
 *     --seconds N            measured time of each case in a turn. Default: 3
 *     --rounds N             turns of each system. Default: 3
 *     --max-warm-up SECONDS  default: 50, and 300 for Kafka
 *     --json                 prints the result as JSON, in the last line of standard output
 *
 * A warm-up ends when the geometric mean of the cases' rates is level, which takes at least 30 s.
 * Each system has one client of its own library at the leader, and all but etcd remove their
 * records after a turn. etcd stores each record as a key, in transactions of 128 puts, and reads
 * pages of 1,000. NATS has a stream in files and atomic batches of 1,000, and syncs only as
 * `natsSync`. Its reader is a push consumer without acknowledgements and without TLS.
 * Kafka has KRaft, one partition, `min.insync.replicas=2` and `acks=all`. Its `linger.ms` is 0 for
 * single appends, and 5 for batches of 1 MiB.
 *
 * The JSON has:
 *
 *     systems   for each system `peakRssMb` and the cases `one`, `inFlight64`, `inFlight1000`,
 *               `most` and `read`, with `recordsPerSecond`, `p50Ms` and `p99Ms` of the median
 *               round. A system that was not measured is `null`
 *     ratios    Commitlog's figures divided by those of others, such as `mostToKafka`
 *     warmUps   for each system its `seconds`, and `isLevel`, which is false if a limit ended it
 *     failures  what ended the run early
 */

import { integer, readFlags, someOf } from '../../../scripts/kit/flags.js';
import { runComparison } from '../comparison/program.js';
import type { Slice } from '../comparison/running-system.js';
import type { Schedule } from '../comparison/schedule.js';
import { warmUpText } from '../comparison/warm-up.js';
import { commitlog } from './commitlog.js';
import { etcd } from './etcd.js';
import { kafka } from './kafka.js';
import { nats, natsSync } from './nats.js';
import { type Results, ratiosOf, summaryOf } from './report.js';
import { caseNames, type Peer, type SystemName, systemNames, type Turn } from './system.js';

const systems: Readonly<Record<SystemName, Peer>> = { commitlog, etcd, natsSync, nats, kafka };
const leadInMs = 500;
const defaultWarmUpSeconds = 50;

const flags = readFlags('pnpm bench peers', {
  systems: someOf(systemNames),
  seconds: integer({ min: 1, max: 600, default: 3 }),
  rounds: integer({ min: 1, max: 100, default: 3 }),
  maxWarmUp: integer({ min: 0, max: 3600, default: undefined }, 'SECONDS'),
});
const sliceMs = caseNames.length * 1000 * flags.seconds;
const setup = { title: 'all cases', open: '', fullSpeed: '0' };
await runComparison(flags, {
  names: flags.systems ?? systemNames,
  systemOf(name) {
    const { firstWarmUpMsMin = 0 } = systems[name];
    return { ...systems[name], firstWarmUpMsMin: Math.min(firstWarmUpMsMin, 1000 * (flags.maxWarmUp ?? Infinity)) };
  },
  planOf: (names) => ({
    groups: [names],
    cases: [{ title: setup.title, setup, load: String(leadInMs), slices: flags.rounds, sliceMs }],
    rounds: 1,
    warmUp: { maxMs: 1000 * (flags.maxWarmUp ?? defaultWarmUpSeconds), measuredMs: sliceMs },
  }),
  sliceText,
  result(schedule) {
    const results = resultsOf(schedule);
    const warmUps = systemNames.flatMap((name) => {
      const warmUp = schedule.slicesOf(name)[0]?.warmUp;
      return warmUp === undefined ? [] : [[name, { seconds: warmUp.seconds, isLevel: warmUp.isLevel }]];
    });
    return { systems: results, ratios: ratiosOf(results), warmUps: Object.fromEntries(warmUps) };
  },
  printTables,
});

function sliceText(slice: Slice<Turn>): string {
  const rates = caseNames.map((name) => `${name} ${slice[name].recordsPerSecond}/s`).join(', ');
  return `${rates}; p50 of one ${slice.one.p50Ms} ms, ${slice.peakRssMb} MB, waiting systems ${slice.waitingCores} cores`;
}

function resultsOf(schedule: Schedule<SystemName, Turn>): Results {
  const entries = systemNames.map((name) => {
    const slices = schedule.slicesOf(name);
    return [name, slices.length === 0 ? null : summaryOf(slices)];
  });
  return Object.fromEntries(entries);
}

function printTables(schedule: Schedule<SystemName, Turn>): void {
  const results = resultsOf(schedule);
  for (const name of systemNames.filter((each) => results[each] !== null)) {
    const { title, settings, sync } = systems[name];
    const { peakRssMb, ...speeds } = results[name]!;
    const memory = `at most ${peakRssMb} MB of memory per node`;
    console.log([`\n${title}`, settings, sync, warmUpText(schedule.slicesOf(name)[0]!.warmUp), memory].join('\n  '));
    console.table(speeds);
  }
  console.log('\nCommitlog, divided by others:', ratiosOf(results));
}
