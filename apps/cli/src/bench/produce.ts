import type { LogHandle } from '@commitlog/client';
import { type Clock, untilAborted } from '@commitlog/runtime';
import { pause, requireGoing } from '../pause.js';
import type { LogRange } from './consume.js';
import { Latencies } from './latencies.js';
import { type Measured, measured, type Watch } from './measured.js';
import type { Payload } from './payload.js';

export interface ProduceSettings {
  readonly payload: Payload;
  /** Number of the first record. */
  readonly from: number;
  readonly records: number;
  /** Maximum number of concurrent appends. */
  readonly inFlight: number;
  /** Records per second; unlimited by default. */
  readonly rate?: number;
  readonly signal: AbortSignal;
}

/** What was appended, and at which offsets. Records of other clients may lie in between. */
export interface Produced extends Measured {
  readonly ranges: readonly LogRange[];
}

/**
 * Appends records, and measures the time from when each was due until it was acknowledged. With a
 * rate, this includes the time that a record waited for slow appends before it (G. Tene, "How NOT
 * to Measure Latency").
 *
 * @throws CommitlogError the first failure; CommandError `interrupted`
 */
export async function produce(
  logs: readonly LogHandle[],
  { payload, from, records, inFlight, rate, signal }: ProduceSettings,
  { clock, watch }: { readonly clock: Clock; readonly watch: Watch },
): Promise<Produced> {
  const lanes = logs.map((log) => ({ log, producer: log.producer(), first: Number.POSITIVE_INFINITY, last: -1 }));
  const latencies = new Latencies();
  const beganMs = clock.monotonicMs();
  let [next, appended, done, hasFailed] = [0, 0, 0, false];
  const appendOneByOne = async (): Promise<void> => {
    while (next < records && !signal.aborted && !hasFailed) {
      const at = next;
      next += 1;
      let dueMs = clock.monotonicMs();
      if (rate !== undefined) {
        dueMs = beganMs + (at * 1000) / rate;
        const earlyMs = dueMs - clock.monotonicMs();
        if (earlyMs > 0) await pause(earlyMs, clock, signal);
      }
      // Number the records when they are appended: those that wait for the same time may wake in
      // any order.
      const value = payload.make(from + appended);
      const lane = lanes[appended % lanes.length]!;
      appended += 1;
      const { offset } = await lane.producer.append(value);
      latencies.record(clock.monotonicMs() - dueMs);
      lane.first = Math.min(lane.first, offset);
      lane.last = Math.max(lane.last, offset);
      done += 1;
      watch(done);
    }
  };
  try {
    await untilAborted(Promise.all(Array.from({ length: Math.min(inFlight, records) }, appendOneByOne)), signal);
  } catch (error) {
    hasFailed = true;
    // Otherwise closing the client would wait for the open appends.
    await Promise.all(lanes.map(({ producer }) => producer.writable.abort(error)));
    requireGoing(signal);
    throw error;
  }
  const ms = clock.monotonicMs() - beganMs;
  await Promise.all(lanes.map(({ producer }) => producer.close()));
  requireGoing(signal);
  const bytes = records * payload.size;
  const ranges = lanes
    .slice(0, records)
    .map(({ log, first, last }) => ({ log, from: { offset: first }, limit: last - first + 1 }));
  return { ...measured({ records, bytes, ms }, latencies.percentiles), ranges };
}
