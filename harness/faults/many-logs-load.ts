import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { logsV1, logV1 } from '@commitlog/api';
import type { Commitlog } from '@commitlog/client';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk } from '../cluster/sdk.js';
import { until } from '../cluster/waiting.js';
import type { HistoryEvent } from './history.js';
import { storedOn } from './stored-log.js';

/** Longer than any fault lasts. */
const deadlineMs = 120_000;
/** Every tenth log is busy. The others have time to fall asleep between two appends. */
const pauseMsOf = (at: number): number => (at % 10 === 0 ? 50 : 4000 + at * 20);

/** An application with a writer and a reader for each of many logs. It records what they see. */
export class ManyLogsLoad {
  /** By the names of the logs. */
  readonly histories = new Map<string, HistoryEvent[]>();
  readonly #cluster: ProcessCluster;
  readonly #sdk: Commitlog;
  readonly #abort = new AbortController();
  readonly #working: Promise<void>[] = [];
  /** For each log, when its newest acknowledged append began, by `performance.now()`. */
  readonly #newestStartMs = new Map<string, number>();
  #failure: { readonly error: unknown } | undefined;

  private constructor(cluster: ProcessCluster, sdk: Commitlog) {
    this.#cluster = cluster;
    this.#sdk = sdk;
    setMaxListeners(0, this.#abort.signal);
  }

  /** Creates logs with three replicas, and resolves when each has a record. */
  static async start(cluster: ProcessCluster, count: number): Promise<ManyLogsLoad> {
    const load = new ManyLogsLoad(cluster, await connectSdk(cluster, { deadlineMs }));
    for (let at = 0; at < count; at += 1) {
      const log = `logs/${at}`;
      await load.#sdk.logs.create(log, { replicas: 3 });
      load.histories.set(log, []);
      load.#work(load.#append(log, pauseMsOf(at)));
      load.#work(load.#read(log));
    }
    await load.acknowledgeAll();
    return load;
  }

  /** Waits until every log has acknowledged an append that began after this call. */
  async acknowledgeAll(): Promise<void> {
    const calledMs = performance.now();
    const hasAppended = (log: string): boolean => (this.#newestStartMs.get(log) ?? 0) >= calledMs;
    const isDone = async () => this.#failure !== undefined || [...this.histories.keys()].every(hasAppended);
    await until('every log takes an append', isDone);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** The longest time that an append took which was acknowledged after `sinceMs`. */
  longestAppendMs(sinceMs: number): number {
    let longestMs = 0;
    for (const event of [...this.histories.values()].flat()) {
      if (event.kind !== 'append' || event.endMs < sinceMs) continue;
      longestMs = Math.max(longestMs, event.endMs - event.startMs);
    }
    return longestMs;
  }

  /** The node that leads most of the logs. */
  async busiestLeader(): Promise<NodeProcess> {
    const client = this.#cluster.client(await this.#cluster.leader(), logV1.LogDefinition);
    const answers = await Promise.all([...this.histories.keys()].map((log) => client.getServers({ log })));
    const leaders = answers.flatMap(({ servers }) => servers.filter(({ isLeader }) => isLeader));
    const ledBy = ({ name }: NodeProcess): number => leaders.filter(({ id }) => id === name).length;
    return this.#cluster.running.toSorted((one, other) => ledBy(other) - ledBy(one))[0]!;
  }

  /** Stops after each writer's current append is acknowledged. */
  async stop(): Promise<void> {
    this.#abort.abort();
    await Promise.all(this.#working);
    await this.#sdk.close();
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Adds to the history of each log what its replicas store. */
  async collect(): Promise<void> {
    const cluster = this.#cluster;
    const catalog = cluster.client(await cluster.leader(), logsV1.LogsDefinition);
    for (const [log, history] of this.histories) {
      const { replicas } = await catalog.describeLog({ log });
      if (replicas.length < 3) throw new Error(`${log}: expected three replicas, found ${replicas.length}`);
      for (const { nodeId } of replicas) {
        for (const event of await storedOn(cluster, cluster.node(nodeId), { log, from: 0 })) history.push(event);
      }
    }
  }

  /** The SDK must not report an error: it retries until its deadline. */
  #work(work: Promise<void>): void {
    this.#working.push(
      work.catch((error: unknown) => {
        this.#failure ??= { error };
      }),
    );
  }

  async #append(log: string, pauseMs: number): Promise<void> {
    const { signal } = this.#abort;
    const writer = this.#sdk.log(log);
    for (let number = 0; !signal.aborted; number += 1) {
      const value = `${log} ${number}`;
      const startMs = performance.now();
      const { offset } = await writer.append(Buffer.from(value));
      const endMs = performance.now();
      const outcome = 'acknowledged';
      this.histories.get(log)!.push({ kind: 'append', client: 'writer', value, startMs, endMs, outcome, offset });
      this.#newestStartMs.set(log, startMs);
      await sleep(pauseMs, undefined, { signal }).catch(() => {});
    }
  }

  async #read(log: string): Promise<void> {
    const { signal } = this.#abort;
    try {
      for await (const { offset, value } of this.#sdk.log(log).read({ from: 'start', follow: true, signal })) {
        this.histories.get(log)!.push({ kind: 'read', reader: 'reader', offset, value: Buffer.from(value).toString() });
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}
