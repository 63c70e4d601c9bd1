/**
 * Measures a store of three members in this process, on this disk, with every write synced on a
 * quorum. It runs the built packages, because the loader of the sources makes closures slower.
 *
 *     pnpm bench kv [--seconds N] [--json]
 *
 * With --json the last line of standard output is `{ "putsPerSecond", "putP50Ms", "coldPutP50Ms",
 * "syncP50Ms", "quorumSyncP50Ms", "linearizableGetsPerSecond", "serializableGetsPerSecond",
 * "watchersPerSecond", "snapshotPauseMs" }`:
 *
 * - `putsPerSecond`: 256 writers, values of 256 bytes.
 * - `putP50Ms`, `syncP50Ms`: one put at a time, and one write and sync of as many bytes to a file.
 * - `coldPutP50Ms`: the first 1,000 puts that are made one at a time, before V8 has optimized them.
 * - `quorumSyncP50Ms`: a bare write and sync of three files at once, until the first and another
 *   one are synced. The members share a disk in the same way.
 * - `watchersPerSecond`: notifications of 100 watches of the same key.
 * - `snapshotPauseMs`: the time of the slowest put while members wrote snapshots of 100 MB.
 */

import { mkdtemp, open, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { KvStore } from '@commitlog/kv';
import { MemoryNetwork, memberId, RaftHost } from '@commitlog/raft';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { keepInFlight, rateSince } from '../../../scripts/kit/load.js';
import { printResult } from '../../../scripts/kit/output.js';
import { median, rounded } from '../../../scripts/kit/statistics.js';

const nodes = ['a', 'b', 'c'];
const value = Buffer.alloc(256, 'x');
const callers = 256;
const watches = 100;
const snapshotBytes = 100e6;
/** The speed of a disk varies, so puts and bare syncs alternate. The figures are medians. */
const writeRounds = 5;
/** V8 optimizes a function after thousands of calls, and most functions run once for each entry. */
const warmUpPuts = 20_000;
const coldPuts = 1000;
const flags = readFlags('pnpm bench kv', { seconds: integer({ min: 1, max: 600, default: 2 }) });

// The clock's timers do not keep the process running.
const alive = setInterval(() => {}, 1000);
const base = await mkdtemp(`${tmpdir()}/kv-bench-`);
try {
  const stores = await cluster('speed');
  const leader = leaderOf(stores);
  const putKey = (caller: number, round: number): Promise<number> => leader.put(`${caller} ${round % 100}`, value);
  const putOne = (): Promise<number> => leader.put('key', value);
  await rate(putKey);
  const warmUpMs = await latencies(putOne, warmUpPuts);
  const rounds: { rate: number; putMs: number; syncMs: number; quorumSyncMs: number }[] = [];
  for (let round = 0; round < writeRounds; round += 1) {
    rounds.push({
      rate: await rate(putKey),
      putMs: median(await latencies(putOne)),
      syncMs: median(await syncs(1)),
      quorumSyncMs: median(await syncs(nodes.length)),
    });
  }
  const figure = (field: keyof (typeof rounds)[number]): number =>
    rounded(median(rounds.map((round) => round[field])), 3);
  const linearizableGetsPerSecond = await rate(() => leader.get('key'));
  const serializableGetsPerSecond = await rate(() => leader.get('key', { consistency: 'serializable' }));
  const watchersPerSecond = await notifications(leader);
  await Promise.all(stores.map((store) => store.close()));
  const snapshotPauseMs = await snapshotPause();
  const report = {
    putsPerSecond: figure('rate'),
    putP50Ms: figure('putMs'),
    coldPutP50Ms: rounded(median(warmUpMs.slice(0, coldPuts)), 3),
    syncP50Ms: figure('syncMs'),
    quorumSyncP50Ms: figure('quorumSyncMs'),
    linearizableGetsPerSecond,
    serializableGetsPerSecond,
    watchersPerSecond,
    snapshotPauseMs,
  };
  printResult(flags, report);
} finally {
  clearInterval(alive);
  await rm(base, { recursive: true });
}

async function cluster(name: string, limits: { readonly snapshotEveryBytes?: number } = {}): Promise<KvStore[]> {
  const [network, storageId] = [new MemoryNetwork({ clock }), '0'.repeat(32)];
  const founders = { voters: nodes.map((node) => memberId(node, storageId)), learners: [] };
  const stores = await Promise.all(
    nodes.map((node) => {
      const host = new RaftHost({}, { clock, transport: network.transport(node) });
      host.start();
      // Other programs may use this machine, too. A pause must not change the leader.
      const raft = { electionTimeoutMs: 5000, diskStallMs: 10_000 };
      const settings = { id: 'bench', node, dir: `${base}/${name}/${node}`, founders, raft, ...limits };
      return KvStore.open(settings, { host, files, clock, random });
    }),
  );
  while (!stores.some(({ member }) => member.isLeader)) await new Promise((resolve) => setTimeout(resolve, 20));
  return stores;
}

function leaderOf(stores: readonly KvStore[]): KvStore {
  return stores.find(({ member }) => member.isLeader)!;
}

/** Calls per second of many callers that each wait for their answer. */
async function rate(call: (caller: number, round: number) => Promise<unknown>): Promise<number> {
  return Math.round((await keepInFlight({ inFlight: callers, ms: flags.seconds * 1000 }, call)).perSecond);
}

/** Latencies of calls that are made one after the other. */
async function latencies(call: () => Promise<unknown>, callsMin = 1): Promise<number[]> {
  const found: number[] = [];
  const endMs = performance.now() + flags.seconds * 1000;
  while (found.length < callsMin || performance.now() < endMs) {
    const startedMs = performance.now();
    await call();
    found.push(performance.now() - startedMs);
  }
  return found;
}

/** The latency of a write that is synced to the first file, and to one other if there are more. */
async function syncs(count: number): Promise<number[]> {
  const files = await Promise.all(Array.from({ length: count }, (_, at) => open(`${base}/sync-${at}`, 'w')));
  const bytes = Buffer.alloc(400, 'x');
  const found = await latencies(async () => {
    const [first, ...others] = files.map((file) => file.write(bytes).then(() => file.datasync()));
    await first;
    if (others.length > 0) await Promise.race(others);
  });
  await Promise.all(files.map((file) => file.close()));
  return found;
}

async function notifications(store: KvStore): Promise<number> {
  let count = 0;
  const watch = async ({ signal }: AbortController): Promise<void> => {
    for await (const _ of store.watch({ prefix: 'watched', signal })) count += 1;
  };
  const stops = Array.from({ length: watches }, () => new AbortController());
  const watching = stops.map((stop) => watch(stop).catch(() => {}));
  const startedMs = performance.now();
  await rate(() => store.put('watched', value));
  const perSecond = rateSince(startedMs, count);
  for (const stop of stops) stop.abort();
  await Promise.all(watching);
  return perSecond;
}

/**
 * Puts one value after the other, while another writer adds entries until all members have written
 * a snapshot. A put is always in flight, so that each pause delays one.
 */
async function snapshotPause(): Promise<number> {
  const stores = await cluster('snapshot', { snapshotEveryBytes: 1.4 * snapshotBytes });
  const leader = leaderOf(stores);
  // Transactions of 1,000 puts would delay other puts by up to 45 ms without any snapshot.
  const putsEach = 200;
  const rounds = Math.ceil(snapshotBytes / value.length / putsEach);
  const grow = async (round: number): Promise<void> => {
    const key = (at: number): string => `${round % rounds} ${at}`;
    const operations = Array.from({ length: putsEach }, (_, at) => ({ kind: 'put' as const, key: key(at), value }));
    await leader.transact({ do: operations });
  };
  for (let round = 0; round < rounds; round += 1) await grow(round);
  const before = stores.map(({ member }) => member.status.firstIndex);
  /** A member removes the start of its log once the snapshot is complete. */
  const isDone = (at: number): boolean => stores[at]!.member.status.firstIndex > before[at]!;
  const isOver = (): boolean => stores.every((_, at) => isDone(at));
  let isWriting = false;
  const load = async (): Promise<void> => {
    for (let round = 0; !isOver(); round += 1) {
      const files = await Promise.all(nodes.map((node) => readdir(`${base}/snapshot/${node}/states`)));
      isWriting ||= files.some(({ length }) => length > 0);
      await grow(round);
    }
  };
  const tookMs: number[] = [];
  const probe = async (): Promise<void> => {
    for (let lastMs = 0; !isOver();) {
      const startedMs = performance.now();
      await leader.put('key', value);
      // The put before counts too, because the first file is noticed late.
      if (isWriting) tookMs.push(lastMs, performance.now() - startedMs);
      lastMs = performance.now() - startedMs;
    }
  };
  await Promise.all([load(), probe()]);
  await Promise.all(stores.map((store) => store.close()));
  if (tookMs.length === 0) throw new Error('expected puts while the snapshots were written, found none');
  return rounded(Math.max(...tookMs), 3);
}
