/**
 * How fast a cluster is: three agents as processes and this driver, on this machine, over mutual
 * TLS, every acknowledgement synced on a quorum.
 *
 *     pnpm bench cluster [--seconds N] [--rounds N] [--json]
 *
 * With --json the last line of standard output is `{ "cases": [{ "recordsPerBatch", "inFlight",
 * "recordsPerSecond", "p50Ms", "p99Ms" }…], "peakRssMb": [three numbers] }`: of each case the
 * median of the rounds.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createHistogram } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { logV1 } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import { integerFlag } from '../../scripts/flags.mjs';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { peakRssMbOf } from './peak-rss.js';

const record = { value: Buffer.alloc(256, 'x') };
const warmUpMs = 3000;
const retryAfterMs = 10;
/** The gRPC status with which a leader slows producers down for a follower that lags. */
const resourceExhausted = 8;

// What is to be measured is the cluster. Left alone, the driver collects all of its garbage in some
// runs many times a second, and in others never.
setFlagsFromString('--heap-growing-percent=400');

const { seconds, rounds, json } = readFlags();
const dir = await mkdtemp(join(tmpdir(), 'commitlog-bench-'));
const cluster = await ProcessCluster.create(dir, ['n1', 'n2', 'n3'], {
  // A machine that is busy with other things is to make it slow, and not to have it elect.
  flags: ['--raft-election-timeout', '10 s'],
});
try {
  await cluster.start(...cluster.nodes);
  await cluster.leader(3);
  const cases = [];
  for (const [recordsPerBatch, inFlight] of [
    [1, 1],
    [1, 64],
    [100, 64],
    [1000, 16],
  ] as const) {
    const measured = [];
    for (let round = 0; round < rounds; round += 1) measured.push(await measure(recordsPerBatch, inFlight));
    measured.sort((one, other) => one.recordsPerSecond - other.recordsPerSecond);
    cases.push({ recordsPerBatch, inFlight, ...measured[Math.floor(measured.length / 2)]! });
    if (!json) console.log(cases.at(-1));
  }
  const peakRssMb = await Promise.all(cluster.nodes.map(peakRssMbOf));
  console.log(json ? JSON.stringify({ cases, peakRssMb }) : { peakRssMb });
} finally {
  await cluster.stop();
  await rm(dir, { recursive: true, force: true });
}

/** One producer on one stream, with `inFlight` batches unanswered. */
async function measure(recordsPerBatch: number, inFlight: number) {
  const log = cluster.client(await cluster.leader(3), logV1.LogDefinition);
  const { producerId, epoch } = await log.openProducer({ name: '', log: '' });
  const records = Array.from({ length: recordsPerBatch }, () => record);
  const stream = log.append();
  const answers = stream[Symbol.asyncIterator]();
  const unanswered: { readonly batch: Buffer; readonly sentAtMs: number }[] = [];
  const latencies = createHistogram();
  let baseSequence = 0;
  const send = (): void => {
    const producer = { producerId: Number(producerId), producerEpoch: epoch, baseSequence };
    baseSequence += recordsPerBatch;
    const sentAtMs = performance.now();
    const batch = encodeBatch(records, producer);
    unanswered.push({ batch, sentAtMs });
    // As many as may be unanswered: the stream takes no more than those.
    void stream.write({ log: '', batch });
  };
  /** The first unanswered batch was refused, so the others are out of sequence. */
  const sendAgain = async (): Promise<void> => {
    for (let at = 1; at < unanswered.length; at += 1) await answers.next();
    await sleep(retryAfterMs);
    for (const { batch } of unanswered) void stream.write({ log: '', batch });
  };
  const run = async (ms: number, isCounted: boolean): Promise<number> => {
    const beganMs = performance.now();
    let batches = 0;
    for (let at = 0; at < inFlight; at += 1) send();
    while (unanswered.length > 0) {
      const { value } = await answers.next();
      if (value?.result?.$case === 'error' && value.result.value.code === resourceExhausted) {
        await sendAgain();
        continue;
      }
      if (value?.result?.$case !== 'appended') throw new Error(`an append failed: ${JSON.stringify(value)}`);
      const nowMs = performance.now();
      const tookMs = nowMs - unanswered.shift()!.sentAtMs;
      batches += 1;
      if (isCounted) latencies.record(Math.max(1, Math.round(tookMs * 1000)));
      if (nowMs - beganMs < ms) send();
    }
    return (batches * recordsPerBatch * 1000) / (performance.now() - beganMs);
  };
  await run(warmUpMs, false);
  const recordsPerSecond = Math.round(await run(seconds * 1000, true));
  stream.end();
  const msAt = (percentile: number): number => Math.round(latencies.percentile(percentile) / 10) / 100;
  return { recordsPerSecond, p50Ms: msAt(50), p99Ms: msAt(99) };
}

function readFlags(): { readonly seconds: number; readonly rounds: number; readonly json: boolean } {
  try {
    const { values } = parseArgs({
      options: {
        seconds: { type: 'string' },
        rounds: { type: 'string' },
        json: { type: 'boolean', default: false },
      },
    });
    const seconds = integerFlag('--seconds', values.seconds, 1, 600) ?? 5;
    return { seconds, rounds: integerFlag('--rounds', values.rounds, 1, 100) ?? 3, json: values.json };
  } catch (error) {
    console.error(`${(error as Error).message}\nusage: pnpm bench cluster [--seconds N] [--rounds N] [--json]`);
    process.exit(2);
  }
}
