import { keepInFlight } from '../../../scripts/kit/load.js';
import { Latencies } from '../../../scripts/kit/statistics.js';
import type { Durations, Measure, Speed, Speeds } from './system.js';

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

/** One read has at most this number of records. */
const readRecordsMax = 200_000;

export function measureOf(client: PeerClient): Measure {
  return (durations) => measureClient(client, durations);
}

async function measureClient(client: PeerClient, durations: Durations): Promise<Speeds> {
  let records = 0;
  const measure = async (act: () => Promise<unknown>, recordsPerAct: number, inFlight: number): Promise<Speed> => {
    await keepInFlight({ inFlight, ms: durations.leadInMs }, act, new Latencies());
    const latencies = new Latencies();
    const { calls, perSecond } = await keepInFlight({ inFlight, ms: durations.measuredMs }, act, latencies);
    records += calls * recordsPerAct;
    return { recordsPerSecond: Math.round(perSecond * recordsPerAct), ...latencies.summary() };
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
