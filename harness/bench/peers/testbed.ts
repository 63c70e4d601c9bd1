import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { stopOnInterrupt } from '../../cluster/interrupt.js';
import { ProcessCluster, type ProcessSettings } from '../../cluster/process-cluster.js';
import { processUseOf } from '../logs/process-use.js';
import { peakRssMbOf, resetPeakRss } from '../peak-rss.js';

const quietCores = 0.25;
const quietMs = 500;
const settleMsMax = 5000;

/** The three nodes of one system. The testbeds of a comparison run together, and take turns. */
export class Testbed {
  static readonly #all = new Set<Testbed>();
  static readonly #interrupted = new AbortController();

  readonly cluster: ProcessCluster;
  readonly #aborter = new AbortController();
  /** Aborts when the testbed stops. */
  readonly signal: AbortSignal = this.#aborter.signal;
  #stopped: Promise<void> | undefined;

  private constructor(cluster: ProcessCluster) {
    this.cluster = cluster;
  }

  /** Prepares certificates and ports. The system starts the processes. */
  static async create(settings: ProcessSettings, names: readonly string[] = ['n1', 'n2', 'n3']): Promise<Testbed> {
    Testbed.#interrupted.signal.throwIfAborted();
    const dir = await mkdtemp(join(tmpdir(), 'commitlog-peers-'));
    const testbed = new Testbed(await ProcessCluster.create(dir, names, settings));
    Testbed.#all.add(testbed);
    return testbed;
  }

  /**
   * Lets no process outlive this one, even if it ends by an unexpected error.
   *
   * @returns a signal that aborts on Ctrl-C
   */
  static stopWithProcess(): AbortSignal {
    stopOnInterrupt(() => {
      Testbed.#interrupted.abort();
      return Testbed.stopAll();
    });
    process.on('exit', () => {
      for (const testbed of Testbed.#all) {
        testbed.#aborter.abort();
        for (const node of testbed.cluster.running) node.process!.kill('SIGKILL');
      }
    });
    return Testbed.#interrupted.signal;
  }

  static async stopAll(): Promise<void> {
    await Promise.all([...Testbed.#all].map((testbed) => testbed.stop()));
  }

  /** Kills the processes, and removes their data. */
  stop(): Promise<void> {
    this.#aborter.abort();
    this.#stopped ??= this.cluster.stop().then(async () => {
      await rm(this.cluster.dir, { recursive: true, force: true });
      Testbed.#all.delete(this);
    });
    return this.#stopped;
  }

  /** Waits for the work that a load has left, so that the next load does not pay for it. */
  async settle(): Promise<void> {
    for (let waitedMs = 0; waitedMs < settleMsMax; waitedMs += quietMs) {
      const beforeMs = await this.#cpuMs();
      await sleep(quietMs);
      if ((await this.#cpuMs()) - beforeMs <= quietCores * quietMs) break;
    }
    await promisify(execFile)('sync', ['--file-system', this.cluster.dir]);
  }

  /** @returns a function that tells what the nodes have used since this call */
  async meter(): Promise<() => Promise<Usage>> {
    const others = [...Testbed.#all].filter((other) => other !== this);
    const othersMs = async (): Promise<number> => sum(await Promise.all(others.map((other) => other.#cpuMs())));
    await Promise.all(this.cluster.running.map(resetPeakRss));
    const beganMs = performance.now();
    const [ownBeforeMs, othersBeforeMs] = await Promise.all([this.#cpuMs(), othersMs()]);
    return async () => {
      this.checkNodes();
      const endMs = performance.now();
      const [ownAfterMs, othersAfterMs] = await Promise.all([this.#cpuMs(), othersMs()]);
      const cores = (cpuMs: number): number => Math.round((100 * cpuMs) / (endMs - beganMs)) / 100;
      return {
        serverCores: cores(ownAfterMs - ownBeforeMs),
        waitingCores: cores(othersAfterMs - othersBeforeMs),
        peakRssMb: Math.max(...(await Promise.all(this.cluster.nodes.map(peakRssMbOf)))),
      };
    };
  }

  /** @throws Error if the process of a node has ended */
  checkNodes(): void {
    const ended = this.cluster.nodes.find((node) => node.process === undefined);
    if (ended !== undefined) throw new Error(`the process of ${ended.name} has ended`);
  }

  async #cpuMs(): Promise<number> {
    return sum((await Promise.all(this.cluster.running.map(processUseOf))).map(({ cpuMs }) => cpuMs));
  }
}

export interface Usage {
  /** Of the three nodes together. */
  readonly serverCores: number;
  /** Of the nodes of all other systems, which wait for their turn. */
  readonly waitingCores: number;
  /** Of the node that had most. */
  readonly peakRssMb: number;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
