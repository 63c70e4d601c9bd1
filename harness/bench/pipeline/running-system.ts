import type { ProcessCluster } from '../../cluster/process-cluster.js';
import type { Driver } from '../comparison/driver.js';
import { settle, startMeter } from '../comparison/meter.js';
import type { Started } from '../comparison/system.js';
import type { Case } from './flags.js';
import type { Delivery, Round } from './report.js';

const openMsMax = 180_000;
const answerMsMax = 60_000;

/** The nodes and the driver of one system, with at most one log. */
export class RunningSystem {
  readonly #cluster: ProcessCluster;
  readonly #driver: Driver;
  #logsCreated = 0;
  #partitions: number | undefined;

  constructor({ cluster, client }: Started<Driver>) {
    this.#cluster = cluster;
    this.#driver = client;
  }

  /** Consecutive cases with the same number of partitions use the same log. */
  async run({ partitions, rate }: Case, leadInMs: number, measuredMs: number): Promise<Round> {
    if (partitions !== this.#partitions) {
      await this.deleteLog();
      this.#partitions = partitions;
      const startMs = performance.now();
      await this.#driver.ask(`open pipeline-${++this.#logsCreated} ${partitions}`, openMsMax);
      console.error(`${partitions} new partitions were in use after ${Math.round(performance.now() - startMs)} ms`);
      await settle(this.#cluster);
    }
    await this.#driver.ask(`run ${rate} ${leadInMs} ${measuredMs}`, leadInMs + answerMsMax);
    const readMeter = await startMeter(this.#cluster);
    await this.#driver.nextAnswer(measuredMs + answerMsMax);
    const usage = await readMeter();
    return { ...(await this.#driver.nextAnswer<Delivery>(answerMsMax)), ...usage };
  }

  /** Without a log, a system has nothing to replicate, and no pages that wait for the disk. */
  async deleteLog(): Promise<void> {
    if (this.#partitions === undefined) return;
    this.#partitions = undefined;
    this.#cluster.checkRunning();
    await this.#driver.ask('close', answerMsMax);
    await settle(this.#cluster);
  }

  stop(): Promise<void> {
    return this.#cluster.stop();
  }
}
