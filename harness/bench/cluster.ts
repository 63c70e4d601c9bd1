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

import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { logV1 } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import { integer, readFlags } from '../../scripts/kit/flags.js';
import { rateSince } from '../../scripts/kit/load.js';
import { Latencies, medianBy } from '../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { ProcessCluster, withoutElections } from '../cluster/process-cluster.js';
import { peakRssMbOf } from '../cluster/process-use.js';

const record = { value: Buffer.alloc(256, 'x') };
const warmUpMs = 3000;
const retryAfterMs = 10;
/** The gRPC status with which a leader slows producers down for a follower that lags. */
const resourceExhausted = 8;

// What is to be measured is the cluster. Left alone, the driver collects all of its garbage in some
// runs many times a second, and in others never.
setFlagsFromString('--heap-growing-percent=400');

const { seconds, rounds, json } = readFlags('pnpm bench cluster', {
  seconds: integer({ min: 1, max: 600, default: 5 }),
  rounds: integer({ min: 1, max: 100, default: 3 }),
});
exitOnInterrupt();
const cluster = await ProcessCluster.launch({ flags: withoutElections });
const cases = [];
for (const [recordsPerBatch, inFlight] of [
  [1, 1],
  [1, 64],
  [100, 64],
  [1000, 16],
] as const) {
  const measured = [];
  for (let round = 0; round < rounds; round += 1) measured.push(await measure(recordsPerBatch, inFlight));
  cases.push({ recordsPerBatch, inFlight, ...medianBy(measured, ({ recordsPerSecond }) => recordsPerSecond) });
  if (!json) console.log(cases.at(-1));
}
const peakRssMb = await peakRssMbOf(cluster.nodes);
console.log(json ? JSON.stringify({ cases, peakRssMb }) : { peakRssMb });
await cluster.stop();

/** One producer on one stream, with `inFlight` batches unanswered. */
async function measure(recordsPerBatch: number, inFlight: number) {
  const log = cluster.client(await cluster.leader(3), logV1.LogDefinition);
  const { producerId, epoch } = await log.openProducer({ name: '', log: '' });
  const records = Array.from({ length: recordsPerBatch }, () => record);
  const stream = log.append();
  const answers = stream[Symbol.asyncIterator]();
  const unanswered: { readonly batch: Buffer; readonly sentAtMs: number }[] = [];
  const latencies = new Latencies();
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
      if (isCounted) latencies.add(tookMs);
      if (nowMs - beganMs < ms) send();
    }
    return rateSince(beganMs, batches * recordsPerBatch);
  };
  await run(warmUpMs, false);
  const recordsPerSecond = await run(seconds * 1000, true);
  stream.end();
  return { recordsPerSecond, ...latencies.summary() };
}
