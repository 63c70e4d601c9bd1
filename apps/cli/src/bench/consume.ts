import type { LogHandle, ReadFrom } from '@commitlog/client';
import type { Clock } from '@commitlog/runtime';
import { Latencies } from './latencies.js';
import { type Measured, measured, type Watch } from './measured.js';
import type { Payload } from './payload.js';

/** Records of a log, or of one partition. */
export interface LogRange {
  readonly log: LogHandle;
  readonly from: ReadFrom;
  readonly limit: number;
}

/** Reads all ranges at once, and measures how long each batch took to arrive. */
export async function consume(
  ranges: readonly LogRange[],
  signal: AbortSignal,
  { clock, watch }: { readonly clock: Clock; readonly watch: Watch },
): Promise<Measured> {
  const latencies = new Latencies();
  const beganMs = clock.monotonicMs();
  let [count, bytes] = [0, 0];
  const read = async ({ log, ...range }: LogRange): Promise<void> => {
    let askedMs = beganMs;
    // A signal of its own, because Node.js warns of many listeners on one.
    const reading = log.read({ ...range, signal: AbortSignal.any([signal]), consistency: 'linearizable' });
    for await (const { records } of reading.batches()) {
      latencies.record(clock.monotonicMs() - askedMs);
      count += records.length;
      for (const { value } of records) bytes += value.length;
      watch(count);
      askedMs = clock.monotonicMs();
    }
  };
  await Promise.all(ranges.map(read));
  return measured({ records: count, bytes, ms: clock.monotonicMs() - beganMs }, latencies.percentiles);
}

/** Whether the ranges have all records of a run in turn, once each, in order and unchanged. */
export async function isAllThere(
  ranges: readonly LogRange[],
  { payload, from, records }: { readonly payload: Payload; readonly from: number; readonly records: number },
  signal: AbortSignal,
  watch: Watch,
): Promise<boolean> {
  let found = 0;
  for (const [turn, { log, ...range }] of ranges.entries()) {
    let expected = from + turn;
    for await (const batch of log.read({ ...range, signal, consistency: 'linearizable' }).batches()) {
      for (const { value } of batch.records) {
        const number = payload.numberOf(value);
        // Other clients may append to the same log.
        if (number === undefined) continue;
        if (number !== expected) return false;
        expected += ranges.length;
        found += 1;
      }
      watch(found);
    }
  }
  return found === records;
}
