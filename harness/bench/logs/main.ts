/**
 * What many logs cost: five agents as processes and this driver, on this machine, over mutual TLS.
 * Each log has three replicas, and every acknowledgement is synced on two of them.
 *
 *     pnpm bench logs [--logs N] [--seconds N] [--json]
 *
 * The short form is `--logs 100 --seconds 2`. With --json the last line of standard output is a
 * {@link Result}.
 */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { integerFlag } from '../../../scripts/flags.mjs';
import { type NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { cleanUpOf } from '../clean-up.js';
import { measureAppends } from './appends.js';
import { type Clients, clientsOf } from './clients.js';
import { processUseOf } from './process-use.js';

interface Result {
  /** Number of logs that were created. */
  readonly created: number;
  /** Time until each log had a record. */
  readonly createMs: number;
  /** Use of all agents together while no client does anything, in percent of one core. */
  readonly idleCpuPercent: number;
  /** Additional resident memory for each replica. */
  readonly idleReplicaKb: number;
  readonly idleDescriptorsPerReplica: number;
  /**
   * The node that leads most logs is killed: time until each of these logs has taken an append.
   */
  readonly failoverMs: { readonly p50: number; readonly p99: number };
  /** Time until the node, started again, has answered a read of every log. */
  readonly restartMs: number;
  /** Batches of one record, {@link inFlight} of them unanswered, spread over several logs. */
  readonly active: readonly {
    readonly logs: number;
    readonly recordsPerSecond: number;
    readonly ratioToOne: number;
  }[];
}

const replicas = 3;
/** Clients that create and read logs at the same time. */
const parallel = 64;
/** As many as logs in the largest case, so that all of them are in use at a time. */
const inFlight = 1000;
const activeLogs = [1, 100, 1000];
/**
 * Times in units of `--seconds`. About 40 s after the logs were created, V8 collects their garbage
 * once. Idle use is measured after that, and for a minute, which includes each regular check.
 */
const [settleFactor, idleFactor] = [10, 12];

const flags = readFlags();
const say = flags.json ? console.error : console.log;
const dir = await mkdtemp(join(tmpdir(), 'commitlog-logs-'));
const cluster = await ProcessCluster.create(dir, ['n1', 'n2', 'n3', 'n4', 'n5']);
const cleanUp = cleanUpOf(cluster, dir);
try {
  const result = await measure(flags.logs, flags.seconds * 1000);
  console.log(flags.json ? JSON.stringify(result) : result);
} finally {
  await cleanUp();
}

async function measure(count: number, measuredMs: number): Promise<Result> {
  await cluster.start(...cluster.nodes);
  await cluster.leader(3);
  await untilComplete();
  const clients = clientsOf(cluster, parallel);
  // The first logs wait for the catalog, and use memory that later ones use again.
  await clients.create(namesOf('warm-up', 20));
  const before = await useOfAll();

  const logs = namesOf('bench', count);
  const createMs = await timeOf(() => clients.create(logs));
  say(`created ${count} logs in ${createMs} ms`);

  await sleep(settleFactor * measuredMs);
  const idle = await measureIdle(idleFactor * measuredMs);
  const perReplica = (total: number): number => total / (count * replicas);
  const idleReplicaKb = round(perReplica(idle.memoryBytes - before.memoryBytes) / 1000, 1);
  const idleDescriptorsPerReplica = round(perReplica(idle.descriptors - before.descriptors), 2);
  say(
    `idle: ${idle.cpuPercent} % of a core; ${idleReplicaKb} kB and ${idleDescriptorsPerReplica} descriptors per replica`,
  );

  // The log to which the others are compared.
  await clients.grow(logs[0]!);
  const { killed, failoverMs } = await measureFailover(clients, logs);
  say(
    `killed ${killed.name}: its logs took appends again after ${failoverMs.p50} ms (p50), ${failoverMs.p99} ms (p99)`,
  );
  const restartMs = await timeOf(async () => {
    await cluster.start(killed);
    await clients.read(logs, killed);
  });
  say(`${killed.name} answered reads of all logs ${restartMs} ms after its start`);

  // Warm up: each node that leads a log compiles its code in the first seconds of load.
  await measureAppends(cluster, await clients.leadersOf(logs), { inFlight, measuredMs: 2 * measuredMs });
  const active: Result['active'][number][] = [];
  for (const size of activeLogs.filter((each) => each <= count)) {
    const some = await clients.leadersOf(logs.slice(0, size));
    const recordsPerSecond = Math.round(await measureAppends(cluster, some, { inFlight, measuredMs }));
    const ratioToOne = round(recordsPerSecond / (active[0]?.recordsPerSecond ?? recordsPerSecond), 2);
    active.push({ logs: size, recordsPerSecond, ratioToOne });
    say(`${recordsPerSecond} records per second over ${size} logs`);
  }
  const { cpuPercent: idleCpuPercent } = idle;
  return {
    ...{ created: count, createMs, idleCpuPercent, idleReplicaKb, idleDescriptorsPerReplica },
    ...{ failoverMs, restartMs, active },
  };
}

/** Waits until logs can be placed on every node. */
async function untilComplete(): Promise<void> {
  for (;;) {
    const { commitlog_raft_voters: voters = 0, commitlog_raft_learners: learners = 0 } = await cluster.gauges(
      cluster.nodes[0]!,
    );
    if (voters + learners === cluster.nodes.length) return;
    await sleep(100);
  }
}

/** What all agents together use. */
async function useOfAll(): Promise<Awaited<ReturnType<typeof processUseOf>>> {
  const uses = await Promise.all(cluster.running.map(processUseOf));
  const sum = (field: keyof (typeof uses)[number]): number => uses.reduce((total, use) => total + use[field], 0);
  return { cpuMs: sum('cpuMs'), memoryBytes: sum('memoryBytes'), descriptors: sum('descriptors') };
}

async function measureIdle(ms: number) {
  const beganMs = performance.now();
  const before = await useOfAll();
  await sleep(ms);
  const after = await useOfAll();
  const cpuPercent = round((100 * (after.cpuMs - before.cpuMs)) / (performance.now() - beganMs), 1);
  return { cpuPercent, memoryBytes: after.memoryBytes, descriptors: after.descriptors };
}

async function measureFailover(clients: Clients, logs: readonly string[]) {
  const leaders = await clients.leadersOf(logs);
  const ledBy = (node: NodeProcess): string[] => logs.filter((log) => leaders.get(log) === node);
  const [killed] = cluster.nodes.toSorted((one, other) => ledBy(other).length - ledBy(one).length);
  const lost = ledBy(killed!);
  await cluster.signal(killed!, 'SIGKILL');
  const beganMs = performance.now();
  const tookMs = await Promise.all(
    lost.map(async (log) => {
      await clients.append(log);
      return Math.round(performance.now() - beganMs);
    }),
  );
  tookMs.sort((one, other) => one - other);
  const msAt = (part: number): number => tookMs[Math.ceil(tookMs.length * part) - 1]!;
  return { killed: killed!, failoverMs: { p50: msAt(0.5), p99: msAt(0.99) } };
}

function namesOf(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}/${at}`);
}

async function timeOf(work: () => Promise<void>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return Math.round(performance.now() - beganMs);
}

function round(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}

function readFlags(): { readonly logs: number; readonly seconds: number; readonly json: boolean } {
  try {
    const { values } = parseArgs({
      options: { logs: { type: 'string' }, seconds: { type: 'string' }, json: { type: 'boolean', default: false } },
    });
    return {
      logs: integerFlag('--logs', values.logs, 1, 19_000) ?? 1000,
      seconds: integerFlag('--seconds', values.seconds, 1, 600) ?? 5,
      json: values.json,
    };
  } catch (error) {
    console.error(`${(error as Error).message}\nusage: pnpm bench logs [--logs N] [--seconds N] [--json]`);
    process.exit(2);
  }
}
