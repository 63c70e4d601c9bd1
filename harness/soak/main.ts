/**
 * Checks that an old cluster behaves like a new one. Three nodes with default settings run at about
 * half of their capacity, while their calendars advance by four weeks.
 *
 *     pnpm cluster:soak [--minutes N] [--logs N] [--rate N] [--keep] [--json]
 *
 * --rate sets the appends per second. --keep leaves the nodes' data and output for a diagnosis.
 *
 * With --json, progress goes to standard error, and the last line of standard output is
 * `{ "acknowledged", "lost", "duplicated", "failed", "drift": { "cpuPerRecord", "heap",
 * "disk" } }`. The exit status is 0 if `judge.ts` finds no problem.
 */

import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { canStartS3Server } from '@commitlog/bucket/test-server';
import { integer, readFlags, toggle } from '../../scripts/kit/flags.js';
import { printResult, stepPrinter } from '../../scripts/kit/output.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { createSoakBucket } from './bucket.js';
import { calendarPreload } from './calendar.js';
import { driftOf, problemsOf } from './judge.js';
import { runSoak } from './run.js';

const flags = readFlags('pnpm cluster:soak', {
  minutes: integer({ min: 1, max: 600, default: 30 }),
  logs: integer({ min: 4, max: 50_000, default: undefined }),
  rate: integer({ min: 1, max: 100_000, default: undefined }),
  keep: toggle,
});
const print = stepPrinter(flags);
const bucket = canStartS3Server() ? await createSoakBucket() : undefined;
if (bucket === undefined) print('skipped the archived log: its S3 server needs micromamba');
exitOnInterrupt(bucket?.close);
try {
  process.exitCode = (await soak()) ? 0 : 1;
} finally {
  await bucket?.close();
}
process.exit();

async function soak(): Promise<boolean> {
  const settings = {
    hasDefaultTiming: true,
    hasHttp: true,
    hasKafka: true,
    hasTokens: true,
    preload: calendarPreload,
    environment: bucket?.environment,
  };
  const cluster = await ProcessCluster.launch(
    flags.keep ? { ...settings, dir: await mkdtemp(join(tmpdir(), 'commitlog-soak-')) } : settings,
  );
  await Promise.all([cluster.untilAllVote(), bucket?.start()]);
  print(`three nodes run in ${cluster.dir}`);
  // Each log is read as often in a short run as in a long one, which would leave no time to append.
  const logs = flags.logs ?? Math.min(2000, 200 * flags.minutes);
  const { counts, samples } = await runSoak({ ...flags, logs, hasArchive: bucket !== undefined }, cluster, print);
  await cluster.stop();
  const problems = problemsOf(counts, samples);
  print(problems.length === 0 ? 'passed' : `FAILED: ${problems.join('; ')}`);
  printResult(flags, { ...counts, drift: driftOf(samples) });
  return problems.length === 0;
}
