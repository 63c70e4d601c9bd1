import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { sdkSettingsOf } from '../../cluster/sdk.js';
import { Driver } from '../comparison/driver.js';
import { byJavaClient, commitlogServers, kafkaServers, root, type Servers } from '../comparison/servers.js';
import { type Client, clientIn, type System } from '../comparison/system.js';
import type { Delivery } from './report.js';

type PipelineSystem = System<Client<Delivery>>;

const sdkDriver = fileURLToPath(new URL('sdk-driver.ts', import.meta.url));
/** Each partition has its own Raft group from the start. */
const ownGroups = ['--small-log-max-bytes', '0'];

/** Each row gets the checkout of `--baseline`. */
const table = {
  commitlog: () => bySdk(root),
  commitlogByWrite: () => bySdk(root, [], 'write'),
  commitlogByKafka: () => byKafka(commitlogServers(root)),
  ownGroups: () => bySdk(root, ownGroups),
  ownGroupsByKafka: () => byKafka(commitlogServers(root, ownGroups)),
  baseline: (checkout) => bySdk(checkout),
  baselineByKafka: (checkout) => byKafka(commitlogServers(checkout)),
  baselineOwnGroups: (checkout) => bySdk(checkout, ownGroups),
  baselineOwnGroupsByKafka: (checkout) => byKafka(commitlogServers(checkout, ownGroups)),
  kafka: () => byKafka(kafkaServers()),
  // The brokers' default for `flush.messages`, so it also covers the offsets of groups.
  kafkaSync: () => byKafka(kafkaServers({ 'log.flush.interval.messages': 1 })),
} satisfies Record<string, (checkout: string) => PipelineSystem>;

export type SystemName = keyof typeof table;
export const systemNames = Object.keys(table) as SystemName[];

export function systemOf(name: SystemName, baseline: string | undefined): PipelineSystem {
  return table[name](baseline!);
}

/** The nodes and the SDK of a checkout's build. */
function bySdk(checkout: string, flags: readonly string[] = [], method: 'append' | 'write' = 'append'): PipelineSystem {
  const servers = commitlogServers(checkout, flags);
  const sdk = pathToFileURL(resolve(checkout, 'dist/lib/index.js')).href;
  return {
    ...servers,
    async start(cluster) {
      await servers.start(cluster);
      const settings = { ...sdkSettingsOf(cluster), deadline: '180s' };
      const command = [process.execPath, ...process.execArgv, sdkDriver, sdk, JSON.stringify(settings), method];
      return clientIn(new Driver(command, cluster.stopped));
    },
  };
}

function byKafka(servers: Servers): PipelineSystem {
  return byJavaClient(servers, 'pipeline');
}
