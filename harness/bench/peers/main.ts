/**
 * Compares Commitlog with other systems, each in turn: three nodes and a client on this machine,
 * over mutual TLS, with records of 256 bytes.
 *
 *     pnpm bench peers [--systems A,B] [--seconds N] [--rounds N] [--max-warm-up SECONDS] [--json]
 *
 * The first run builds etcd and NATS, which needs Go, and downloads Kafka, which needs a JDK.
 *
 * With --json the last line of standard output is `{ "systems": { "commitlog", "etcd", "natsSync",
 * "nats", "kafka" }, "ratios", "warmUps", "failures" }`; see {@link SystemResult}, {@link ratiosOf}
 * and {@link WarmUp}. A system that was not measured is `null`.
 */

import { integer, readFlags, someOf } from '../../../scripts/kit/flags.js';
import { within } from '../../cluster/waiting.js';
import { settle, startMeter } from '../comparison/meter.js';
import { runComparison } from '../comparison/program.js';
import { startSystem } from '../comparison/system.js';
import { Turns } from '../comparison/turns.js';
import { commitlog } from './commitlog.js';
import { etcd } from './etcd.js';
import { kafka } from './kafka.js';
import { nats, natsSync } from './nats.js';
import { type Results, ratiosOf, type SystemResult, summaryOf } from './report.js';
import { caseNames, type Durations, limitMsOf, type Peer, type SystemName, systemNames } from './system.js';
import { defaultLimits, type WarmUp, warmUntilLevel } from './warm-up.js';

const systems: Readonly<Record<SystemName, Peer>> = { commitlog, etcd, natsSync, nats, kafka };
const leadInMs = 500;

const flags = readFlags('pnpm bench peers', {
  systems: someOf(systemNames),
  seconds: integer({ min: 1, max: 600, default: 3 }),
  rounds: integer({ min: 1, max: 100, default: 3 }),
  maxWarmUp: integer({ min: 0, max: 3600, default: undefined }, 'SECONDS'),
});
const turns = new Turns((name: SystemName) => startSystem(systems[name]));
const { say } = turns;
const measured = new Map<SystemName, readonly SystemResult[]>();
const warmUps: Partial<Record<SystemName, WarmUp>> = {};
await runComparison(flags, {
  names: flags.systems ?? systemNames,
  turns,
  systemOf: (name) => systems[name],
  run,
  result: () => ({ systems: resultsSoFar(), ratios: ratiosOf(resultsSoFar()), warmUps }),
  printTables,
});

async function run(names: readonly SystemName[]): Promise<void> {
  // The first turn only warms up.
  for (const name of names) await takeTurn(name);
  for (let round = 1; round <= flags.rounds; round += 1) {
    for (const name of names) {
      await takeTurn(name, async () => {
        const result = await measure(name, `round ${round}`, { leadInMs, measuredMs: flags.seconds * 1000 });
        measured.set(name, [...(measured.get(name) ?? []), result]);
      });
    }
  }
}

async function takeTurn(name: SystemName, work?: () => Promise<void>): Promise<void> {
  const hasSucceeded = await turns.attempt(name, async () => {
    const { cluster } = await turns.warm(name, () => warmUp(name));
    await work?.();
    await settle(cluster);
  });
  if (!hasSucceeded) await turns.stop(name);
}

async function warmUp(name: SystemName): Promise<void> {
  const limits = systems[name].warmUp ?? defaultLimits;
  const maxMs = flags.maxWarmUp === undefined ? limits.maxMs : flags.maxWarmUp * 1000;
  warmUps[name] = await warmUntilLevel((durations) => measure(name, 'warm-up', durations), { ...limits, maxMs });
  say(`${name}: ${warmUpText(warmUps[name])}`);
}

async function measure(name: SystemName, what: string, durations: Durations): Promise<SystemResult> {
  const { cluster, client } = turns.running.get(name)!;
  const readMeter = await startMeter(cluster);
  const speeds = await within(limitMsOf(durations), what, client(durations));
  const { peakRssMb, waitingCores } = await readMeter();
  const rates = caseNames.map((of) => `${of} ${speeds[of].recordsPerSecond}/s`).join(', ');
  say(
    `${what}, ${name}: ${rates}; p50 of one ${speeds.one.p50Ms} ms, ${peakRssMb} MB, waiting systems ${waitingCores} cores`,
  );
  return { ...speeds, peakRssMb };
}

function warmUpText({ seconds, isLevel }: WarmUp): string {
  return `warmed up for ${seconds} s, ${isLevel ? 'until its rates were level' : 'and not level at that limit'}`;
}

function resultsSoFar(): Results {
  const resultOf = (name: SystemName): SystemResult | null =>
    measured.has(name) ? summaryOf(measured.get(name)!) : null;
  return Object.fromEntries(systemNames.map((name) => [name, resultOf(name)])) as Results;
}

function printTables(): void {
  const results = resultsSoFar();
  for (const name of measured.keys()) {
    const { title, settings, sync } = systems[name];
    const { peakRssMb, ...speeds } = results[name]!;
    const memory = `at most ${peakRssMb} MB of memory per node`;
    console.log([`\n${title}`, settings, sync, warmUpText(warmUps[name]!), memory].join('\n  '));
    console.table(speeds);
  }
  console.log('\nCommitlog, divided by others:', ratiosOf(results));
}
