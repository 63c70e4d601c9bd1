/**
 * Measures the cost of the replicated log: three members in this process, on this disk, with every
 * append synced on a quorum. `manyLogs` is one append at a time to each of 64 logs, which have a
 * Raft group each, or share one. `producers` is the cost of a full producer table.
 *
 *     pnpm bench replicated-log [--seconds N] [--json]
 *
 * With --json the last line of standard output is `{ "cases": [{ "recordsPerBatch", "inFlight",
 * "recordsPerSecond", "p50Ms", "p99Ms" }…], "manyLogs": { "ownGroups": { "appendsPerSecond",
 * "cpuMsPerAppend" }, "sharedGroup": { … } }, "producers": { "producers", "batchesEach", "heldMb",
 * "checkpointMb", "encodeMs", "decodeMs", "cloneMs" } }`.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { MemoryNetwork, memberId, RaftHost } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { keepInFlight } from '../../../scripts/kit/load.js';
import { printResult } from '../../../scripts/kit/output.js';
import { Latencies, medianBy, rounded } from '../../../scripts/kit/statistics.js';
import { ReplicatedLog } from '../src/index.js';
import { decodeProducers, encodeProducers } from '../src/producers/producer-codec.js';
import { ProducerTable } from '../src/producers/producer-table.js';

const record = { value: Buffer.alloc(256, 'x') };
const roundsPerCase = 5;
const flags = readFlags('pnpm bench replicated-log', { seconds: integer({ min: 1, max: 600, default: 2 }) });

// The clock's timers do not keep the process running.
const alive = setInterval(() => {}, 1000);
const cases = [];
for (const [recordsPerBatch, inFlight] of [
  [1, 1],
  [1, 64],
  [100, 64],
  [1000, 32],
] as const) {
  cases.push(await appends(recordsPerBatch, inFlight));
}
const manyLogs = { ownGroups: await appendsToMany('own'), sharedGroup: await appendsToMany('shared') };
const report = { cases, manyLogs, producers: fullTable(100_000, 64) };
clearInterval(alive);
printResult(flags, report);

/** Returns the median of several rounds, each on a new cluster. */
async function appends(recordsPerBatch: number, inFlight: number) {
  const rounds = [];
  for (let round = 0; round < roundsPerCase; round += 1) rounds.push(await appendRound(recordsPerBatch, inFlight));
  return { recordsPerBatch, inFlight, ...medianBy(rounds, ({ recordsPerSecond }) => recordsPerSecond) };
}

async function appendRound(recordsPerBatch: number, inFlight: number) {
  const base = await mkdtemp(`${tmpdir()}/replicated-log-bench-`);
  const [logs] = (await cluster(base, ['bench'])) as [ReplicatedLog[]];
  const leader = logs.find((log) => log.member.isLeader)!;
  const records = Array.from({ length: recordsPerBatch }, () => record);
  const latencies = new Latencies();
  const producers = await Promise.all(Array.from({ length: inFlight }, () => leader.openProducer()));
  const append = (caller: number, turn: number): Promise<unknown> =>
    leader.append(encodeBatch(records, { ...producers[caller]!, baseSequence: turn * recordsPerBatch }));
  const { perSecond } = await keepInFlight({ inFlight, ms: flags.seconds * 1000 }, append, latencies);
  await Promise.all(logs.map((log) => log.close()));
  await rm(base, { recursive: true });
  return { recordsPerSecond: Math.round(perSecond * recordsPerBatch), ...latencies.summary(3) };
}

/** Appends one record at a time to each of 64 logs. */
async function appendsToMany(groups: 'own' | 'shared') {
  const base = await mkdtemp(`${tmpdir()}/replicated-log-bench-`);
  const names = Array.from({ length: 64 }, (_, at) => `${at}`);
  const members = await cluster(base, groups === 'own' ? names : ['all']);
  const leaders = members.map((logs) => logs.find((log) => log.member.isLeader)!);
  const targets = groups === 'own' ? leaders : names.map((name) => leaders[0]!.carried(name));
  const run = async (ms: number) => {
    const startedCpu = process.cpuUsage();
    const append = (caller: number): Promise<unknown> => targets[caller]!.append(encodeBatch([record]));
    const { calls, perSecond } = await keepInFlight({ inFlight: targets.length, ms }, append);
    const { user, system } = process.cpuUsage(startedCpu);
    return { appendsPerSecond: Math.round(perSecond), cpuMsPerAppend: rounded((user + system) / 1000 / calls, 3) };
  };
  // V8 compiles the code in the first seconds.
  await run(flags.seconds * 1000);
  const result = await run(flags.seconds * 1000);
  await Promise.all(members.flat().map((log) => log.close()));
  await rm(base, { recursive: true });
  return result;
}

/** Opens three members of each log, on three nodes, and waits for the leaders. */
async function cluster(base: string, ids: readonly string[]): Promise<ReplicatedLog[][]> {
  const [network, nodes, storageId] = [new MemoryNetwork({ clock }), ['a', 'b', 'c'], '0'.repeat(32)];
  const founders = { voters: nodes.map((node) => memberId(node, storageId)), learners: [] };
  const hosts = nodes.map((node) => new RaftHost({}, { clock, transport: network.transport(node) }));
  for (const host of hosts) host.start();
  const opening = ids.map((id) =>
    nodes.map((node, at) => {
      const settings = { id, node, dir: `${base}/${node}/${id}`, founders, raft: { electionTimeoutMs: 500 } };
      return ReplicatedLog.open(settings, { host: hosts[at]!, files, clock, random });
    }),
  );
  const logs = await Promise.all(opening.map((members) => Promise.all(members)));
  const isLed = (members: readonly ReplicatedLog[]): boolean => members.some((log) => log.member.isLeader);
  while (!logs.every(isLed)) await new Promise((resolve) => setTimeout(resolve, 20));
  return logs;
}

/** Returns a table with the given number of producers, each with some batches. */
function fullTable(count: number, batchesEach: number) {
  globalThis.gc?.();
  const before = heldBytes();
  const table = new ProducerTable();
  for (let id = 1; id <= count; id += 1)
    table.opened({ id: 0, epoch: 0, subject: `subject ${id % 100}`, name: `${id}` }, id);
  for (let round = 0, baseOffset = 0; round < batchesEach; round += 1) {
    for (let id = 1; id <= count; id += 1, baseOffset += 10) {
      table.appended(id, 0, { sequence: 10 * round, count: 10, baseOffset, term: 3, appendTime: 1.7e12 + baseOffset });
    }
  }
  globalThis.gc?.();
  const heldMb = (heldBytes() - before) / 2 ** 20;
  const [bytes, encodeMs] = timed(() => encodeProducers(table));
  const [, decodeMs] = timed(() => decodeProducers(bytes));
  const [, cloneMs] = timed(() => table.clone());
  const checkpointMb = bytes.length / 2 ** 20;
  const figures = Object.entries({ heldMb, checkpointMb, encodeMs, decodeMs, cloneMs }).map(
    ([name, value]) => [name, Math.round(value)] as const,
  );
  return { producers: count, batchesEach, ...Object.fromEntries(figures) };
}

function heldBytes(): number {
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

function timed<T>(run: () => T): readonly [T, number] {
  const startedMs = performance.now();
  return [run(), performance.now() - startedMs];
}
