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
  const dir = join(cluster.dir, 'restored');
  await mkdir(join(dir, 'data'), { recursive: true });
  const restored = await ProcessCluster.create({ dir, nodes: 1, program: programOf(currentRelease), hasKafka: true });
  try {
    await runRelease(restored, currentRelease, `restore ../${backup} data/n1 --node-id n1 --cluster-name faults`);
    await restored.startAll();
    for (const each of data) await each.requireRestored(restored);
  } finally {
    await restored.stop();
  }
}
