import { setTimeout as sleep } from 'node:timers/promises';
import type { logV1, ServiceClient } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import { rateSince } from '../../scripts/kit/load.js';
import { Latencies } from '../../scripts/kit/statistics.js';
import { value } from './records.js';

const retryAfterMs = 10;
/** The gRPC status with which a leader slows producers down for a follower that lags. */
const resourceExhausted = 8;

interface Load {
  readonly recordsPerBatch: number;
  /** The number of unanswered batches. */
  readonly inFlight: number;
  /** The same load before the measured time. Default: none. */
  readonly leadInMs?: number;
  readonly ms: number;
}

/** Appends without the SDK, as a new producer on a new gRPC stream to the leader. */
export async function appendRaw(
  log: ServiceClient<typeof logV1.LogDefinition>,
  { recordsPerBatch, inFlight, leadInMs, ms }: Load,
): Promise<{ readonly recordsPerSecond: number; readonly latencies: Latencies }> {
  const { producerId, epoch } = await log.openProducer({ name: '', log: '' });
  const records = Array.from({ length: recordsPerBatch }, () => ({ value }));
  const stream = log.append();
  const answers = stream[Symbol.asyncIterator]();
  const unanswered: { readonly batch: Buffer; readonly sentAtMs: number }[] = [];
  let baseSequence = 0;
  const send = (): void => {
    const producer = { producerId: Number(producerId), producerEpoch: epoch, baseSequence };
    baseSequence += recordsPerBatch;
    const sentAtMs = performance.now();
    const batch = encodeBatch(records, producer);
    unanswered.push({ batch, sentAtMs });
    // `inFlight` limits what the stream has to buffer.
    void stream.write({ log: '', batch });
  };
  /** The first unanswered batch was refused, so the others are out of sequence. */
  const sendAgain = async (): Promise<void> => {
    for (let at = 1; at < unanswered.length; at += 1) await answers.next();
    await sleep(retryAfterMs);
    for (const { batch } of unanswered) void stream.write({ log: '', batch });
  };
  const run = async (runMs: number, latencies: Latencies): Promise<number> => {
    const beganMs = performance.now();
    let batches = 0;
    for (let at = 0; at < inFlight; at += 1) send();
    while (unanswered.length > 0) {
      const { value: answer } = await answers.next();
      if (answer?.result?.$case === 'error' && answer.result.value.code === resourceExhausted) {
        await sendAgain();
        continue;
      }
      if (answer?.result?.$case !== 'appended') throw new Error(`an append failed: ${JSON.stringify(answer)}`);
      const nowMs = performance.now();
      latencies.add(nowMs - unanswered.shift()!.sentAtMs);
      batches += 1;
      if (nowMs - beganMs < runMs) send();
    }
    return rateSince(beganMs, batches * recordsPerBatch);
  };
  if (leadInMs !== undefined) await run(leadInMs, new Latencies());
  const latencies = new Latencies();
  const recordsPerSecond = await run(ms, latencies);
  stream.end();
  return { recordsPerSecond, latencies };
}
