import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { sdkSettingsOf } from '../../cluster/sdk.js';
import { javaClientCommand, prepareKafka, startKafka } from '../../tools/kafka.js';
import { Driver } from '../comparison/driver.js';
import type { System } from '../comparison/system.js';
import type { SystemName } from './flags.js';

/** Servers, and a driver with the commands of sdk-driver.ts. */
export interface PipelineSystem extends System<Driver> {
  /** A JVM gains speed in steps, so its rate can look level long before it is. */
  readonly firstWarmUpMsMin: number;
}

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const root = pathOf('../../..');

/** @param baseline another checkout of Commitlog */
export function systemOf(name: SystemName, baseline: string | undefined): PipelineSystem {
  switch (name) {
    case 'commitlog':
      return commitlogOf(root);
    case 'commitlogByWrite':
      return commitlogOf(root, 'write');
    case 'commitlogByKafka':
      return byKafka(commitlogOf(root));
    case 'baseline':
      return commitlogOf(baseline!);
    case 'ownGroups':
      return inOwnGroups(root);
    case 'ownGroupsByKafka':
      return byKafka(inOwnGroups(root));
    case 'baselineByKafka':
      return byKafka(commitlogOf(baseline!));
    case 'baselineOwnGroups':
      return inOwnGroups(baseline!);
    case 'baselineOwnGroupsByKafka':
      return byKafka(inOwnGroups(baseline!));
    case 'kafka':
      return {
        firstWarmUpMsMin: 300_000,
        prepare: prepareKafka,
        async start(cluster) {
          await startKafka(cluster);
          return await javaDriver(cluster);
        },
      };
  }
}

/** The nodes and the SDK of a checkout's build. */
function commitlogOf(checkout: string, method: 'append' | 'write' = 'append'): PipelineSystem {
  const program = resolve(checkout, 'dist/lib/main.js');
  const sdk = pathToFileURL(resolve(checkout, 'dist/lib/index.js')).href;
  return {
    firstWarmUpMsMin: 0,
    nodes: { program: [program, 'agent'], hasDefaultTiming: true },
    async prepare() {
      if (existsSync(program)) return undefined;
      throw new Error(`expected a build at ${program}: run \`npm run prepare\` in that checkout`);
    },
    async start(cluster) {
      await startNodes(cluster);
      const settings = { ...sdkSettingsOf(cluster), deadlineMs: 180_000 };
      const command = [process.execPath, ...process.execArgv, pathOf('sdk-driver.ts'), sdk, JSON.stringify(settings)];
      return new Driver([...command, method], cluster.stopped);
    },
  };
}

/** Each partition has its own Raft group from the start. */
function inOwnGroups(checkout: string): PipelineSystem {
  const commitlog = commitlogOf(checkout);
  return { ...commitlog, nodes: { ...commitlog.nodes, flags: ['--small-log-max-bytes', '0'] } };
}

/** The same nodes with their listener for Kafka's clients, and the driver that Kafka gets. */
function byKafka(commitlog: PipelineSystem): PipelineSystem {
  return {
    firstWarmUpMsMin: 60_000,
    nodes: { ...commitlog.nodes, hasKafka: true },
    prepare: async () => (await commitlog.prepare()) ?? (await prepareKafka()),
    async start(cluster) {
      await startNodes(cluster);
      return await javaDriver(cluster);
    },
  };
}

async function startNodes(cluster: ProcessCluster): Promise<void> {
  await cluster.startAll();
  await cluster.untilAllVote();
}

async function javaDriver(cluster: ProcessCluster): Promise<Driver> {
  return new Driver(await javaClientCommand(cluster, pathOf('KafkaPipeline.java')), cluster.stopped);
}
