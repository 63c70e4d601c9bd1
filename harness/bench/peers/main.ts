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
import { commitlog } from './commitlog.js';
import { etcd } from './etcd.js';
import { parseFlags, readFlags } from './flags.js';
import { kafka } from './kafka.js';
import { nats, natsSync } from './nats.js';
import { medianOf, type Results, ratiosOf, type SystemResult, say } from './report.js';
import { within } from './serving.js';
import {
  caseNames,
  type Durations,
  limitMsOf,
  type Measure,
  type System,
  type SystemName,
  systemNames,
} from './system.js';
import { Testbed } from './testbed.js';
import { defaultLimits, type WarmUp, warmUntilLevel } from './warm-up.js';

const systems: Readonly<Record<SystemName, System>> = { commitlog, etcd, natsSync, nats, kafka };
const leadInMs = 500;
const startMsMax = 180_000;

const flags = readFlags(
  parseFlags,
  'pnpm bench peers [--systems A,B] [--seconds N] [--rounds N] [--max-warm-up SECONDS] [--json]',
);
const signal = Testbed.stopWithProcess();
const testbeds = new Map<SystemName, Testbed>();
const running = new Map<SystemName, Measure>();
const measured = new Map<SystemName, readonly SystemResult[]>();
const warmUps: Partial<Record<SystemName, WarmUp>> = {};
const failures: string[] = [];
try {
  await compare();
  process.exitCode = failures.length === 0 ? 0 : 1;
} catch (error) {
  if (!signal.aborted) console.error((error as Error).message, (error as Error).cause ?? '');
  process.exitCode = 1;
}
await Testbed.stopAll();
process.exit();

async function compare(): Promise<void> {
  const names = await prepare();
  // An interrupted run prints the rounds that it has.
  process.on('exit', print);
  for (const name of names) await attempt(name, () => start(name));
  for (let round = 1; round <= flags.rounds; round += 1) {
    for (const name of names) {
      await attempt(name, async () => {
        if (!running.has(name)) await start(name);
        const result = await measure(name, `round ${round}`, { leadInMs, measuredMs: flags.seconds * 1000 });
        measured.set(name, [...(measured.get(name) ?? []), result]);
      });
    }
  }
}

/** @returns the systems that can run on this machine */
async function prepare(): Promise<readonly SystemName[]> {
  const able: SystemName[] = [];
  for (const name of flags.systems) {
    const problem = await systems[name].prepare(signal);
    if (problem === undefined) able.push(name);
    else say(`${systems[name].title} is left out: ${problem}`);
  }
  return able;
}

/** One turn of a system. After a failure, it starts again for its next turn. */
async function attempt(name: SystemName, work: () => Promise<void>): Promise<void> {
  try {
    await work();
    await testbeds.get(name)!.settle();
  } catch (error) {
    signal.throwIfAborted();
    failures.push(`${name}: ${(error as Error).message}`);
    say(`FAILED: ${failures.at(-1)}`);
    running.delete(name);
    await testbeds.get(name)?.stop();
  }
}

async function start(name: SystemName): Promise<void> {
  // Avoid elections when the machine is busy.
  const testbed = await Testbed.create({ flags: ['--raft-election-timeout', '10 s'] });
  testbeds.set(name, testbed);
  running.set(name, await within(startMsMax, 'the start', systems[name].start(testbed.cluster, testbed.signal)));
  const limits = systems[name].warmUp ?? defaultLimits;
  const maxMs = flags.warmUpSecondsMax === undefined ? limits.maxMs : flags.warmUpSecondsMax * 1000;
  warmUps[name] = await warmUntilLevel((durations) => measure(name, 'warm-up', durations), { ...limits, maxMs });
  say(`${name}: ${warmUpText(warmUps[name])}`);
}

async function measure(name: SystemName, what: string, durations: Durations): Promise<SystemResult> {
  const readMeter = await testbeds.get(name)!.meter();
  const speeds = await within(limitMsOf(durations), what, running.get(name)!(durations));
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

function print(): void {
  const resultOf = (name: SystemName): SystemResult | null =>
    measured.has(name) ? medianOf(measured.get(name)!) : null;
  const results = Object.fromEntries(systemNames.map((name) => [name, resultOf(name)])) as Results;
  const ratios = ratiosOf(results);
  if (flags.json) {
    console.log(JSON.stringify({ systems: results, ratios, warmUps, failures }));
    return;
  }
  for (const name of measured.keys()) {
    const { title, settings, sync } = systems[name];
    const { peakRssMb, ...speeds } = results[name]!;
    const memory = `at most ${peakRssMb} MB of memory per node`;
    console.log([`\n${title}`, settings, sync, warmUpText(warmUps[name]!), memory].join('\n  '));
    console.table(speeds);
  }
  console.log('\nCommitlog, divided by others:', ratios);
  for (const failure of failures) console.log(`FAILED: ${failure}`);
}
