import { Driver } from '../peers/driver.js';
import { within } from '../peers/serving.js';
import { Testbed } from '../peers/testbed.js';
import type { Case } from './flags.js';
import type { Delivery, Round } from './report.js';
import type { PipelineSystem } from './systems.js';

const startMsMax = 180_000;
const answerMsMax = 60_000;

/** The nodes and the driver of one system, with at most one log. */
export class RunningSystem {
  readonly #testbed: Testbed;
  readonly #driver: Driver;
  #logsCreated = 0;
  #partitions: number | undefined;

  private constructor(testbed: Testbed, command: readonly string[]) {
    this.#testbed = testbed;
    this.#driver = new Driver(command, testbed.signal);
  }

  static async start(system: PipelineSystem): Promise<RunningSystem> {
    const testbed = await Testbed.create(system.nodes);
    try {
      return new RunningSystem(testbed, await within(startMsMax, 'the start', system.start(testbed)));
    } catch (error) {
      await testbed.stop();
      throw error;
    }
  }

  /** Consecutive cases with the same number of partitions use the same log. */
  async run({ partitions, rate }: Case, leadInMs: number, measuredMs: number): Promise<Round> {
    if (partitions !== this.#partitions) {
      await this.deleteLog();
      this.#partitions = partitions;
      const startMs = performance.now();
      await this.#driver.ask(`open pipeline-${++this.#logsCreated} ${partitions}`, startMsMax);
      console.error(`${partitions} new partitions were in use after ${Math.round(performance.now() - startMs)} ms`);
      await this.#testbed.settle();
    }
    await this.#driver.ask(`run ${rate} ${leadInMs} ${measuredMs}`, leadInMs + answerMsMax);
    const readMeter = await this.#testbed.meter();
    await this.#driver.nextAnswer(measuredMs + answerMsMax);
    const usage = await readMeter();
    return { ...(await this.#driver.nextAnswer<Delivery>(answerMsMax)), ...usage };
  }

  /** Without a log, a system has nothing to replicate, and no pages that wait for the disk. */
  async deleteLog(): Promise<void> {
    if (this.#partitions === undefined) return;
    this.#partitions = undefined;
    this.#testbed.checkNodes();
    await this.#driver.ask('close', answerMsMax);
    await this.#testbed.settle();
  }

  stop(): Promise<void> {
    return this.#testbed.stop();
  }
}
