import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { sdkSettingsOf } from '../../cluster/sdk.js';
import { Driver } from '../comparison/driver.js';
import { byJavaClient, commitlogServers, kafkaServers, type Servers } from '../comparison/servers.js';
import type { System } from '../comparison/system.js';
import type { SystemName } from './flags.js';

/** Servers, and a driver with the commands of sdk-driver.ts. */
export interface PipelineSystem extends System<Driver> {
  /** A JVM gains speed in steps, so its rate can look level long before it is. */
  readonly firstWarmUpMsMin: number;
}

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const root = pathOf('../../..');
/** Each partition has its own Raft group from the start. */
const ownGroups = ['--small-log-max-bytes', '0'];

/** @param baseline another checkout of Commitlog */
export function systemOf(name: SystemName, baseline: string | undefined): PipelineSystem {
  switch (name) {
    case 'commitlog':
      return bySdk(root);
    case 'commitlogByWrite':
      return bySdk(root, [], 'write');
    case 'commitlogByKafka':
      return byKafka(commitlogServers(root));
    case 'baseline':
      return bySdk(baseline!);
    case 'ownGroups':
      return bySdk(root, ownGroups);
    case 'ownGroupsByKafka':
      return byKafka(commitlogServers(root, ownGroups));
    case 'baselineByKafka':
      return byKafka(commitlogServers(baseline!));
    case 'baselineOwnGroups':
      return bySdk(baseline!, ownGroups);
    case 'baselineOwnGroupsByKafka':
      return byKafka(commitlogServers(baseline!, ownGroups));
    case 'kafka':
      return { ...byKafka(kafkaServers), firstWarmUpMsMin: 300_000 };
  }
}

/** The nodes and the SDK of a checkout's build. */
function bySdk(checkout: string, flags: readonly string[] = [], method: 'append' | 'write' = 'append'): PipelineSystem {
  const servers = commitlogServers(checkout, flags);
  const sdk = pathToFileURL(resolve(checkout, 'dist/lib/index.js')).href;
  return {
    ...servers,
    firstWarmUpMsMin: 0,
    async start(cluster) {
      await servers.start(cluster);
      const settings = { ...sdkSettingsOf(cluster), deadlineMs: 180_000 };
      const command = [process.execPath, ...process.execArgv, pathOf('sdk-driver.ts'), sdk, JSON.stringify(settings)];
      return new Driver([...command, method], cluster.stopped);
    },
  };
}

function byKafka(servers: Servers): PipelineSystem {
  return { ...byJavaClient(servers, pathOf('KafkaPipeline.java')), firstWarmUpMsMin: 60_000 };
}
