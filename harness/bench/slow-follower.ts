/**
 * What a slow disk does to a cluster under full load: three agents over mutual TLS. Each sync of
 * one follower takes ten times as long as its disk needs.
 *
 *     pnpm bench slow-follower [--minutes N] [--json]
 *
 * The default is an hour. With --json the last line of standard output is `{ "minutes",
 * "mbPerSecond", "lagMbMax", "rssMb": { "firstHalf", "secondHalf" }, "identical" }`.
 * The exit status is 0 only if memory stays level and the replicas are identical.
 */

import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { logV1 } from '@commitlog/api';
import { connect } from '@commitlog/client';
import { integer, readFlags } from '../../scripts/kit/flags.js';
import { keepInFlight } from '../../scripts/kit/load.js';
import { printResult } from '../../scripts/kit/output.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { type NodeProcess, ProcessCluster, withoutElections } from '../cluster/process-cluster.js';
import { rssBytesOf } from '../cluster/process-use.js';
import { sdkSettingsOf } from '../cluster/sdk.js';

interface Result {
  readonly minutes: number;
  readonly mbPerSecond: number;
  /** The most that the slow follower was behind. */
  readonly lagMbMax: number;
  /** The most memory of a node, in the first half of the time and in the second. */
  readonly rssMb: { readonly firstHalf: number; readonly secondHalf: number };
  /** Whether all nodes end with the last acknowledged record, and have the same bytes before it. */
  readonly identical: boolean;
}

const value = Buffer.alloc(10_000, 'x');
const writers = 400;
const sampleEveryMs = 2000;
const catchUpMsMax = 300_000;
/** Memory counts as level if it grows by no more than this factor. */
const growthMax = 1.2;
/** Retention keeps at least this many records. */
const compared = 50_000;

/** Runs in each agent before its program. The disk is slow while a file exists. */
const slowSync = `
  import fs from 'node:fs';
  const { fdatasync, write } = fs;
  const delayed = (done) => {
    if (!fs.existsSync(process.env.FAULT_PATH)) return done;
    const startMs = performance.now();
    return (...result) => setTimeout(done, 9 * (performance.now() - startMs), ...result);
  };
  fs.fdatasync = (descriptor, done) => fdatasync(descriptor, delayed(done));
  // Of the calls with a callback, only a direct write has a position. It waits for the disk, too.
  fs.write = (...call) => write(...(typeof call[4] === 'number' ? call.with(5, delayed(call[5])) : call));
`;

const { minutes, json } = readFlags('pnpm bench slow-follower', {
  minutes: integer({ min: 1, max: 1440, default: 60 }),
});
exitOnInterrupt();
const cluster = await ProcessCluster.launch({
  // With a shorter timeout, the slow disk would count as hung, and no append would wait for it.
  flags: ['--retention-max-bytes', '1 GiB', '--segment-max-bytes', '128 MiB', ...withoutElections],
  preload: slowSync,
});
const result = await measure();
printResult({ json }, result);
const { identical, rssMb } = result;
process.exitCode = identical && rssMb.secondHalf <= growthMax * rssMb.firstHalf ? 0 : 1;
await cluster.stop();

async function measure(): Promise<Result> {
  const leader = await cluster.leader(3);
  const slow = cluster.nodes.findLast((node) => node !== leader)!;
  await writeFile(cluster.faultPath(slow), '');
  const client = await connect({ ...sdkSettingsOf(cluster), deadline: '2min' });
  const log = client.log('default');
  const endMs = performance.now() + minutes * 60_000;
  const writing = keepInFlight({ inFlight: writers, ms: minutes * 60_000 }, () => log.append(value));
  const [samples, { calls: appended }] = await Promise.all([sampleUntil(endMs, leader, slow), writing]);
  await client.close();
  const digests = await Promise.all(cluster.nodes.map((node) => digestOf(node, appended)));
  const half = Math.ceil(samples.length / 2);
  const mostMb = (bytes: readonly number[]): number => Math.round(Math.max(...bytes) / 1e6);
  const rss = samples.map(({ rssBytes }) => rssBytes);
  return {
    minutes,
    mbPerSecond: Math.round((appended * value.length) / (minutes * 60e6)),
    lagMbMax: mostMb(samples.map(({ lagBytes }) => lagBytes)),
    rssMb: { firstHalf: mostMb(rss.slice(0, half)), secondHalf: mostMb(rss.slice(half)) },
    identical: digests.every((digest) => digest !== undefined && digest === digests[0]),
  };
}

async function sampleUntil(endMs: number, leader: NodeProcess, slow: NodeProcess) {
  const endOf = async (node: NodeProcess) => (await cluster.gauges(node)).commitlog_log_end_offset;
  const samples: { readonly rssBytes: number; readonly lagBytes: number }[] = [];
  while (performance.now() < endMs) {
    await sleep(sampleEveryMs);
    const [ahead, behind] = await Promise.all([endOf(leader), endOf(slow)]);
    const rssBytes = Math.max(...(await rssBytesOf(cluster.nodes)));
    // A busy node may not answer in time.
    const lag = ahead === undefined || behind === undefined ? 0 : ahead - behind;
    samples.push({ rssBytes, lagBytes: lag * value.length });
  }
  return samples;
}

/** A hash of the last batches of a node; `undefined` if its log does not end at `end`. */
async function digestOf(node: NodeProcess, end: number): Promise<string | undefined> {
  const lateMs = performance.now() + catchUpMsMax;
  while (((await cluster.gauges(node)).commitlog_log_end_offset ?? 0) < end) {
    if (performance.now() > lateMs) return undefined;
    await sleep(100);
  }
  const from = { $case: 'last', value: BigInt(compared) } as const;
  const request = logV1.ReadRequest.fromPartial({ from });
  const hash = createHash('sha256');
  let next = 0n;
  for await (const { batches, nextOffset } of cluster.client(node, logV1.LogDefinition).read(request)) {
    hash.update(batches);
    next = nextOffset;
  }
  return next === BigInt(end) ? hash.digest('hex') : undefined;
}
