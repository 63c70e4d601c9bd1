import { keepInFlight } from '../../../scripts/kit/load.js';
import { Latencies } from '../../../scripts/kit/statistics.js';
import { within } from '../../cluster/waiting.js';
import { answerMsMax, type Client } from '../comparison/system.js';
import { caseNames, type Speed, type Turn } from './system.js';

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

export function measureOf(client: PeerClient): Client<Turn> {
  return {
    load: (leadIn, ms) => within(ms + answerMsMax, 'a turn', takeTurn(client, Number(leadIn), ms / caseNames.length)),
  };
}

async function takeTurn(client: PeerClient, leadInMs: number, measuredMs: number): Promise<Turn> {
  let records = 0;
  const measure = async (act: () => Promise<unknown>, recordsPerAct: number, inFlight: number): Promise<Speed> => {
    await keepInFlight({ inFlight, ms: leadInMs }, act, new Latencies());
    const latencies = new Latencies();
    const { calls, perSecond } = await keepInFlight({ inFlight, ms: measuredMs }, act, latencies);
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
  const speeds = { ...appends, read: { ...read, p50Ms: null, p99Ms: null } };
  const product = caseNames.reduce((total, name) => total * speeds[name].recordsPerSecond, 1);
  return { ...speeds, recordsPerSecond: product ** (1 / caseNames.length) };
}
