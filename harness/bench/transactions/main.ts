/**
 * Commits transactions with Kafka's Java client, to Commitlog and to Kafka in turns.
 * Each transaction has one record for each of three topics. Kafka does not sync.
 *
 *     pnpm bench transactions [FLAGS]
 *
 *     --producers N      each commits one transaction at a time. Default: 32
 *     --warm-up SECONDS  load of each system before the first slice. Default: 180
 *     --slices N         measured turns of each system, of 4 s each. Default: 7
 *     --json             prints the result as JSON, in the last line of standard output
 *
 * The JSON is `{ "commitlog", "kafka", "failures" }`. Each system has `perSecond` and `p50Ms` of
 * its median slice, and the same for all `slices`. It is `null` if it was not measured.
 */
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { medianBy, rounded } from '../../../scripts/kit/statistics.js';
import { runComparison } from '../comparison/program.js';
import type { Schedule } from '../comparison/schedule.js';
import { byJavaClient, commitlogServers, kafkaServers, root } from '../comparison/servers.js';
import type { Throughput } from '../comparison/system.js';

interface Commits extends Throughput {
  readonly p50Ms: number;
}

const flags = readFlags('pnpm bench transactions', {
  producers: integer({ min: 1, max: 1024, default: 32 }),
  warmUp: integer({ min: 0, max: 600, default: 180 }, 'SECONDS'),
  slices: integer({ min: 1, max: 100, default: 7 }),
});
const [recordsPerTransaction, leadInMs, sliceMs, warmUpMs] = [3, 1000, 4000, 1000 * flags.warmUp];
const servers = { commitlog: commitlogServers(root), kafka: kafkaServers() };
type Name = keyof typeof servers;
const setup = { title: `${flags.producers} producers`, open: String(flags.producers), fullSpeed: 'commits' };

await runComparison<Name, Commits>(flags, {
  names: ['commitlog', 'kafka'],
  // Both systems have a JVM, and warm up for the whole time.
  systemOf: (name) => ({ ...byJavaClient(servers[name], 'transactions'), firstWarmUpMsMin: warmUpMs }),
  planOf: (names) => ({
    groups: [names],
    cases: [{ title: setup.title, setup, load: setup.fullSpeed, slices: flags.slices, sliceMs, leadInMs }],
    rounds: 1,
    warmUp: { maxMs: warmUpMs, measuredMs: flags.slices * (leadInMs + sliceMs) },
  }),
  sliceText: (slice) => `${speedOf(slice).perSecond} transactions/s, p50 ${slice.p50Ms} ms`,
  result,
  printTables: (schedule) => console.table(result(schedule), ['perSecond', 'p50Ms']),
});

function result(schedule: Schedule<Name, Commits>): object {
  const summaryOf = (name: Name): object | null => {
    const slices = schedule.slicesOf(name).map(speedOf);
    return slices.length === 0 ? null : { ...medianBy(slices, ({ perSecond }) => perSecond), slices };
  };
  return { commitlog: summaryOf('commitlog'), kafka: summaryOf('kafka') };
}

function speedOf({ recordsPerSecond, p50Ms }: Commits): { readonly perSecond: number; readonly p50Ms: number } {
  return { perSecond: Math.round(recordsPerSecond / recordsPerTransaction), p50Ms: rounded(p50Ms, 1) };
}
