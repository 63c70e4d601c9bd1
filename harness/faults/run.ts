import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createS3Server } from '@commitlog/bucket/test-server';
import { showProgress } from '../../scripts/kit/output.js';
import { percentile } from '../../scripts/kit/statistics.js';
import { isIsolated } from '../cluster/isolation.js';
import { Network } from '../cluster/network.js';
import { installedProgram, ProcessCluster } from '../cluster/process-cluster.js';
import { programOf, runnableRelease } from '../upgrade/release.js';
import type { BucketSetup } from './bucket/bucket.js';
import { CompactedLoad } from './compaction/compacted-load.js';
import { LoopDisks } from './disk.js';
import { DiskThrottle } from './disk-throttle.js';
import type { HistoryEvent } from './history.js';
import { judge } from './judge.js';
import { KafkaLoad } from './kafka/kafka-load.js';
import { RecordedLoad } from './recorded-load.js';
import { type AnyScenario, type Figures, needsOf, type RunOptions, type Stage } from './stage.js';
import { TraceRecorder } from './trace-recorder.js';

const writersDefault = 8;
const recordsPerBatch = 10;
/** Acknowledged before each cycle, and after each disturbance. */
const recordsBetween = 100;
const diskMebibytesDefault = 96;
/** Small segments, so that each node has sealed ones. */
const agentFlags = ['--segment-max-bytes', '1 MiB'];

export interface Outcome extends Figures {
  readonly name: string;
}

interface CyclesOutcome extends Outcome {
  readonly cycles: number;
  readonly acknowledged: number;
  readonly lost: number;
  readonly duplicated: number;
  /** Deleted keys that a node or a table had again. Only with a compacted log. */
  readonly revived?: number;
  /** See `Stage.disturb`. */
  readonly recoveryMs: { readonly p50: number; readonly p99: number; readonly max: number };
}

/** Undoes what a scenario has set up, in reverse order: processes, mounts, namespaces, files. */
const cleanups: (() => Promise<void>)[] = [];

let isInterrupted = false;

/** Removes all that the current scenario has set up. The process must exit afterwards. */
export async function interrupt(): Promise<void> {
  isInterrupted = true;
  await cleanUp();
}

async function cleanUp(): Promise<void> {
  for (let undo = cleanups.pop(); undo !== undefined; undo = cleanups.pop()) {
    await undo().catch((error: unknown) => console.error('cannot clean up:', error));
  }
}

/**
 * Runs a scenario on a new cluster, and judges what its clients and nodes have seen. The directory
 * of a failed run is kept.
 *
 * @throws Error when the scenario does not reach its end
 */
export async function runScenario(scenario: AnyScenario, options: RunOptions): Promise<Outcome | CyclesOutcome> {
  const { name } = scenario;
  const dir = await mkdtemp(join(tmpdir(), `commitlog-${name}-`));
  let isKept = options.keep;
  cleanups.push(async () => {
    if (!isKept) await rm(dir, { recursive: true, force: true });
  });
  let recorder: TraceRecorder | undefined;
  try {
    const { cluster, disks, network, bucket, throttle } = await createCluster(scenario, dir);
    recorder = new TraceRecorder(cluster.nodes);
    await cluster.startAll();
    if ('run' in scenario) {
      const outcome = await scenario.run({ cluster, disks, network, bucket, throttle, options, cleanups });
      isKept ||= !outcome.passed;
      if (isKept) console.log(`${name}: its files are in ${dir}`);
      return { name, ...outcome };
    }
    const { isSdk, hasReaders, writers = writersDefault } = scenario;
    const load = await RecordedLoad.onDefault(cluster, { writers, recordsPerBatch, isSdk, hasReaders });
    const manyLogs = scenario.logs === undefined ? undefined : await startManyLogs(cluster, scenario.logs);
    const kafka = scenario.hasKafka && (await startKafka(cluster));
    const compacted = scenario.hasCompaction && (await startCompacted(cluster));
    const recoveries: number[] = [];
    const disturb: Stage['disturb'] = async (change) => {
      const beganMs = performance.now();
      await change();
      await load.acknowledge(recordsBetween);
      await kafka?.progress();
      recoveries.push((kafka ?? load).longestPauseMs(beganMs));
    };
    const disturbAppends: Stage['disturbAppends'] = async (change) => {
      // grpc-js formats a stack trace for each failed call. Parsing the source maps of this program
      // for that would delay the writers by tens of milliseconds.
      process.setSourceMapsEnabled(false);
      const beganMs = performance.now();
      try {
        await change();
        await load.acknowledge(recordsBetween);
        await manyLogs?.acknowledgeAll();
      } finally {
        process.setSourceMapsEnabled(true);
      }
      recoveries.push(Math.max(load.longestAppendMs(beganMs), manyLogs?.longestAppendMs(beganMs) ?? 0));
    };
    const cycles = options.cycles ?? scenario.cycles;
    for (let cycle = 1; cycle <= cycles; cycle += 1) {
      showProgress(`${name}: cycle ${cycle} of ${cycles}, ${load.acknowledged} records acknowledged`);
      await load.acknowledge(recordsBetween);
      await scenario.cycle({
        number: cycle,
        cluster,
        load,
        disturb,
        disturbAppends,
        ...(manyLogs && { manyLogs }),
        ...(kafka && { kafka }),
        ...(compacted && { compacted }),
        ...(disks && { disks }),
        ...(network && { network }),
        ...(throttle && { throttle }),
      });
    }
    const missingRecords = options.recordsMin - load.acknowledged - (compacted?.acknowledged ?? 0);
    if (missingRecords > 0) await load.acknowledge(missingRecords, 600_000);
    await Promise.all([load.stop(), manyLogs?.stop(), kafka?.stop()]);
    await load.collect();
    await manyLogs?.collect();
    await kafka?.collect();
    const histories = new Map([...load.histories, ...(manyLogs?.histories ?? []), ...(kafka?.histories ?? [])]);
    const ofHistories = await judgeAll(histories, dir, options.keep);
    const total = compacted === undefined ? ofHistories : await compacted.finish(ofHistories);
    isKept ||= !total.passed;
    if (!total.passed) console.log(await recorder.leave(name, join(dir, 'timeline.html')));
    return { name, cycles, ...total, recoveryMs: quantilesOf(recoveries) };
  } catch (error) {
    // The process is about to exit.
    if (isInterrupted) return await new Promise<never>(() => {});
    isKept = true;
    console.log(`${name}: its files are in ${dir}`);
    if (recorder !== undefined) console.log(await recorder.leave(name, join(dir, 'timeline.html')));
    throw error;
  } finally {
    showProgress('');
    recorder?.stop();
    await cleanUp();
  }
}

async function startManyLogs(cluster: ProcessCluster, count: number): Promise<RecordedLoad> {
  await cluster.untilAllAreMembers();
  return await RecordedLoad.onManyLogs(cluster, count);
}

async function startKafka(cluster: ProcessCluster): Promise<KafkaLoad> {
  const load = new KafkaLoad(cluster);
  cleanups.push(() => load.kill());
  await load.start();
  return load;
}

async function startCompacted(cluster: ProcessCluster): Promise<CompactedLoad> {
  const load = await CompactedLoad.create(cluster);
  cleanups.push(() => load.stop());
  await load.start();
  return load;
}

/** Judges each log. The histories of those that fail, or all with `keep`, are written to `dir`. */
async function judgeAll(histories: ReadonlyMap<string, readonly HistoryEvent[]>, dir: string, keep: boolean) {
  const total = { acknowledged: 0, lost: 0, duplicated: 0, passed: true };
  for (const [log, history] of histories) {
    const { acknowledged, lost, duplicated, passed, problems } = judge(history);
    total.acknowledged += acknowledged;
    total.lost += lost;
    total.duplicated += duplicated;
    total.passed &&= passed;
    if (passed && !keep) continue;
    const file = join(dir, log === 'default' ? 'history.ndjson' : `history-${log.replaceAll('/', '-')}.ndjson`);
    await writeFile(file, history.map((event) => `${JSON.stringify(event)}\n`).join(''));
    console.log([file, ...problems].join('\n'));
  }
  return total;
}

/** Nodes that do not run yet, on disks of their own if the scenario needs them. */
async function createCluster(scenario: AnyScenario, dir: string) {
  const { logs, release, hasKafka = false, flags = [], diskMebibytes = diskMebibytesDefault } = scenario;
  const nodeNames = logs === undefined ? ['n1', 'n2', 'n3'] : ['n1', 'n2', 'n3', 'n4', 'n5'];
  const program = release === undefined ? installedProgram : programOf(await runnableRelease(release));
  const disks = needsOf(scenario).includes('disks')
    ? await LoopDisks.make(join(dir, 'disks'), nodeNames, diskMebibytes)
    : undefined;
  if (disks !== undefined) cleanups.push(() => disks.remove());
  const network = isIsolated ? await Network.create(join(dir, 'network')) : undefined;
  if (network !== undefined) cleanups.push(() => network.close());
  const bucket = needsOf(scenario).includes('bucket') ? await createBucket(diskMebibytes) : undefined;
  const throttle = needsOf(scenario).includes('throttle') ? await DiskThrottle.build(dir) : undefined;
  const cluster = await ProcessCluster.create({
    dir,
    nodes: nodeNames.length,
    hasKafka,
    program,
    flags: [...agentFlags, ...flags],
    ...(disks && { dataDir: (name: string) => join(disks.of({ name }).path, 'data') }),
    ...(bucket && { hasKafka: true, flags: ['--archive-url', bucket.url], environment: bucket.server.environment }),
    ...scenario.settings,
    ...(throttle && { environment: throttle.environment }),
    // The bucket is on loopback, which nodes in namespaces of their own cannot reach.
    ...(network && !bucket && { placeOf: (name: string) => network.placeOf(name) }),
  });
  cleanups.push(() => cluster.stop());
  // A process that waits for a frozen disk cannot be killed.
  if (disks !== undefined) cleanups.push(() => disks.thaw());
  return { cluster, disks, network, bucket, throttle };
}

async function createBucket(diskMebibytes: number): Promise<BucketSetup> {
  const server = await createS3Server();
  cleanups.push(() => server.close());
  return { server, url: server.newUrl(), diskBytes: diskMebibytes * 2 ** 20 };
}

function quantilesOf(values: readonly number[]): CyclesOutcome['recoveryMs'] {
  const at = (percent: number): number => Math.round(percentile(values, percent));
  return { p50: at(50), p99: at(99), max: at(100) };
}
