import { createHistogram } from 'node:perf_hooks';
import type { Durations, Measure, Speed, Speeds } from './system.js';

/** The value of every record. */
export const value: Buffer = Buffer.alloc(256, 'x');

/** What the cases need of a system's client library. */
export interface PeerClient {
  /** Appends one record. Resolves with its acknowledgement. */
  readonly append: () => Promise<unknown>;
  /** How this system appends most records per second. */
  readonly batches: {
    readonly records: number;
    readonly inFlight: number;
    readonly append: () => Promise<unknown>;
  };
  /** Reads this number of records. */
  read(records: number): Promise<void>;
  /** Removes all records, so that the disk does not fill. */
  clear?(): Promise<unknown>;
}

interface Run {
  readonly acts: number;
  readonly elapsedMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** A number, not a time: on a slow machine, compilers need as many calls as on a fast one. */
const warmUpAppends = 5000;
/** One read has at most this number of records. */
const readRecordsMax = 200_000;

export function measureOf(client: PeerClient): Measure {
  return (durations) => measureClient(client, durations);
}

async function measureClient(client: PeerClient, durations: Durations): Promise<Speeds> {
  let records = 0;
  const measure = async (act: () => Promise<unknown>, recordsPerAct: number, inFlight: number): Promise<Speed> => {
    await run(act, inFlight, durations.leadInMs);
    const { acts, elapsedMs, ...latencies } = await run(act, inFlight, durations.measuredMs);
    records += acts * recordsPerAct;
    return { recordsPerSecond: Math.round((acts * recordsPerAct * 1000) / elapsedMs), ...latencies };
  };
  const append = (): Promise<unknown> => client.append();
  const appends = {
    one: await measure(append, 1, 1),
    inFlight64: await measure(append, 1, 64),
    inFlight1000: await measure(append, 1, 1000),
    most: await measure(() => client.batches.append(), client.batches.records, client.batches.inFlight),
  };
  const toRead = Math.min(records, readRecordsMax);
  const read = await measure(() => client.read(toRead), toRead, 1);
  await client.clear?.();
  return { ...appends, read: { ...read, p50Ms: null, p99Ms: null } };
}

/** Compilers optimize the servers and the client while there is load. */
export async function warmUp(client: PeerClient, warmUpMs: number): Promise<void> {
  await run(() => client.append(), 1000, 3 * warmUpMs);
  // Most functions run once for each batch, and are optimized after thousands of calls.
  for (let count = 0; count < warmUpAppends; count += 1) await client.append();
}

/** Keeps this number of calls in flight. */
export async function run(act: () => Promise<unknown>, inFlight: number, ms: number): Promise<Run> {
  const latencies = createHistogram();
  const beganMs = performance.now();
  let acts = 0;
  const repeat = async (): Promise<void> => {
    for (let startMs = beganMs; startMs - beganMs < ms; ) {
      await act();
      const endMs = performance.now();
      latencies.record(Math.max(1, Math.round((endMs - startMs) * 1000)));
      startMs = endMs;
      acts += 1;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, repeat));
  const msAt = (percentile: number): number => Math.round(latencies.percentile(percentile) / 10) / 100;
  return { acts, elapsedMs: performance.now() - beganMs, p50Ms: msAt(50), p99Ms: msAt(99) };
}
