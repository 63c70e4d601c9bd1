import { existsSync } from 'node:fs';
import { readdir, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { rounded } from '../../../scripts/kit/statistics.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { coreMeter } from '../../cluster/process-use.js';
import { Driver } from '../comparison/driver.js';
import { settle, startMeter } from '../comparison/meter.js';
import type { Started } from '../comparison/system.js';
import { coldMs, type Flags, type Rate, type Setup } from './flags.js';
import type { Delivery, Slice } from './report.js';
import type { PipelineSystem } from './systems.js';
import { type Pass, passMs, valueBytes, type WarmingSystem, type WarmUp } from './warm-up.js';

const openMsMax = 300_000;
const answerMsMax = 120_000;
/** Three replicas of a record, with its key and framing. */
const storedBytesPerRecord = 3 * (valueBytes + 32);

/** The nodes and the driver of one system, with at most one log. */
export class RunningSystem implements WarmingSystem {
  /** Each slice reports it. */
  warmUp: WarmUp = { seconds: 0, isLevel: false, recordsPerSecond: 0 };
  readonly #flags: Flags;
  readonly #system: PipelineSystem;
  readonly #cluster: ProcessCluster;
  readonly #driver: Driver;
  #logsCreated = 0;

  constructor(flags: Flags, system: PipelineSystem, { cluster, client }: Started<Driver>) {
    this.#flags = flags;
    this.#system = system;
    this.#cluster = cluster;
    this.#driver = client;
  }

  /** A JVM compiles for minutes, but only once. */
  get warmUpMsMin(): number {
    return this.#logsCreated === 1 ? this.#system.firstWarmUpMsMin : 0;
  }

  async openLog({ partitions, clients = 0 }: Setup): Promise<void> {
    const startMs = performance.now();
    await this.#driver.ask(`open pipeline-${++this.#logsCreated} ${partitions} ${clients}`, openMsMax);
    console.error(`${partitions} new partitions were in use after ${Math.round(performance.now() - startMs)} ms`);
  }

  async pass(): Promise<Pass> {
    const { recordsPerSecond } = await this.#load(0, passMs);
    const [groups, { bavail, bsize }] = await Promise.all([this.#groups(), statfs(this.#cluster.dir)]);
    const diskLastsMs = (1000 * bavail * bsize) / (recordsPerSecond * storedBytesPerRecord);
    return { recordsPerSecond, groups, diskLastsMs };
  }

  /** Measures a rate on the open log, after a lead-in that fills the pipeline. */
  async measure(rate: Rate, measuredMs: number): Promise<Slice> {
    await this.#load(rate, 1000 * this.#flags.leadIn);
    return await this.#slice(rate, measuredMs);
  }

  /** Creates a log, and measures from its first append, without a warm-up or a lead-in. */
  async measureCold(setup: Setup): Promise<Slice> {
    await this.openLog(setup);
    // The first appends create Raft groups, which are no moves.
    return { ...(await this.#slice(0, coldMs)), movedPartitions: 0 };
  }

  /** Waits until every record has arrived, and no page waits for the disk. */
  async rest(): Promise<void> {
    await this.#driver.ask('drain', answerMsMax);
    await settle(this.#cluster);
  }

  /** Without a log, a system has nothing to replicate, and no pages that wait for the disk. */
  async deleteLog(): Promise<void> {
    this.#cluster.checkRunning();
    await this.#driver.ask('close', answerMsMax);
    await settle(this.#cluster);
  }

  stop(): Promise<void> {
    return this.#cluster.stop();
  }

  async #slice(rate: Rate, measuredMs: number): Promise<Slice> {
    const groupsBefore = await this.#groups();
    const idleClients = [...Driver.running].filter((driver) => driver !== this.#driver);
    const [readMeter, readClientCores] = await Promise.all([
      startMeter(this.#cluster, idleClients),
      coreMeter([this.#driver]),
    ]);
    const delivery = await this.#load(rate, measuredMs);
    const [usage, clientCores] = await Promise.all([readMeter(), readClientCores()]);
    const movedPartitions = Math.max(0, (await this.#groups()) - groupsBefore);
    if (delivery.recordsPerSecond === 0) throw new Error('no record arrived in the measured time');
    const usPerRecord = (cores: number): number => rounded((1e6 * cores) / delivery.recordsPerSecond, 1);
    const cpuUsPerRecord = { nodes: usPerRecord(usage.serverCores), client: usPerRecord(clientCores) };
    return { ...delivery, ...usage, cpuUsPerRecord, movedPartitions, warmUp: this.warmUp };
  }

  #load(rate: Rate, ms: number): Promise<Delivery> {
    return this.#driver.ask(`load ${rate} ${ms}`, ms + answerMsMax);
  }

  /** A node of Commitlog has a directory for each Raft group. Kafka has no such directory. */
  async #groups(): Promise<number> {
    const directory = join(this.#cluster.dataDir(this.#cluster.nodes[0]!.name), 'logs');
    return existsSync(directory) ? (await readdir(directory)).length : 0;
  }
}
