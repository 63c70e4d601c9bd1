import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { freePorts } from '@commitlog/runtime/node';
import type { ProcessSettings } from '../../cluster/process-cluster.js';
import { javaClientArgs, kafka, startKafka } from '../peers/kafka.js';
import type { System } from '../peers/system.js';
import type { Testbed } from '../peers/testbed.js';
import type { SystemName } from './flags.js';

/** Servers, and a driver with the commands of sdk-driver.ts. */
export interface PipelineSystem extends Pick<System, 'prepare'> {
  readonly nodes: ProcessSettings;
  /** Starts the servers, and returns the command line of the driver. */
  start(testbed: Testbed): Promise<readonly string[]>;
}

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

/** @param baseline another checkout of Commitlog */
export function systemOf(name: SystemName, baseline: string | undefined): PipelineSystem {
  switch (name) {
    case 'commitlog':
      return commitlogOf(pathOf('../../..'));
    case 'commitlogByKafka':
      return byKafka(commitlogOf(pathOf('../../..')));
    case 'baseline':
      return commitlogOf(baseline!);
    case 'kafka':
      return {
        nodes: {},
        prepare: (signal) => kafka.prepare(signal),
        async start({ cluster, signal }) {
          await startKafka(cluster, signal);
          return ['java', ...(await javaClientArgs(cluster, pathOf('KafkaPipeline.java')))];
        },
      };
  }
}

/** The nodes and the SDK of a checkout's build. */
function commitlogOf(checkout: string): PipelineSystem {
  const program = resolve(checkout, 'dist/lib/main.js');
  const sdk = pathToFileURL(resolve(checkout, 'dist/lib/index.js')).href;
  return {
    // Each partition has its own Raft group from the start, as it has after 8 MiB.
    nodes: { program: [program, 'agent'], flags: ['--small-log-max-bytes', '0'] },
    async prepare() {
      if (existsSync(program)) return undefined;
      throw new Error(`expected a build at ${program}: run \`npm run prepare\` in that checkout`);
    },
    async start({ cluster }) {
      await cluster.start(...cluster.nodes);
      await cluster.leader(3);
      const servers = cluster.nodes.map((node) => cluster.addressOf(node));
      const settings = { servers, tls: cluster.tlsFiles('writer'), deadlineMs: 180_000 };
      return [process.execPath, ...process.execArgv, pathOf('sdk-driver.ts'), sdk, JSON.stringify(settings)];
    },
  };
}

/** The same nodes with their listener for Kafka's clients, and the driver that Kafka gets. */
function byKafka(commitlog: PipelineSystem): PipelineSystem {
  return {
    nodes: commitlog.nodes,
    prepare: async (signal) => (await commitlog.prepare(signal)) ?? (await kafka.prepare(signal)),
    async start(testbed) {
      const { cluster } = testbed;
      const ports = await freePorts(cluster.nodes.length);
      const brokers = cluster.nodes.map(({ host }, at) => `${host}:${ports[at]}`);
      for (const [at, node] of cluster.nodes.entries())
        node.program = [...node.program, '--kafka-listen', brokers[at]!];
      await commitlog.start(testbed);
      return ['java', ...(await javaClientArgs(cluster, pathOf('KafkaPipeline.java'), brokers))];
    },
  };
}
