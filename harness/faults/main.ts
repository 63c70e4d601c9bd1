/**
 * Disturbs clusters of real processes under load, and checks that no acknowledged record is lost or
 * duplicated.
 *
 *     pnpm cluster:faults [--cycles N] [--records N] [--seconds N] [--seed N] [--json] [--keep] [NAME…]
 *
 * Scenarios that need something missing on this machine are skipped, such as root on Linux for
 * those that mount file systems.
 *
 * With --json, the last line of standard output is `{ "scenarios": [{ "name", "cycles",
 * "acknowledged", "lost", "duplicated", "passed", "recoveryMs": { "p50", "p99", "max" } }…],
 * "skipped": [{ "name", "why" }…] }`. `compaction` also has `"revived"`. The exit status is 0 if at
 * least one scenario ran and all that ran have passed. The history of a failed scenario is kept for
 * `pnpm cluster:judge`.
 *
 * `overload` lasts for --seconds, by default 120. Instead of `"cycles"` and `"recoveryMs"` it has
 * `"reordered"`, `"refused"`, `"elections"` and `"peakRssMb"`. `growing` has `"reordered"` and
 * `"longestPauseMs"` instead, and `bucket` has `"archivedBytes"`, `"diskBytes"` and `"restored"`.
 * `shares` has `"reordered"`, `"overlapped"` and `"workersAtOnce"`, and its `"duplicated"` counts
 * dead letters. `quotas` has `"limit"` and `"greedy": { "sdk", "kafka", "http" }` in bytes per
 * second, `"failed"` and `"quietMs"`. `transactions` has `"committed"`, `"aborted"`, `"unknown"`,
 * `"torn"`, `"abortedRead"` and `"hanging"`. `everything` lasts for --seconds, by default 300, and
 * has `"seed"`, `"actions"`, `"records"`, `"lost"`, `"duplicated"`, `"skipped"`, `"withoutEffect"`,
 * `"failedCommands"`, `"stuck"`, `"early"`, `"checkedPoints"` and `"impossiblePoints"`. If one of
 * these seven runs alone, its figures are at the top level too, where `everything` has its count of
 * `"skipped"` instead of the list.
 */

import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { canStartS3Server, installS3Server } from '@commitlog/bucket/test-server';
import { integer, operands, readFlags, toggle } from '../../scripts/kit/flags.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { isIsolated, rerunIsolated, whyNotIsolated } from '../cluster/isolation.js';
import { prepareKafka } from '../tools/kafka.js';
import { LoopDisk } from './disk.js';
import { DiskThrottle } from './disk-throttle.js';
import { interrupt, type Outcome, runScenario } from './run.js';
import { scenarios } from './scenarios/index.js';
import { needsOf, type Setup } from './stage.js';

const { cycles, records, seconds, seed, keep, names, json } = readFlags('pnpm cluster:faults', {
  cycles: integer({ min: 1, max: 1000, default: undefined }),
  records: integer({ min: 1, max: 1e9, default: 10_000 }),
  seconds: integer({ min: 1, max: 3600, default: undefined }),
  seed: integer({ min: 0, max: 1e9, default: 1 }),
  keep: toggle,
  names: operands(
    '[NAME…]',
    scenarios.map(({ name }) => name),
  ),
});
const options = { cycles, recordsMin: records, seconds, seed, keep };
const wanted = scenarios.filter(({ name }) => names.length === 0 || names.includes(name));
const needs = wanted.flatMap(needsOf);
const whyNoNetwork = isIsolated ? undefined : await whyNotIsolated();
if (!isIsolated && whyNoNetwork === undefined) {
  // The isolated run reaches no registry. Without the clients, only their scenario fails.
  for (const { install } of wanted) await install?.().catch(console.error);
  if (needs.includes('bucket') && canStartS3Server()) await installS3Server().catch(console.error);
  process.exit(await rerunIsolated());
}

exitOnInterrupt(interrupt);
const missing = {
  network: whyNoNetwork,
  java: needs.includes('java') ? await prepareKafka().catch(String) : undefined,
  throttle: DiskThrottle.missing(),
  bucket: canStartS3Server() ? undefined : 'its S3 server needs micromamba',
  disks: needs.includes('disks') ? await LoopDisk.missing(await mkdtemp(join(tmpdir(), 'commitlog-disk-'))) : undefined,
};
const outcomes: Outcome[] = [];
const skipped: { readonly name: string; readonly why: string }[] = [];
for (const scenario of wanted) {
  const [why] = needsOf(scenario).flatMap((need) => missing[need] ?? []);
  if (why !== undefined) {
    skipped.push({ name: scenario.name, why });
    console.log(`skipped ${scenario.name}: ${why}`);
    continue;
  }
  const outcome = await runScenario(scenario, options).catch((error: unknown) => failed(scenario, error));
  outcomes.push(outcome);
  console.log(summaryOf(outcome));
}
if (json) console.log(JSON.stringify({ scenarios: outcomes, skipped, ...ownNumbersOf(outcomes) }));
process.exit(outcomes.length > 0 && outcomes.every(({ passed }) => passed) ? 0 : 1);

/** The outcome of a scenario that ended with an error, before its records were counted. */
function failed({ name }: Setup, error: unknown): Outcome & Record<string, unknown> {
  console.log(`${name}:`, error);
  const recoveryMs = { p50: 0, p99: 0, max: 0 };
  return { name, cycles: 0, acknowledged: 0, lost: 0, duplicated: 0, passed: false, recoveryMs };
}

function ownNumbersOf([outcome, ...others]: readonly Outcome[]): object {
  if (outcome === undefined || others.length > 0 || 'cycles' in outcome) return {};
  const { name: _name, passed: _passed, ...numbers } = outcome;
  return numbers;
}

/** Such as `passed kill-leader: cycles 3, lost 0, recoveryMs (p50 900, max 1200)`. */
function summaryOf({ name, passed, ...figures }: Outcome): string {
  const textOf = (all: object): string =>
    Object.entries(all)
      .map(([figure, value]) => `${figure} ${typeof value === 'object' ? `(${textOf(value)})` : value}`)
      .join(', ');
  return `${passed ? 'passed' : 'FAILED'} ${name}: ${textOf(figures)}`;
}
