import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { sum } from '../../../scripts/kit/statistics.js';
import { librdkafkaSettingsOf, writeJavaSettings } from '../../cluster/kafka-access.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { peakRssMbOf } from '../../cluster/process-use.js';
import { connectSdk, sdkSettingsOf } from '../../cluster/sdk.js';
import { until, within } from '../../cluster/waiting.js';
import { javaProgram, pythonProgram } from '../../kafka-clients/installers.js';
import { type Counts, combine, isClean, textOf } from '../../load/checker.js';
import { ProducerProcess } from './producer-process.js';

export interface OverloadOutcome extends Counts {
  readonly acknowledged: number;
  /** Errors of Kafka's clients, also those that they retry, and failed appends of the SDK. */
  readonly refused: number;
  /** Campaigns for a new term, except for a group's first leader and for transfers. */
  readonly elections: number;
  /** Of the node with the highest. */
  readonly peakRssMb: number;
  readonly passed: boolean;
}

/** Time for the producers to fill their last topics. Kafka's give up a record after 5 minutes. */
const finishMsMax = 10 * 60_000;

/** Installs the clients, unless they are in the cache. Returns the commands that start them. */
export async function installOverloadClients(): Promise<Record<'java' | 'librdkafka', string[]>> {
  return {
    java: await javaProgram(pathOf('OverloadClient.java')),
    librdkafka: await pythonProgram(pathOf('overload_client.py')),
  };
}

/**
 * Lets four clients write as fast as they can, without any fault. Each fills one new topic after
 * another. Prints a line for each client.
 *
 * @param cleanups receives the functions that end what this one has started
 */
export async function runOverload(
  cluster: ProcessCluster,
  durationMs: number,
  cleanups: (() => Promise<void>)[],
): Promise<OverloadOutcome> {
  await cluster.untilAllVote();
  const commands = await commandsOf(cluster);
  const sdk = await connectSdk(cluster);
  cleanups.push(() => sdk.close());
  const electionsBefore = await electionsOf(cluster);
  const producers = Object.entries(commands).map(
    ([name, command]) => new ProducerProcess(name, command, { cluster, sdk }),
  );
  for (const producer of producers) cleanups.push(() => producer.kill());
  const untilMs = performance.now() + durationMs;
  const runs = Promise.all(producers.map((producer) => producer.run(untilMs)));
  const refusals = await within(durationMs + finishMsMax, 'the producers', runs);

  const counts: Counts[] = [];
  for (const [at, producer] of producers.entries()) counts.push(await judge(producer, refusals[at]!));
  const [ofSdk = 0, ...ofKafka] = refusals;
  const total = {
    acknowledged: sum(producers.map(acknowledgedBy)),
    ...combine(counts, sum),
    // The clients also count timeouts. The nodes also count errors that a client hides.
    refused: ofSdk + Math.max(sum(ofKafka), await kafkaErrorsOf(cluster)),
    elections: (await electionsOf(cluster)) - electionsBefore,
    peakRssMb: Math.max(...(await peakRssMbOf(cluster.nodes))),
  };
  await requireCountedElection(cluster);
  return { ...total, passed: isClean(total) && total.refused + total.elections === 0 };
}

/** By the client's name. The SDK is the first. */
async function commandsOf(cluster: ProcessCluster): Promise<Record<string, readonly string[]>> {
  const { java, librdkafka } = await installOverloadClients();
  const settings = librdkafkaSettingsOf(cluster);
  const node = [process.execPath, ...process.execArgv];
  return {
    sdk: [...node, pathOf('sdk-main.ts'), JSON.stringify(sdkSettingsOf(cluster))],
    librdkafka: [...librdkafka, JSON.stringify(settings)],
    kafkajs: [...node, pathOf('kafkajs-main.ts'), JSON.stringify(settings)],
    java: [...java, await writeJavaSettings(cluster)],
  };
}

function acknowledgedBy({ topics }: ProducerProcess): number {
  return sum([...topics.values()].map(({ ledger }) => ledger.acknowledged));
}

async function judge(producer: ProducerProcess, refused: number): Promise<Counts> {
  const { name, topics } = producer;
  const all: Counts[] = [];
  for (const topic of topics.values()) {
    // A batch that has timed out may have been stored after the first read.
    await topic.read();
    const { counts } = topic;
    if (!isClean(counts)) console.log(`${topic.name}: ${textOf(counts)}`);
    all.push(counts);
  }
  const total = combine(all, sum);
  console.log(
    `${name}: ${topics.size} topics, ${acknowledgedBy(producer)} acknowledged, ${textOf(total)}, ${refused} refused`,
  );
  return total;
}

/** Batches of Kafka's clients that the nodes have answered with an error. */
async function kafkaErrorsOf({ nodes }: ProcessCluster): Promise<number> {
  let count = 0;
  for (const { name, host, adminPort } of nodes) {
    const metrics = await (await fetch(`http://${host}:${adminPort}/metrics`)).text();
    for (const [line, value] of metrics.matchAll(/^commitlog_kafka_append_errors_total\S* (\S+)$/gm)) {
      console.log(`${name}: ${line}`);
      count += Number(value);
    }
  }
  return count;
}

/** Counts in the nodes' logs. The target of a transfer campaigns without a pre-vote. */
export async function electionsOf(cluster: ProcessCluster): Promise<number> {
  const logs = await Promise.all(cluster.nodes.map((node) => readFile(cluster.logPath(node), 'utf8')));
  return sum(logs.map((log) => log.match(/raft: candidate in term \d+ \(won the pre-vote\)/g)?.length ?? 0));
}

/** Kills a leader. If the nodes' message had changed, the count would otherwise always be 0. */
async function requireCountedElection(cluster: ProcessCluster): Promise<void> {
  const before = await electionsOf(cluster);
  await cluster.signal(await cluster.leader(), 'SIGKILL');
  await until('the election after a kill is counted', async () => (await electionsOf(cluster)) > before);
}

function pathOf(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url));
}
