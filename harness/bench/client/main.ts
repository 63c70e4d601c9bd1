/**
 * Measures the SDK and plain gRPC loops over the same calls, in one run: three agents as processes
 * and this program, on one machine, with mutual TLS. Every acknowledgement is synced on a quorum.
 *
 * pnpm bench client [--seconds N] [--rounds N] [--read-records N]
 * [--slow-megabytes N] [--json]
 *
 * With --json the last line is an object with `singlesInFlight1000PerSecond`, `oneAtATimeP50Ms`,
 * `rawP50Ms`, `readRecordsPerSecond`, `slowReaderGrowthMb` and more: medians of the rounds. Records
 * have 256 bytes.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { logV1 } from '@commitlog/api';
import { connect, type LogHandle } from '@commitlog/client';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { keepInFlight, rateSince } from '../../../scripts/kit/load.js';
import { printResult, stepPrinter } from '../../../scripts/kit/output.js';
import { Latencies, median, rounded } from '../../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { rssBytesOf } from '../../cluster/process-use.js';
import { sdkSettingsOf } from '../../cluster/sdk.js';
import { appendRaw } from '../raw-producer.js';
import { fill, value } from '../records.js';
import { RawReader } from './raw-reader.js';

const megabyte = 1_000_000;
const flags = readFlags('pnpm bench client', {
  seconds: integer({ min: 1, max: 600, default: 4 }),
  rounds: integer({ min: 1, max: 100, default: 3 }),
  readRecords: integer({ min: 1000, max: 1e8, default: 1_000_000 }),
  slowMegabytes: integer({ min: 0, max: 1e6, default: 5000 }),
});
const say = stepPrinter(flags);
exitOnInterrupt();
const cluster = await ProcessCluster.launch({ flags: withoutElections });
await cluster.untilAllVote();
const settings = sdkSettingsOf(cluster);
const client = await connect(settings);
const log = client.log('default');
const leader = await cluster.leader();
const raw = new RawReader(cluster, leader);
say('warming up');
await singles(log, 2000);
await oneAtATime(log, 500);

const [bare, sdk, rawP50, sdkP50] = [[], [], [], []] as [number[], number[], number[], number[]];
for (let round = 0; round < flags.rounds; round += 1) {
  bare.push((await bareAppends(500, 2, flags.seconds * 1000)).recordsPerSecond);
  sdk.push(await singles(log, flags.seconds * 1000));
  rawP50.push((await bareAppends(1, 1, flags.seconds * 500)).latencies.summary(3).p50Ms);
  sdkP50.push(await oneAtATime(log, flags.seconds * 500));
  say(
    `round ${round + 1}: singles ${sdk.at(-1)}/s, bare batches of 500 ${bare.at(-1)}/s; one at a time ${sdkP50.at(-1)} ms, bare ${rawP50.at(-1)} ms`,
  );
}
const slow = flags.slowMegabytes === 0 ? undefined : await slowReader(log, flags.slowMegabytes * megabyte);
say(`writing ${flags.readRecords} records to read`);
await fill(log, flags.readRecords);
await raw.caughtUp();
const [reads, batchReads, rawReads] = [[], [], []] as [number[], number[], number[]];
for (let round = 0; round < flags.rounds; round += 1) {
  rawReads.push(await raw.read(flags.readRecords));
  reads.push(await readRecords(log, flags.readRecords));
  batchReads.push(await readBatches(log, flags.readRecords));
  say(
    `round ${round + 1}: reading ${reads.at(-1)} records/s, by batches ${batchReads.at(-1)}, bare ${rawReads.at(-1)}`,
  );
}
await client.close();
const result = {
  singlesInFlight1000PerSecond: median(sdk),
  oneAtATimeP50Ms: median(sdkP50),
  rawP50Ms: median(rawP50),
  readRecordsPerSecond: median(reads),
  slowReaderGrowthMb: slow?.growthMb,
  slowReaderServerGrowthMb: slow?.serverGrowthMb,
  readRecordsByBatchesPerSecond: median(batchReads),
  rawReadRecordsPerSecond: median(rawReads),
  rawBatchesOf500PerSecond: median(bare),
  oneAtATimeToRaw: rounded(median(sdkP50) / median(rawP50), 2),
};
printResult(flags, result);
await cluster.stop();

/** A thousand callers, each with one append in flight. */
async function singles(log: LogHandle, ms: number): Promise<number> {
  return Math.round((await keepInFlight({ inFlight: 1000, ms }, () => log.append(value))).perSecond);
}

async function oneAtATime(log: LogHandle, ms: number): Promise<number> {
  const latencies = new Latencies();
  await keepInFlight({ inFlight: 1, ms }, () => log.append(value), latencies);
  return latencies.summary(3).p50Ms;
}

function bareAppends(recordsPerBatch: number, inFlight: number, ms: number): ReturnType<typeof appendRaw> {
  return appendRaw(cluster.client(leader, logV1.LogDefinition), { recordsPerBatch, inFlight, ms });
}

async function readRecords(log: LogHandle, count: number): Promise<number> {
  const beganMs = performance.now();
  let [found, bytes] = [0, 0];
  for await (const record of log.read({ from: { last: count }, limit: count, consistency: 'linearizable' })) {
    found += 1;
    bytes += record.value.length;
  }
  return rateOf(found, bytes, count, beganMs);
}

async function readBatches(log: LogHandle, count: number): Promise<number> {
  const beganMs = performance.now();
  let [found, bytes] = [0, 0];
  for await (const batch of log.read({ from: { last: count }, limit: count, consistency: 'linearizable' }).batches()) {
    found += batch.records.length;
    for (const record of batch.records) bytes += record.value.length;
  }
  return rateOf(found, bytes, count, beganMs);
}

function rateOf(found: number, bytes: number, count: number, beganMs: number): number {
  if (found !== count || bytes !== count * value.length) throw new Error(`read ${found} records, expected ${count}`);
  return rateSince(beganMs, found);
}

/**
 * A producer, and a reader with a tenth of its rate. Returns how much memory this process and the
 * largest server gained.
 */
async function slowReader(log: LogHandle, bytes: number): Promise<{ growthMb: number; serverGrowthMb: number }> {
  say(`writing ${Math.round(bytes / megabyte)} MB past a slow reader`);
  const producer = log.producer();
  const large = Buffer.alloc(16_384, 'y');
  let written = 0;
  let read = 0;
  let isOver = false;
  const reading = log.read({ from: 'end', follow: true });
  const reader = (async () => {
    for await (const record of reading) {
      read += record.value.length;
      while (!isOver && read * 10 > written) await sleep(2);
      if (isOver) break;
    }
  })();
  await producer.append(large);
  const write = async (upTo: number): Promise<number> => {
    let most = 0;
    while (written < upTo) {
      await producer.ready;
      void producer.append(large);
      written += large.length;
      if (written % (512 * large.length) === 0) most = Math.max(most, process.memoryUsage.rss());
    }
    return most;
  };
  // Write first, so that memory that the engine reserves anyway is not counted.
  await write(Math.max(bytes / 20, 200 * megabyte));
  globalThis.gc?.();
  const [before, serversBefore] = [process.memoryUsage.rss(), await rssBytesOf(cluster.nodes)];
  const most = await write(written + bytes);
  const serversAfter = await rssBytesOf(cluster.nodes);
  await producer.close();
  isOver = true;
  await reading.close();
  await reader;
  const serverGrowth = Math.max(...serversAfter.map((after, at) => after - serversBefore[at]!));
  const inMegabytes = (growth: number): number => Math.max(0, Math.round(growth / megabyte));
  return { growthMb: inMegabytes(most - before), serverGrowthMb: inMegabytes(serverGrowth) };
}
