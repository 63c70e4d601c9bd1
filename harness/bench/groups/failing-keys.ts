import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Commitlog } from '@commitlog/client';
import { type LatencySummary, rounded } from '../../../scripts/kit/statistics.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { coreMeter } from '../../cluster/process-use.js';
import { installedSdk, sdkSettingsOf } from '../../cluster/sdk.js';
import { until } from '../../cluster/waiting.js';
import { Driver } from '../comparison/driver.js';

const logs = Array.from({ length: 100 }, (_, at) => `failing/${at}`);
/** Among 100 logs, each has room for 1,000 unfinished keys. One is left for healthy jobs. */
const keys = Array.from({ length: 999 }, (_, at) => `key ${at}`);
const sliceMs = 15_000;
/** Time between two jobs of the healthy groups. */
const jobEveryMs = 20;
const commandMsMax = 60_000;

interface Slice {
  /** What the entries of the system group take on one node. */
  readonly storeBytesPerSecond: number;
  readonly serverCores: number;
  /** From the call of `append` to the handler of a healthy group, by where its worker runs. */
  readonly otherProcess: LatencySummary;
  readonly sameProcess: LatencySummary;
}

/** Measures two healthy groups, while a third one has 999 failing keys in each of 100 logs. */
export class FailingKeys {
  readonly #cluster: ProcessCluster;
  readonly #client: Commitlog;
  readonly #failing: Driver;
  readonly #other: Driver;

  constructor(cluster: ProcessCluster, client: Commitlog) {
    this.#cluster = cluster;
    this.#client = client;
    const program = fileURLToPath(new URL('failing-worker.mjs', import.meta.url));
    const command = [process.execPath, program, installedSdk, JSON.stringify(sdkSettingsOf(cluster))];
    this.#failing = new Driver([...command, 'same-process'], cluster.stopped);
    this.#other = new Driver([...command, 'other-process'], cluster.stopped);
  }

  async measure(say: (text: string) => void): Promise<Record<string, Slice>> {
    const client = this.#client;
    for (const log of [...logs, 'healthy']) await client.logs.create(log);
    for (const log of logs)
      await client.log(log).appendBatch(keys.map((key) => ({ key, value: Buffer.from('fails') })));
    await Promise.all([this.#failing, this.#other].map((driver) => driver.ask('startHealthy', commandMsMax)));
    await this.#slice(sliceMs / 3);
    const slices: Record<string, Slice> = {};
    const add = async (name: string, busyLogs: readonly string[] = []): Promise<void> => {
      slices[name] = await this.#slice(sliceMs, busyLogs);
      say(`${name}: ${JSON.stringify(slices[name])}`);
    };
    await add('without');
    await this.#startFailing('waiting');
    await add('waiting');
    await this.#startFailing('retrying');
    await add('retrying');
    await add('mixed', logs);
    return slices;
  }

  /** Replaces the failing group. Resolves when the cluster has stored all its keys as waiting. */
  async #startFailing(group: 'waiting' | 'retrying'): Promise<void> {
    await this.#failing.ask(group, commandMsMax);
    const isStored = async (): Promise<boolean> => {
      const described = (await this.#client.groups.describe(group)).logs;
      return described.filter(({ waitingLanes = 0 }) => waitingLanes >= 0.99 * keys.length).length === logs.length;
    };
    await until('all keys wait', isStored, { timeoutMs: commandMsMax });
  }

  /** @param busyLogs get a job that succeeds, each about once a second */
  async #slice(durationMs: number, busyLogs: readonly string[] = []): Promise<Slice> {
    const cluster = this.#cluster;
    const storedBytes = async (): Promise<number> =>
      (await cluster.gauges(cluster.nodes[0]!)).commitlog_store_written_bytes_total!;
    const latencies = () =>
      Promise.all([this.#other, this.#failing].map((driver) => driver.ask<LatencySummary>('latencies', commandMsMax)));
    const bytesBefore = await storedBytes();
    await latencies();
    const [usedCores, beganMs] = [await coreMeter(cluster.nodes), performance.now()];
    const appends: Promise<unknown>[] = [];
    for (let turn = 0; performance.now() < beganMs + durationMs; turn += 1) {
      appends.push(this.#client.log('healthy').append(Buffer.from(`${performance.timeOrigin + performance.now()}`)));
      for (const log of busyLogs.filter((_, at) => (at - turn) % (1000 / jobEveryMs) === 0))
        appends.push(this.#client.log(log).append(Buffer.from('succeeds'), { key: 'healthy' }));
      await sleep(jobEveryMs);
    }
    await Promise.all(appends);
    const [otherProcess, sameProcess] = await latencies();
    const serverCores = rounded(await usedCores(), 2);
    const seconds = (performance.now() - beganMs) / 1000;
    const storeBytesPerSecond = Math.round(((await storedBytes()) - bytesBefore) / seconds);
    return { storeBytesPerSecond, serverCores, otherProcess: otherProcess!, sameProcess: sameProcess! };
  }
}
