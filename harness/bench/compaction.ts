/**
 * One compaction of a log on three agents over mutual TLS, while a client appends to it.
 *
 *     pnpm bench compaction [--records N]… [--json]
 *
 * Each `--records` is one case, with a tenth as many keys. The default is 1 and 10 million. With
 * --json the last line of standard output is `{ "cases": [{ "records", "keys", "seconds",
 * "bytesBefore", "bytesAfter", "liveBytes", "peakRssMb", "tableLoadMs", "appendP99Ratio",
 * "appendP99Ms": { "during", "without" } }…] }`. The benchmark fails unless a table then has every
 * key with its last value.
 */

import { randomBytes } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog } from '@commitlog/client';
import { readFlags } from '../../scripts/kit/flags.js';
import { integerFlag } from '../../scripts/kit/integer-flag.mjs';
import { percentile, rounded, sum } from '../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { peakRssMbOf } from '../cluster/process-use.js';
import { connectSdk } from '../cluster/sdk.js';

interface Case {
  readonly records: number;
  readonly keys: number;
  /** From the request until the SDK reports that the log is compacted. */
  readonly seconds: number;
  /** The files of the largest replica. */
  readonly bytesBefore: number;
  readonly bytesAfter: number;
  /** The highest of all nodes, from before the run until the table is loaded. */
  readonly peakRssMb: number;
  /** Of the two times in `appendP99Ms`. */
  readonly appendP99Ratio: number;
  readonly tableLoadMs: number;
  /** The keys with their last values. */
  readonly liveBytes: number;
  readonly appendP99Ms: { readonly during: number; readonly without: number };
}

const log = 'customers';
const valueBytes = 256;
const keyBytes = 8;
const recordsPerBatch = 1000;
const batchesInFlight = 8;
/** Values are cut from this, so compression gains nothing. */
const noise = randomBytes(64 * 1024 * 1024);
/** The key of the appends whose latency is measured. */
const probeKey = 'probe';
const probeEveryMs = 10;
const warmUpMs = 5000;
const baselineMs = 15_000;
/** The files have settled if their size stays the same for this time. */
const settledMs = 5000;
// Avoid elections when the machine is busy, and a copy of the first records in a carrier's files.
const flags = ['--raft-election-timeout', '3 s', '--small-log-max-bytes', '0'];

const { records: sizes, json } = readFlags('pnpm bench compaction', {
  records: {
    kind: 'value',
    placeholder: 'N',
    read: (given: readonly string[], name: string) => given.map((text) => integerFlag(name, text, 1000, 50_000_000)!),
  },
});
exitOnInterrupt();
const cases: Case[] = [];
for (const records of sizes.length > 0 ? sizes : [1_000_000, 10_000_000]) cases.push(await measure(records));
console.log(json ? JSON.stringify({ cases }) : cases);

async function measure(records: number): Promise<Case> {
  const cluster = await ProcessCluster.launch({ flags });
  const last = await fill(cluster, records);
  await Promise.all(cluster.nodes.map((node) => cluster.signal(node, 'SIGTERM')));
  await cluster.start(...cluster.nodes);
  const result = await measureRun(cluster, records, last);
  await cluster.stop();
  return result;
}

/**
 * Writes each key once, and then random keys. So the records that survive are scattered.
 *
 * @returns the number of the last record of each key
 */
async function fill(cluster: ProcessCluster, records: number): Promise<Uint32Array> {
  const beganMs = performance.now();
  const sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
  await sdk.logs.create(log);
  const writer = sdk.log(log);
  const last = new Uint32Array(Math.floor(records / 10));
  let next = 0;
  const nextRecord = (): { key: string; value: Buffer } => {
    const key = next < last.length ? next : Math.floor(Math.random() * last.length);
    last[key] = next;
    next += 1;
    return { key: keyOf(key), value: valueAt(next - 1) };
  };
  // The SDK stores batches in the order of the calls.
  const write = async (): Promise<void> => {
    while (next < records) {
      await writer.appendBatch(Array.from({ length: Math.min(recordsPerBatch, records - next) }, nextRecord));
    }
  };
  await Promise.all(Array.from({ length: batchesInFlight }, write));
  await sdk.close();
  console.error(`${records} records appended in ${Math.round((performance.now() - beganMs) / 1000)} s`);
  return last;
}

async function measureRun(cluster: ProcessCluster, records: number, last: Uint32Array): Promise<Case> {
  const sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
  const writer = sdk.log(log);
  const append = (): Promise<unknown> => writer.appendBatch([{ key: probeKey, value: valueAt(0) }]);
  await append();
  await p99While(append, sleep(warmUpMs));
  const bytesBefore = await settledBytes(cluster, 1000);
  // Only now, because a run that starts by itself could end before the measured one.
  await sdk.logs.change(log, { compact: true });
  const beganMs = performance.now();
  const compacting = sdk.logs.compact(log);
  const during = await p99While(append, compacting);
  const seconds = (performance.now() - beganMs) / 1000;
  const { recordsBefore = 0 } = (await compacting)[0]?.run ?? {};
  if (recordsBefore < records) throw new Error(`expected a run over ${records} records, found ${recordsBefore}`);
  const bytesAfter = await settledBytes(cluster, settledMs);
  const without = await p99While(append, sleep(baselineMs));
  const tableLoadMs = await loadTable(sdk, last);
  await sdk.close();
  return {
    ...{ records, keys: last.length, seconds: rounded(seconds, 2), bytesBefore, bytesAfter },
    peakRssMb: Math.max(...(await peakRssMbOf(cluster.nodes))),
    appendP99Ratio: rounded(during / without, 2),
    tableLoadMs: Math.round(tableLoadMs),
    liveBytes: last.length * (keyBytes + valueBytes),
    appendP99Ms: { during: rounded(during, 2), without: rounded(without, 2) },
  };
}

/** Appends at a steady pace, also while earlier appends wait, so that a stall counts in full. */
async function p99While(append: () => Promise<unknown>, activity: Promise<unknown>): Promise<number> {
  const latencies: Promise<number>[] = [];
  const timer = setInterval(() => {
    const startMs = performance.now();
    latencies.push(append().then(() => performance.now() - startMs));
  }, probeEveryMs);
  await activity.finally(() => clearInterval(timer));
  return percentile(await Promise.all(latencies), 99);
}

/** @throws Error unless the table has exactly the last value of each key */
async function loadTable(sdk: Commitlog, last: Uint32Array): Promise<number> {
  const beganMs = performance.now();
  const table = await sdk.table(log, { maxBytes: 4 * 1024 ** 3 });
  const loadMs = performance.now() - beganMs;
  const wrong = last.findIndex((number, key) => !valueAt(number).equals(table.get(keyOf(key)) ?? Buffer.alloc(0)));
  if (wrong !== -1) throw new Error(`expected the last value of ${keyOf(wrong)} in the table, found another or none`);
  if (table.size !== last.length + 1) throw new Error(`expected ${last.length + 1} keys, found ${table.size}`);
  await table.close();
  return loadMs;
}

/** Waits until no replica grows or shrinks any more, and returns the size of the largest. */
async function settledBytes(cluster: ProcessCluster, quietMs: number): Promise<number> {
  const sizes = (): Promise<number[]> => Promise.all(cluster.nodes.map(({ name }) => bytesOf(cluster.dataDir(name))));
  for (let before = await sizes(); ;) {
    await sleep(quietMs);
    const now = await sizes();
    if (now.every((bytes, at) => bytes === before[at])) return Math.max(...now);
    before = now;
  }
}

/** The size of all files of a node's only replica besides `default`. */
async function bytesOf(dataDir: string): Promise<number> {
  const dir = join(dataDir, 'logs');
  const paths = (await readdir(dir, { recursive: true })).filter((path) => /^[0-9a-f]{32}\//.test(path));
  // A file may be removed meanwhile.
  const files = await Promise.all(paths.map((path) => stat(join(dir, path)).catch(() => undefined)));
  return sum(files.map((file) => (file?.isFile() ? file.size : 0)));
}

function keyOf(key: number): string {
  return String(key).padStart(keyBytes, '0');
}

/** The step is a prime, so the first 67 million records begin at different places. */
function valueAt(number: number): Buffer {
  const at = (number * 7919) % (noise.length - valueBytes);
  return noise.subarray(at, at + valueBytes);
}
