/**
 * Compares scheduled records with the delayed jobs of BullMQ. docs/benchmarks.md describes the
 * method.
 *
 *     pnpm bench schedules [--systems oneNode,threeNodes,bullmq] [--rounds N] [--burst N]
 *                          [--pending N] [--seconds N] [--crons N] [--json]
 *
 * With --json the last line of standard output has an object for each system: `{
 * "schedulesPerSecond", "cancelsPerSecond", "burstMs", "lateP50Ms", "lateP99Ms", "lateMaxMs",
 * "bytesPerEntry", "takeoverMs", "cronsMs" }`. The rates are medians, with 64 calls in flight.
 * `burstMs` is the time until handlers have got --burst entries that are due at once. The lateness
 * at the handler and the memory are those of --pending entries, of which 1,000 are due in each of
 * --seconds. `takeoverMs`, only of three nodes, is the time from the election after a SIGKILL until
 * a handler gets an entry that was due after the kill. `cronsMs` has, for each of three ticks, the
 * time until handlers have got the record of the same cron in --crons logs.
 */
import { readFile, rm } from 'node:fs/promises';
import { logV1 } from '@commitlog/api';
import { integer, readFlags, someOf } from '../../../scripts/kit/flags.js';
import { printResult, stepPrinter } from '../../../scripts/kit/output.js';
import { median, sum } from '../../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { installedSdk } from '../../cluster/sdk.js';
import { eventually } from '../../cluster/waiting.js';
import { runTool } from '../../tools/cache.js';
import { installBullmq, startDriver, startRedis } from '../comparison/bullmq.js';
import type { Driver } from '../comparison/driver.js';
import { settle } from '../comparison/meter.js';

interface System {
  readonly name: string;
  readonly servers: ProcessCluster;
  readonly driver: Driver;
  /** What all servers hold, without garbage. */
  readonly memoryBytes: () => Promise<number>;
}

interface Rates {
  readonly schedulesPerSecond: number;
  readonly cancelsPerSecond: number;
}

const commandMsMax = 900_000;
const names = ['oneNode', 'threeNodes', 'bullmq'] as const;
/** On a signal, a node collects its garbage and writes what remains to a file. */
const memoryProbe = `
  import { writeFileSync } from 'node:fs';
  import { setFlagsFromString } from 'node:v8';
  import { runInNewContext } from 'node:vm';
  process.on('SIGURG', () => {
    setFlagsFromString('--expose-gc');
    runInNewContext('gc(); gc()');
    const { heapUsed, external } = process.memoryUsage();
    writeFileSync(process.env.FAULT_PATH, String(heapUsed + external));
  });`;

const flags = readFlags('pnpm bench schedules', {
  systems: someOf(names),
  rounds: integer({ min: 1, max: 100, default: 5 }),
  burst: integer({ min: 1000, max: 1e6, default: 100_000 }),
  pending: integer({ min: 100_000, max: 2e6, default: 1_000_000 }),
  seconds: integer({ min: 1, max: 60, default: 50 }),
  crons: integer({ min: 1, max: 5000, default: 1000 }),
});
const say = stepPrinter(flags);
exitOnInterrupt();
const systems: System[] = [];
for (const name of flags.systems ?? names)
  systems.push(await (name === 'bullmq' ? launchBullmq() : launchCommitlog(name)));

const rounds = new Map<System, Rates[]>(systems.map((system) => [system, []]));
for (let round = 0; round <= flags.rounds; round += 1) {
  for (const system of systems) {
    const rates = await ask<Rates>(system, 'calls');
    // The first round warms the processes up.
    if (round > 0) rounds.get(system)!.push(rates);
  }
}
const results: Record<string, object> = {};
for (const system of systems) {
  const medianOf = (name: keyof Rates): number => median(rounds.get(system)!.map((rates) => rates[name]));
  await ask(system, `calibrate ${flags.burst}`);
  results[system.name] = {
    schedulesPerSecond: medianOf('schedulesPerSecond'),
    cancelsPerSecond: medianOf('cancelsPerSecond'),
    burstMs: (await ask<{ allHandledMs: number }>(system, `burst ${flags.burst}`)).allHandledMs,
    ...(await measurePending(system)),
    cronsMs: (await ask<{ allHandledMs: number[] }>(system, `crons ${flags.crons}`)).allHandledMs,
  };
  await system.servers.stop();
}
printResult(flags, results);

async function ask<Answer>({ name, servers, driver }: System, command: string): Promise<Answer> {
  await settle(servers);
  const answer = await driver.ask<Answer>(command, commandMsMax);
  say(`${name}, ${command}: ${JSON.stringify(answer)}`);
  return answer;
}

async function measurePending(system: System): Promise<object> {
  const beforeBytes = await system.memoryBytes();
  await ask(system, `fillSteady ${flags.pending}`);
  const { p50Ms, p99Ms, maxMs, pending } = await ask<Record<'p50Ms' | 'p99Ms' | 'maxMs' | 'pending', number>>(
    system,
    `steady ${flags.seconds}`,
  );
  const bytesPerEntry = Math.round(((await system.memoryBytes()) - beforeBytes) / pending);
  const takeoverMs = system.servers.nodes.length > 1 ? await measureTakeover(system) : undefined;
  await ask(system, 'endSteady');
  return { lateP50Ms: p50Ms, lateP99Ms: p99Ms, lateMaxMs: maxMs, bytesPerEntry, takeoverMs };
}

async function measureTakeover({ servers, driver }: System): Promise<number> {
  const leaderAfter = (term: bigint) =>
    eventually(
      async () => {
        const request = { log: 'steady..schedule', minLeaderTerm: term + 1n };
        const answer = await servers.client(servers.running[0]!, logV1.LogDefinition).getServers(request);
        const leader = answer.servers.find(({ isLeader }) => isLeader);
        if (leader === undefined || answer.term! <= term) throw new Error('the schedule has no leader yet');
        return { node: servers.node(leader.id), term: answer.term!, timeMs: Date.now() };
      },
      { pauseMs: 5 },
    );
  const first = await leaderAfter(0n);
  await servers.signal(first.node, 'SIGKILL');
  const handled = driver.ask<{ timeMs: number }>(`handledAfter ${Date.now()}`, commandMsMax);
  const elected = await leaderAfter(first.term);
  const { timeMs } = await handled;
  await servers.start(first.node);
  await servers.untilAllVote();
  return timeMs - elected.timeMs;
}

async function launchCommitlog(name: 'oneNode' | 'threeNodes'): Promise<System> {
  const nodes = name === 'oneNode' ? 1 : 3;
  const servers = await ProcessCluster.launch({
    nodes,
    isInsecure: true,
    hasDefaultTiming: true,
    preload: memoryProbe,
  });
  await servers.untilAllVote();
  const driver = startDriver(new URL('commitlog.mjs', import.meta.url), installedSdk, servers);
  const memoryBytes = async (): Promise<number> => {
    const bytes = servers.nodes.map(async (node) => {
      await rm(servers.faultPath(node), { force: true });
      node.process!.kill('SIGURG');
      return await eventually(async () => JSON.parse(await readFile(servers.faultPath(node), 'utf8')) as number);
    });
    return sum(await Promise.all(bytes));
  };
  return { name, servers, driver, memoryBytes };
}

async function launchBullmq(): Promise<System> {
  say((await runTool(['redis-server', '--version'])).trim());
  const directory = await installBullmq();
  const servers = await ProcessCluster.create({ nodes: 1 });
  await startRedis(servers);
  const { host, port } = servers.node('n1');
  const memoryBytes = async (): Promise<number> => {
    const info = await runTool(['redis-cli', '-h', host, '-p', `${port}`, 'info', 'memory']);
    return Number(/^used_memory:(\d+)/m.exec(info)![1]);
  };
  return {
    name: 'bullmq',
    servers,
    memoryBytes,
    driver: startDriver(new URL('bullmq.mjs', import.meta.url), directory, servers),
  };
}
