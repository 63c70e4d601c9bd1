/**
 * A cluster with as many small logs as it may have: their memory, a restart, a consumer group with
 * a cursor in each log, a backup and a restore. Each log has an age limit and one record.
 *
 *     pnpm bench idle-logs [--logs N] [--nodes N] [--json]
 *
 * With --json the last line of standard output has the steps by name, each as `{ "seconds",
 * "cpuSeconds", "peakMb", "liveMb" }`.
 */

import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog } from '@commitlog/client';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { forEachNumber } from '../../../scripts/kit/load.js';
import { printResult, stepPrinter } from '../../../scripts/kit/output.js';
import { rounded } from '../../../scripts/kit/statistics.js';
import { runCommand } from '../../cluster/command-line.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { clusterName, type NodeProcess, ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { cpuMsOf, peakRssMbOf, resetPeakRss } from '../../cluster/process-use.js';
import { connectSdk } from '../../cluster/sdk.js';
import { eventually, until } from '../../cluster/waiting.js';

/** What a step has cost the first node. */
interface Step {
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** The highest resident memory during the step. */
  readonly peakMb: number;
  /** Heap and buffers after the step and a full garbage collection. */
  readonly liveMb: number;
}

/** The clients work on one tenant at a time, so that most logs are idle. */
const logsPerTenant = 1000;
const inFlight = 250;
const retention = { maxAgeMs: 30 * 86_400_000 };
/** Enough for two checks of retention, after which a node has packed its idle logs. */
const idleMs = 65_000;
const patienceMs = 600_000;
/** Writes the live memory of an agent to a file when it gets SIGWINCH. */
const preload = `
  import { writeFileSync } from 'node:fs';
  import { setFlagsFromString } from 'node:v8';
  import { runInNewContext } from 'node:vm';
  process.on('SIGWINCH', () => {
    setFlagsFromString('--expose-gc');
    runInNewContext('gc(); gc()');
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    writeFileSync(process.env.FAULT_PATH, String(heapUsed + arrayBuffers));
  });`;

const flags = readFlags('pnpm bench idle-logs', {
  logs: integer({ min: 1, max: 49_980, default: 49_980 }),
  nodes: integer({ min: 1, max: 5, default: 1 }),
});
const say = stepPrinter(flags);
exitOnInterrupt();
// The measurement of memory stops a node for a moment.
const cluster = await ProcessCluster.launch({ nodes: flags.nodes, preload, flags: withoutElections });
const first = cluster.node('n1');
const steps: Record<string, Step> = {};

await step('empty', () => cluster.untilAllAreMembers());
await step('create', () => forEachTenant(create));
await step('settle', () => sleep(idleMs));
await step('idle', () => sleep(idleMs));
await step('restart', restart);
await step('group', () => forEachTenant(consume));
await step('metrics', async () => await (await ask(first, '/metrics')).text());
await step('backup', () => runCommand(cluster, ['backup', 'backup']));
await step('restore', restore);
await step('verify', verify);
printResult(flags, steps);
await cluster.stop();

async function step(name: string, work: () => Promise<unknown>): Promise<void> {
  await resetPeakRss([first]);
  const before = { process: first.process, cpuMs: await cpuMsOf([first]), timeMs: performance.now() };
  await work();
  const cpuMs = (await cpuMsOf([first])) - (first.process === before.process ? before.cpuMs : 0);
  steps[name] = {
    seconds: rounded((performance.now() - before.timeMs) / 1000, 1),
    cpuSeconds: rounded(cpuMs / 1000, 1),
    peakMb: (await peakRssMbOf([first]))[0]!,
    liveMb: rounded((await liveBytesOf(first)) / 1e6, 1),
  };
  say(`${name}: ${JSON.stringify(steps[name])}`);
}

async function liveBytesOf(node: NodeProcess): Promise<number> {
  const path = cluster.faultPath(node);
  await rm(path, { force: true });
  node.process!.kill('SIGWINCH');
  // An empty file is no JSON, so this waits until the number is written.
  return await eventually(async () => JSON.parse(await readFile(path, 'utf8')) as number);
}

async function forEachTenant(work: (client: Commitlog, prefix: string, count: number) => Promise<void>): Promise<void> {
  for (let done = 0; done < flags.logs; done += logsPerTenant) {
    const count = Math.min(logsPerTenant, flags.logs - done);
    await withClient((client) => work(client, `tenant-${done / logsPerTenant}/chat-`, count));
  }
}

async function withClient<T>(work: (client: Commitlog) => Promise<T>): Promise<T> {
  const client = await connectSdk(cluster, { deadlineMs: patienceMs });
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

/** The record of each log is its name. */
function create(client: Commitlog, prefix: string, count: number): Promise<void> {
  return forEachNumber({ count, inFlight }, async (at) => {
    await client.logs.create(prefix + at, { retention });
    await client.log(prefix + at).append(Buffer.from(prefix + at));
  });
}

async function consume(client: Commitlog, prefix: string, count: number): Promise<void> {
  const seen = new Set<string>();
  // The first answer after the last record may belong to an earlier request.
  let answers = 0;
  const progress = (): void => {
    if (seen.size === count) answers += 1;
  };
  const consumer = client.consumer({ group: 'billing', logs: [`${prefix}*`], on: { progress } });
  const running = consumer.run(({ value }) => void seen.add(Buffer.from(value).toString()));
  await until(`the group has saved its cursors in ${prefix}*`, () => answers >= 2, { timeoutMs: patienceMs });
  await consumer.close();
  await running;
}

async function restart(): Promise<void> {
  await cluster.signal(first, 'SIGKILL');
  await startUntilReady([first]);
}

async function restore(): Promise<void> {
  for (const node of cluster.nodes) {
    await cluster.signal(node, 'SIGKILL');
    await rm(cluster.dataDir(node.name), { recursive: true });
  }
  const identity = ['--node-id', first.name, '--cluster-name', clusterName];
  await runCommand(cluster, ['restore', 'backup', cluster.dataDir(first.name), ...identity]);
  await startUntilReady(cluster.nodes);
}

/** Checks all cursors, and the record of every tenth log. */
async function verify(): Promise<void> {
  const { logs } = await withClient((client) => client.groups.describe('billing', { lag: false }));
  assert.equal(logs.filter(({ cursor }) => cursor === 1).length, flags.logs);
  await forEachTenant((client, prefix, count) =>
    forEachNumber({ count: Math.ceil(count / 10), inFlight }, async (at) => {
      const name = prefix + 10 * at;
      assert.equal(Buffer.from((await client.log(name).get(0)).value).toString(), name);
    }),
  );
}

async function startUntilReady(nodes: readonly NodeProcess[]): Promise<void> {
  for (const node of nodes) await cluster.spawn(node);
  const patience = { timeoutMs: patienceMs, pauseMs: 200, check: cluster.checkRunning };
  for (const node of nodes) await eventually(async () => assert.ok((await ask(node, '/readyz')).ok), patience);
}

function ask({ host, adminPort }: NodeProcess, path: string): Promise<Response> {
  return fetch(`http://${host}:${adminPort}${path}`);
}
