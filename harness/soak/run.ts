import { setTimeout as sleep } from 'node:timers/promises';
import { forEachNumber, keepInFlight } from '../../scripts/kit/load.js';
import { median } from '../../scripts/kit/statistics.js';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk } from '../cluster/sdk.js';
import { within } from '../cluster/waiting.js';
import { Accounts } from './accounts.js';
import { Calendar, dayMs } from './calendar.js';
import { type Counts, meansOf, quarterOf, type Sample } from './judge.js';
import { Workload } from './workload.js';

export interface SoakSettings {
  readonly minutes: number;
  readonly logs: number;
  /** Appends per second. Default: half of what the first rounds reach. */
  readonly rate: number | undefined;
  /** Whether the nodes have a bucket. */
  readonly hasArchive: boolean;
}

/** The age that the cluster reaches. Its certificates are valid for 90 days. */
const finalAgeMs = 28 * dayMs;
/** No divisor of the 30 s between two checks of retention, so samples meet all phases of those. */
const roundMsMax = 7000;
/** The part of a round that is left for the sample, and for the nodes to compare their clocks. */
const pauseMs = 1200;
const inFlight = 64;
/** Paced appends begin in bursts at this interval. */
const tickMs = 50;
/** The run ends early after this number of failed calls, because the ledgers remember each. */
const failedMax = 10_000;

/**
 * Runs rounds of load, with a step of the calendars and a sample after each. All rounds after the
 * first few do the same work, so a slow machine makes the run longer instead of its data smaller.
 */
export async function runSoak(
  { minutes, logs, rate, hasArchive }: SoakSettings,
  cluster: ProcessCluster,
  print: (line: string) => void,
): Promise<{ readonly counts: Counts; readonly samples: readonly Sample[] }> {
  const rounds = 4 * Math.ceil((minutes * 60_000) / roundMsMax / 4);
  const roundMs = (minutes * 60_000) / rounds;
  const loadMs = roundMs - pauseMs;
  const stepMs = finalAgeMs / rounds;
  // Their records expire within the first quarter.
  const measuringRounds = rate === undefined ? Math.min(9, Math.floor(rounds / 8)) : 0;
  const client = await connectSdk(cluster);
  const calendar = new Calendar(cluster);
  const accounts = new Accounts(client, print);
  const workload = new Workload(
    { logs, stepMs, growthMs: finalAgeMs / 4, hasArchive },
    { cluster, client, calendar, accounts },
  );
  const fullRates: number[] = [];
  const append = async (round: number): Promise<void> => {
    if (round < measuringRounds) {
      fullRates.push((await keepInFlight({ inFlight, ms: loadMs }, () => workload.appendNext())).perSecond);
      return;
    }
    const perSecond = rate ?? Math.ceil(median(fullRates) / 2);
    if (round === measuringRounds) print(`continuing at ${perSecond} appends per second`);
    await callAtRate(perSecond, loadMs, () => workload.appendNext());
  };

  await workload.start();
  await calendar.advanceTo(0);
  const { counts } = accounts;
  const samples: Sample[] = [];
  const beganMs = performance.now();
  for (let round = 0; round < rounds && counts.failed < failedMax; round += 1) {
    const before = counts.acknowledged;
    await within(300_000, `round ${round}`, Promise.all([append(round), workload.accompany(round)]));
    const sample = { records: counts.acknowledged - before, nodes: await calendar.advanceTo((round + 1) * stepMs) };
    samples.push(sample);
    const elapsedMs = performance.now() - beganMs;
    print(`${Math.round(elapsedMs / 1000)} s, day ${(calendar.ageMs / dayMs).toFixed(1)}: ${lineOf(sample)}`);
    await sleep(Math.max(0, (round + 1) * roundMs - elapsedMs));
  }
  await workload.auditAll();
  if (hasArchive) {
    await accounts.attempt('the archive', () => workload.untilArchiveIsRead());
    const total = (name: string): Promise<number> => cluster.total(`commitlog_archive_${name}_total`);
    const [uploaded, read, failures] = await Promise.all(['uploaded_bytes', 'read_bytes', 'failures'].map(total));
    print(`archive: ${uploaded} bytes uploaded, ${read} bytes read, ${failures} failures`);
  }
  await client.close();
  for (const quarter of [1, 2, 3, 4]) {
    const { cpuPerRecord, heap, disk } = meansOf(quarterOf(samples, quarter));
    print(
      `quarter ${quarter}: CPU ${cpuPerRecord.toFixed(0)} µs per record, heap ${heap.toFixed(1)} MB, disk ${disk.toFixed(1)} MB`,
    );
  }
  return { counts, samples };
}

/** Makes all calls that are due within `ms`, also if they take longer. */
async function callAtRate(perSecond: number, ms: number, call: () => Promise<void>): Promise<void> {
  const beganMs = performance.now();
  await forEachNumber({ count: Math.ceil((perSecond * ms) / 1000), inFlight }, async (number) => {
    const dueMs = (1000 * number) / perSecond;
    const waitMs = beganMs + dueMs - (dueMs % tickMs) - performance.now();
    if (waitMs > 0) await sleep(waitMs);
    await call();
  });
}

function lineOf(sample: Sample): string {
  const megabytes = (name: 'heapBytes' | 'diskBytes'): string =>
    `${sample.nodes.map((use) => (use[name] / 1e6).toFixed(1)).join(' + ')} MB`;
  const cpu = `${meansOf([sample]).cpuPerRecord.toFixed(0)} µs each`;
  return `${sample.records} records, CPU ${cpu}, heap ${megabytes('heapBytes')}, disk ${megabytes('diskBytes')}`;
}
