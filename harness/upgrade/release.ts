import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { peerProtocol } from '@commitlog/api/peer';
import type { Commitlog } from '@commitlog/client';
import { type CommandOptions, runCommand } from '../cluster/command-line.js';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { loadSdk, sdkSettingsOf } from '../cluster/sdk.js';
import { cached, runTool } from '../tools/cache.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** The protocol number of the first release that has each thing. */
export const since = {
  namedLogs: 11,
  backups: 11,
  partitionedLogs: 14,
  groupsInBackups: 14,
  /** Also Kafka's clients. */
  compaction: 14,
  growth: 15,
  groupProgress: 16,
  archive: 16,
  /** Also quotas, restore points, and workers that share a log. */
  transactions: 17,
  journal: 17,
  /** The SDK takes durations as text. Before, it took numbers. */
  units: 17,
  progressInBackups: 18,
  backupCuts: 19,
} as const;

/**
 * Makes a released commit runnable, once: its files, dependencies and bundles, in a cache directory
 * outside the source tree.
 *
 * @returns the directory
 * @throws Error when the clone lacks the commit
 */
export async function runnableRelease(commit: string): Promise<string> {
  const hash = await fullHashOf(commit);
  return await cached(`releases/${hash}`, `building ${commit}`, async (directory) => {
    const archive = join(directory, 'release.tar');
    await runTool(['git', 'archive', '--output', archive, hash], root);
    await runTool(['tar', '-xf', archive], directory);
    await rm(archive);
    for (const script of ['setup', 'bundle']) await runTool(['npm', 'run', '-s', script], directory);
  });
}

async function fullHashOf(commit: string): Promise<string> {
  try {
    return (await runTool(['git', 'rev-parse', '--verify', '--quiet', `${commit}^{commit}`], root)).trim();
  } catch (cause) {
    const message = `this clone has no commit ${commit}, which scripts/released.json lists: fetch the whole history with \`git fetch --unshallow\``;
    throw new Error(message, { cause });
  }
}

/** The agent of a runnable release. */
export const programOf = (release: string): readonly string[] => [join(release, 'apps/agent/dist/main.js')];

/** The highest protocol number of a runnable release. */
export async function protocolOf(release: string): Promise<number> {
  if (release === currentRelease) return peerProtocol.max;
  const api = await import(pathToFileURL(join(release, 'packages/api/dist/index.js')).href);
  return api.peerProtocol.max;
}

const sdkUrlOf = (release: string): string => pathToFileURL(join(release, 'apps/client/dist/index.js')).href;

/** The exports of a runnable release's SDK. */
export function sdkOf(release: string): ReturnType<typeof loadSdk> {
  return loadSdk(sdkUrlOf(release));
}

/** Connects the SDK of a runnable release to all nodes of a cluster. */
export async function connectRelease(
  release: string,
  cluster: ProcessCluster,
  { deadlineMs }: { readonly deadlineMs?: number } = { deadlineMs: 60_000 },
): Promise<Commitlog> {
  const deadline: object =
    (await protocolOf(release)) >= since.units ? { deadline: `${deadlineMs}ms` } : { deadlineMs };
  return await (await sdkOf(release)).connect({ ...sdkSettingsOf(cluster), ...(deadlineMs !== undefined && deadline) });
}

/** The values of all records that a reader gets from a log now, as text. */
export async function valuesOf(
  client: Commitlog,
  log: string,
  consistency: 'committed' | 'linearizable' = 'committed',
): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of client.log(log).read({ from: 'start', consistency }))
    values.push(`${Buffer.from(value)}`);
  return values;
}

/** Runs the command line of a runnable release, and returns its output. */
export function runRelease(
  cluster: ProcessCluster,
  release: string,
  line: string,
  options: Pick<CommandOptions, 'input' | 'environment' | 'onMessages'> = {},
): Promise<string> {
  return runCommand(cluster, line.split(' '), { main: join(release, 'apps/cli/dist/main.js'), ...options });
}

/** Where this source tree is, which is built already. */
export const currentRelease: string = dirname(join(root, 'package.json'));
