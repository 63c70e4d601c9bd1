/** The servers of Commitlog and of Kafka, and the Java client that can drive both. */
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Properties, writeJavaSettings } from '../../cluster/kafka-access.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { runTool } from '../../tools/cache.js';
import { kafkaClassPath, prepareKafka, startKafka } from '../../tools/kafka.js';
import { Driver } from './driver.js';
import { type Client, clientIn, type System, type Throughput } from './system.js';

/** A system without a client. */
export type Servers = System<void>;

/** This checkout. */
export const root: string = fileURLToPath(new URL('../../..', import.meta.url));
const javaSources = fileURLToPath(new URL('../java', import.meta.url));

export function kafkaServers(properties: Properties = {}): Servers {
  return { firstWarmUpMsMin: 300_000, prepare: prepareKafka, start: (cluster) => startKafka(cluster, { properties }) };
}

/** The nodes of a checkout's build. */
export function commitlogServers(checkout: string, flags: readonly string[] = []): Servers {
  const program = resolve(checkout, 'dist/lib/main.js');
  return {
    nodes: { program: [program, 'agent'], hasDefaultTiming: true, flags },
    async prepare() {
      if (existsSync(program)) return undefined;
      throw new Error(`expected a build at ${program}: run \`npm run prepare\` in that checkout`);
    },
    async start(cluster) {
      await cluster.startAll();
      await cluster.untilAllVote();
    },
  };
}

/** @param benchmark chooses the load in KafkaDriver.java */
export function byJavaClient<Figures extends Throughput>(
  servers: Servers,
  benchmark: 'everyday' | 'peers' | 'pipeline' | 'transactions',
): System<Client<Figures>> {
  return {
    ...(servers.nodes && { nodes: { ...servers.nodes, hasKafka: true } }),
    firstWarmUpMsMin: servers.firstWarmUpMsMin ?? 60_000,
    prepare: async () => (await servers.prepare()) ?? (await prepareKafka()),
    async start(cluster) {
      await servers.start(cluster);
      return clientIn(new Driver([...(await compiledDriver(cluster)), benchmark], cluster.stopped));
    },
  };
}

/** The command of the Java driver, on a JVM with default settings. */
async function compiledDriver(cluster: ProcessCluster): Promise<string[]> {
  const classes = join(cluster.dir, 'classes');
  const classPath = `${await kafkaClassPath()}${delimiter}${classes}`;
  await runTool(['javac', '-cp', classPath, '-d', classes, ...(await readdir(javaSources))], javaSources);
  // Without this flag, loading the library of LZ4 or zstd prints a warning.
  return [
    'java',
    '--enable-native-access=ALL-UNNAMED',
    '-cp',
    classPath,
    'KafkaDriver',
    await writeJavaSettings(cluster),
  ];
}
