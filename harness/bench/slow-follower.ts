/**
 * What a slow disk does to a cluster under full load: three agents over mutual TLS. Each sync of
 * one follower takes ten times as long as its disk needs.
 *
 *     pnpm bench slow-follower [--minutes N] [--json]
 *
 * The default is an hour. With --json the last line of standard output is a {@link Result}. The
 * exit status is 0 only if memory stays level and the replicas are identical.
 */
import { createHash } from 'node:crypto';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { logV1 } from '@commitlog/api';
import { integerFlag } from '../../scripts/flags.mjs';
import { type NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk, sdkOfThisTree } from '../cluster/sdk.js';
import { cleanUpOf } from './clean-up.js';
import { processUseOf } from './logs/process-use.js';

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
    if (!fs.existsSync(process.env.SLOW)) return done;
    const startMs = performance.now();
    return (...result) => setTimeout(done, 9 * (performance.now() - startMs), ...result);
  };
  fs.fdatasync = (descriptor, done) => fdatasync(descriptor, delayed(done));
  // Of the calls with a callback, only a direct write has a position. It waits for the disk, too.
  fs.write = (...call) => write(...(typeof call[4] === 'number' ? call.with(5, delayed(call[5])) : call));
`;

const { minutes, json } = readFlags();
const dir = await mkdtemp(join(tmpdir(), 'commitlog-slow-'));
const slowFileOf = (name: string): string => join(dir, `${name}.slow`);
const nodeOptions = `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(slowSync)}`;
const cluster = await ProcessCluster.create(dir, ['n1', 'n2', 'n3'], {
  // With a shorter timeout, the slow disk would count as hung, and no append would wait for it.
  flags: ['--retention-max-bytes', '1 GiB', '--segment-max-bytes', '128 MiB', '--raft-election-timeout', '10 s'],
  placeOf: async (name) => ({ host: '127.0.0.1', command: ['env', `SLOW=${slowFileOf(name)}`, nodeOptions] }),
});
const cleanUp = cleanUpOf(cluster, dir);
try {
  const result = await measure();
  console.log(json ? JSON.stringify(result) : result);
  const { identical, rssMb } = result;
  process.exitCode = identical && rssMb.secondHalf <= growthMax * rssMb.firstHalf ? 0 : 1;
} finally {
  await cleanUp();
}

async function measure(): Promise<Result> {
  await cluster.start(...cluster.nodes);
  const leader = await cluster.leader(3);
  const slow = cluster.nodes.findLast((node) => node !== leader)!;
  await writeFile(slowFileOf(slow.name), '');
  const log = await connectSdk(sdkOfThisTree, cluster, { deadlineMs: 120_000 });
  const endMs = performance.now() + minutes * 60_000;
  let appended = 0;
  const write = async (): Promise<void> => {
    for (; performance.now() < endMs; appended += 1) await log.append(value);
  };
  const [samples] = await Promise.all([sampleUntil(endMs, leader, slow), ...Array.from({ length: writers }, write)]);
  await log.close();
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
    const uses = await Promise.all(cluster.nodes.map(processUseOf));
    const rssBytes = Math.max(...uses.map(({ memoryBytes }) => memoryBytes));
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

function readFlags(): { readonly minutes: number; readonly json: boolean } {
  try {
    const { values } = parseArgs({
      options: { minutes: { type: 'string' }, json: { type: 'boolean', default: false } },
    });
    return { minutes: integerFlag('--minutes', values.minutes, 1, 1440) ?? 60, json: values.json };
  } catch (error) {
    console.error(`${(error as Error).message}\nusage: pnpm bench slow-follower [--minutes N] [--json]`);
    process.exit(2);
  }
}
