/**
 * What many logs cost: five agents as processes and this driver, on this machine, over mutual TLS.
 * Each log has three replicas, and every acknowledgement is synced on two of them.
 *
 *     pnpm bench logs [--logs N] [--seconds N] [--json]
 *
 * The short form is `--logs 100 --seconds 2`. With --json the last line of standard output is
 * `{ "created", "createMs", "idleCpuPercent", "idleReplicaKb", "idleDescriptorsPerReplica",
 * "failoverMs": { "p50", "p99" }, "restartMs", "active": [{ "logs", "recordsPerSecond",
 * "ratioToOne" }…] }`.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { printResult, stepPrinter } from '../../../scripts/kit/output.js';
import { percentile, rounded, sum } from '../../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { type NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { coreMeter, descriptorsOf, rssBytesOf } from '../../cluster/process-use.js';
import { measureAppends } from './appends.js';
import { type Clients, clientsOf } from './clients.js';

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

const flags = readFlags('pnpm bench logs', {
  logs: integer({ min: 1, max: 19_000, default: 1000 }),
  seconds: integer({ min: 1, max: 600, default: 5 }),
});
const say = stepPrinter(flags);
exitOnInterrupt();
const cluster = await ProcessCluster.launch({ nodes: 5 });
printResult(flags, await measure(flags.logs, flags.seconds * 1000));
await cluster.stop();

async function measure(count: number, measuredMs: number): Promise<Result> {
  await cluster.untilAllAreMembers();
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
  const idleReplicaKb = rounded(perReplica(idle.memoryBytes - before.memoryBytes) / 1000, 1);
  const idleDescriptorsPerReplica = rounded(perReplica(idle.descriptors - before.descriptors), 2);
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
    const ratioToOne = rounded(recordsPerSecond / (active[0]?.recordsPerSecond ?? recordsPerSecond), 2);
    active.push({ logs: size, recordsPerSecond, ratioToOne });
    say(`${recordsPerSecond} records per second over ${size} logs`);
  }
  const { cpuPercent: idleCpuPercent } = idle;
  return {
    ...{ created: count, createMs, idleCpuPercent, idleReplicaKb, idleDescriptorsPerReplica },
    ...{ failoverMs, restartMs, active },
  };
}

/** What all agents together use. */
async function useOfAll(): Promise<{ readonly memoryBytes: number; readonly descriptors: number }> {
  return { memoryBytes: sum(await rssBytesOf(cluster.nodes)), descriptors: sum(await descriptorsOf(cluster.nodes)) };
}

async function measureIdle(ms: number) {
  const usedCores = await coreMeter(cluster.nodes);
  await sleep(ms);
  return { cpuPercent: rounded(100 * (await usedCores()), 1), ...(await useOfAll()) };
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
  return { killed: killed!, failoverMs: { p50: percentile(tookMs, 50), p99: percentile(tookMs, 99) } };
}

function namesOf(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}/${at}`);
}

async function timeOf(work: () => Promise<void>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return Math.round(performance.now() - beganMs);
}
