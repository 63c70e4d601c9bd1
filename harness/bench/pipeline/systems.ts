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
type PipelineSystem = System<Driver>;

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
        prepare: prepareKafka,
        async start(cluster) {
          await startKafka(cluster);
          return await javaDriver(cluster);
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
    async start(cluster) {
      await cluster.startAll();
      const settings = { ...sdkSettingsOf(cluster), deadlineMs: 180_000 };
      const command = [process.execPath, ...process.execArgv, pathOf('sdk-driver.ts'), sdk, JSON.stringify(settings)];
      return new Driver(command, cluster.stopped);
    },
  };
}

/** The same nodes with their listener for Kafka's clients, and the driver that Kafka gets. */
function byKafka(commitlog: PipelineSystem): PipelineSystem {
  return {
    nodes: { ...commitlog.nodes, hasKafka: true },
    prepare: async () => (await commitlog.prepare()) ?? (await prepareKafka()),
    async start(cluster) {
      await cluster.startAll();
      return await javaDriver(cluster);
    },
  };
}

async function javaDriver(cluster: ProcessCluster): Promise<Driver> {
  return new Driver(await javaClientCommand(cluster, pathOf('KafkaPipeline.java')), cluster.stopped);
}
