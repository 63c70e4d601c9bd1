import { existsSync } from 'node:fs';
import { readdir, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { rounded } from '../../../scripts/kit/statistics.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { coreMeter } from '../../cluster/process-use.js';
import { within } from '../../cluster/waiting.js';
import { value } from '../records.js';
import { Driver } from './driver.js';
import { settle, startMeter, type Usage } from './meter.js';
import type { Case, Setup } from './plan.js';
import type { Client, System, Throughput } from './system.js';
import { type Pass, passMs, type WarmingSystem, type WarmUp } from './warm-up.js';

const startMsMax = 180_000;
/** Three replicas of a record, with its key and framing. */
const storedBytesPerRecord = 3 * (value.length + 32);

interface Circumstances extends Usage {
  /** Processor time of the three nodes together, and of the client's own process. */
  readonly cpuUsPerRecord: { readonly nodes: number; readonly client: number };
  /** Partitions that began to leave their carriers in the measured time. */
  readonly movedPartitions: number;
  readonly warmUp: WarmUp;
}

/** One measurement of one system. */
export type Slice<Figures> = Figures & Circumstances;

/** The nodes and the client of one system, with at most one log. */
export class RunningSystem<Figures extends Throughput> implements WarmingSystem {
  /** Each slice reports it. */
  warmUp: WarmUp = { seconds: 0, isLevel: false, recordsPerSecond: 0 };
  warmUpMsMin: number;
  readonly #cluster: ProcessCluster;
  readonly #client: Client<Figures>;
  #setup: Setup | undefined;

  private constructor(warmUpMsMin: number, cluster: ProcessCluster, client: Client<Figures>) {
    this.warmUpMsMin = warmUpMsMin;
    this.#cluster = cluster;
    this.#client = client;
  }

  static async start<Figures extends Throughput>(system: System<Client<Figures>>): Promise<RunningSystem<Figures>> {
    const cluster = await ProcessCluster.create(system.nodes);
    try {
      const client = await within(startMsMax, 'the start', system.start(cluster));
      return new RunningSystem(system.firstWarmUpMsMin ?? 0, cluster, client);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  async openLog(setup: Setup): Promise<void> {
    const startMs = performance.now();
    this.#setup = setup;
    await this.#client.open?.(setup.open);
    console.error(`${setup.title}: ready after ${Math.round(performance.now() - startMs)} ms`);
  }

  async pass(): Promise<Pass> {
    const { recordsPerSecond } = await this.#client.load(this.#setup!.fullSpeed, passMs);
    const [groups, { bavail, frsize }] = await Promise.all([this.#groups(), statfs(this.#cluster.dir)]);
    const diskLastsMs = (1000 * bavail * frsize) / (recordsPerSecond * storedBytesPerRecord);
    return { recordsPerSecond, groups, diskLastsMs };
  }

  /** Measures one slice on the open log. */
  async measure({ load, sliceMs, leadInMs, isCold }: Case): Promise<Slice<Figures>> {
    if (leadInMs !== undefined) await this.#client.load(load, leadInMs);
    const groupsBefore = await this.#groups();
    const { driver } = this.#client;
    const idleClients = [...Driver.running].filter((other) => other !== driver);
    const [readMeter, readClientCores] = await Promise.all([
      startMeter(this.#cluster, idleClients),
      coreMeter(driver === undefined ? [] : [driver]),
    ]);
    const figures = await this.#client.load(load, sliceMs);
    const [usage, clientCores] = await Promise.all([readMeter(), readClientCores()]);
    // The first appends create Raft groups, which are no moves.
    const movedPartitions = isCold ? 0 : Math.max(0, (await this.#groups()) - groupsBefore);
    if (figures.recordsPerSecond === 0) throw new Error('no record arrived in the measured time');
    const usPerRecord = (cores: number): number => rounded((1e6 * cores) / figures.recordsPerSecond, 1);
    const cpuUsPerRecord = { nodes: usPerRecord(usage.serverCores), client: usPerRecord(clientCores) };
    return { ...figures, ...usage, cpuUsPerRecord, movedPartitions, warmUp: this.warmUp };
  }

  /** Waits until every record has arrived, and no page waits for the disk. */
  async rest(): Promise<void> {
    await this.#client.drain?.();
    await settle(this.#cluster);
  }

  /** Without a log, a system has nothing to replicate, and no pages that wait for the disk. */
  async deleteLog(): Promise<void> {
    this.#cluster.checkRunning();
    await this.#client.close?.();
    await settle(this.#cluster);
    // A JVM compiles for minutes, but only once.
    this.warmUpMsMin = 0;
  }

  stop(): Promise<void> {
    return this.#cluster.stop();
  }

  /** A node of Commitlog has a directory for each Raft group. Other systems have none. */
  async #groups(): Promise<number> {
    const directory = join(this.#cluster.dataDir(this.#cluster.nodes[0]!.name), 'logs');
    return existsSync(directory) ? (await readdir(directory)).length : 0;
  }
}
