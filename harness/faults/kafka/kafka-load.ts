import { type ChildProcess, spawn } from 'node:child_process';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { logV1 } from '@commitlog/api';
import { isRunning, killProcess } from '../../cluster/child-process.js';
import { diesWithParent } from '../../cluster/isolation.js';
import { librdkafkaSettingsOf, writeJavaSettings } from '../../cluster/kafka-access.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { until } from '../../cluster/waiting.js';
import { javaProgram, pythonProgram } from '../../kafka-clients/installers.js';
import type { HistoryEvent } from '../history.js';
import { storedOn } from '../stored-log.js';

const topic = 'orders';
const logs = [0, 1, 2].map((partition) => `${topic}/${partition}`);

/** Installs the clients, unless they are in the cache. Returns the commands that start them. */
export async function installKafkaClients(): Promise<Record<'java' | 'librdkafka', string[]>> {
  const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
  return {
    java: await javaProgram(pathOf('FaultClient.java')),
    librdkafka: await pythonProgram(pathOf('fault_client.py')),
  };
}

/** A process with a producer and a consumer group, which have its name. */
interface Client {
  readonly name: string;
  readonly process: ChildProcess;
  /** By partition: when records were acknowledged, by `performance.now()`. */
  readonly acknowledgedAtMs: readonly number[][];
  /** By partition: the offset after the highest record that the group has received. */
  readonly consumedTo: number[];
  isFlushed: boolean;
}

/**
 * Kafka's clients for Java and librdkafka, which write and consume one topic.
 *
 * Each prints a line `acknowledged` or `consumed`, with partition, offset and value, for every
 * record. A value is the client's name, a dash and a rising number. After a line on standard input,
 * a client stops producing, and prints `flushed` once all its records are acknowledged. It exits if
 * a record fails.
 */
export class KafkaLoad {
  /** By the names of the logs. */
  readonly histories = new Map<string, HistoryEvent[]>(logs.map((log) => [log, []]));
  readonly #cluster: ProcessCluster;
  readonly #clients: Client[] = [];
  /** By partition: the offset after the highest acknowledged record. */
  readonly #acknowledgedTo = logs.map(() => 0);

  constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  /** Creates the topic, and resolves when all clients work. */
  async start(): Promise<void> {
    const cluster = this.#cluster;
    const sdk = await connectSdk(cluster);
    try {
      await sdk.partitioned(topic, logs.length, { replicas: 3 });
    } finally {
      await sdk.close();
    }
    const settings = librdkafkaSettingsOf(cluster);
    const { java, librdkafka } = await installKafkaClients();
    await this.#run('java', [...java, await writeJavaSettings(cluster)]);
    await this.#run('librdkafka', [...librdkafka, JSON.stringify(settings)]);
    await this.progress();
  }

  /**
   * Waits until each producer has a further record acknowledged in each partition, and each group
   * has received it.
   */
  async progress(): Promise<void> {
    const calledMs = performance.now();
    await this.#untilAll('has records acknowledged in every partition', ({ acknowledgedAtMs }) =>
      acknowledgedAtMs.every((times) => (times.at(-1) ?? 0) > calledMs),
    );
    await this.#untilConsumed();
  }

  /** The longest time after `sinceMs` without an acknowledgement, of any client and partition. */
  longestPauseMs(sinceMs: number): number {
    let longestMs = 0;
    for (const times of this.#clients.flatMap(({ acknowledgedAtMs }) => acknowledgedAtMs)) {
      for (let at = times.length - 1; at >= 0 && times[at]! > sinceMs; at -= 1) {
        longestMs = Math.max(longestMs, times[at]! - Math.max(times[at - 1] ?? 0, sinceMs));
      }
    }
    return longestMs;
  }

  /** The node that leads a partition. The number is taken modulo the number of partitions. */
  async leaderOf(partition: number): Promise<NodeProcess> {
    const log = logs[partition % logs.length]!;
    let leader: string | undefined;
    await until(`${log} has a leader`, async () => {
      const client = this.#cluster.client(await this.#cluster.leader(), logV1.LogDefinition);
      leader = (await client.getServers({ log }, { timeoutMs: 2000 })).servers.find(({ isLeader }) => isLeader)?.id;
      return leader !== undefined;
    });
    return this.#cluster.node(leader!);
  }

  /** Stops after all records are acknowledged and consumed. */
  async stop(): Promise<void> {
    for (const { process } of this.#clients) process.stdin!.write('stop\n');
    await this.#untilAll('has all its records acknowledged', ({ isFlushed }) => isFlushed);
    await this.#untilConsumed();
    await this.kill();
  }

  async kill(): Promise<void> {
    await Promise.all(this.#clients.map(({ process }) => killProcess(process)));
  }

  /** Adds to the history of each partition what the nodes store. */
  async collect(): Promise<void> {
    for (const [log, history] of this.histories) {
      for (const node of this.#cluster.nodes) {
        for (const event of await storedOn(this.#cluster, node, { log, from: 0 })) history.push(event);
      }
    }
  }

  async #run(name: string, command: readonly string[]): Promise<void> {
    const log = await open(this.#logPathOf(name), 'a');
    const [program, ...args] = [...diesWithParent, ...command, topic, `${logs.length}`];
    const process = spawn(program, args, { stdio: ['pipe', 'pipe', log.fd] });
    // The next wait reports that the process has ended.
    process.stdin!.on('error', () => {});
    const client = { name, process, acknowledgedAtMs: logs.map(() => []), consumedTo: logs.map(() => 0) };
    const added = this.#clients[this.#clients.push({ ...client, isFlushed: false }) - 1]!;
    createInterface({ input: process.stdout! }).on('line', (line) => this.#record(added, line));
    await log.close();
  }

  #record(client: Client, line: string): void {
    if (line === 'flushed') client.isFlushed = true;
    const match = /^(acknowledged|consumed) (\d+) (-?\d+) (.*)$/.exec(line);
    if (match === null) return;
    const [partition, offset, value] = [Number(match[2]), Number(match[3]), match[4]!];
    const history = this.histories.get(logs[partition]!)!;
    if (match[1] === 'consumed') {
      history.push({ kind: 'consumed', group: client.name, offset, value });
      client.consumedTo[partition] = Math.max(client.consumedTo[partition]!, offset + 1);
      return;
    }
    const number = Number(value.split('-')[1]);
    history.push({ kind: 'produced', client: client.name, number, value, ...(offset >= 0 && { offset }) });
    client.acknowledgedAtMs[partition]!.push(performance.now());
    this.#acknowledgedTo[partition] = Math.max(this.#acknowledgedTo[partition]!, offset + 1);
  }

  async #untilConsumed(): Promise<void> {
    const ends = [...this.#acknowledgedTo];
    await this.#untilAll(`has consumed the partitions up to ${ends.join(', ')}`, ({ consumedTo }) =>
      consumedTo.every((offset, partition) => offset >= ends[partition]!),
    );
  }

  /** @throws Error if a client has ended, or takes too long */
  async #untilAll(what: string, holds: (client: Client) => boolean): Promise<void> {
    const check = (): void => {
      const { name } = this.#clients.find(({ process }) => !isRunning(process)) ?? {};
      if (name !== undefined) throw new Error(`${name} has failed: see ${this.#logPathOf(name)}`);
    };
    for (const client of this.#clients) await until(`${client.name} ${what}`, () => holds(client), { check });
  }

  #logPathOf(name: string): string {
    return join(this.#cluster.dir, `${name}.log`);
  }
}
