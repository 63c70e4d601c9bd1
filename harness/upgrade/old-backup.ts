import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { currentRelease, programOf, runRelease } from './release.js';

const backup = 'old-backup';

/** Data that the old release writes and backs up before the upgrade. */
export interface BackedUpData {
  /** Checks and changes the data while nodes of both releases run. */
  work(): Promise<void>;
  /** Checks the data in the upgraded cluster, and removes it. */
  finish(): Promise<void>;
  /** Checks that a cluster has the data as it was before the first call of `work`. */
  requireRestored(restored: ProcessCluster): Promise<void>;
}

export async function backUp(cluster: ProcessCluster, release: string): Promise<void> {
  await runRelease(cluster, release, `backup ${backup}`);
}

/** This release restores the backup, and serves it with a cluster of its own. */
export async function requireRestored(cluster: ProcessCluster, data: readonly BackedUpData[]): Promise<void> {
  await withRestored(cluster, { name: 'restored', source: `../${backup}` }, async (restored) => {
    for (const each of data) await each.requireRestored(restored);
  });
}

interface RestoreSettings {
  /** The directory of the restored cluster, below that of the original. */
  readonly name: string;
  /** The backup, and any flags of `restore`. */
  readonly source: string;
  /** Variables for the command and the node. */
  readonly environment?: NodeJS.ProcessEnv;
}

/** Restores a backup with this release, and runs a cluster of one node until `check` has ended. */
export async function withRestored(
  cluster: ProcessCluster,
  { name, source, environment = {} }: RestoreSettings,
  check: (restored: ProcessCluster) => Promise<void>,
): Promise<void> {
  const dir = join(cluster.dir, name);
  await mkdir(join(dir, 'data'), { recursive: true });
  const program = programOf(currentRelease);
  const restored = await ProcessCluster.create({ dir, nodes: 1, program, hasKafka: true, environment });
  try {
    const line = `restore ${source} data/n1 --node-id n1 --cluster-name faults`;
    await runRelease(restored, currentRelease, line, { environment });
    await restored.startAll();
    await check(restored);
  } finally {
    await restored.stop();
  }
}
