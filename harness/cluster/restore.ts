import { rm } from 'node:fs/promises';
import { runCommand } from './command-line.js';
import { clusterName, type ProcessCluster } from './process-cluster.js';

/** Replaces the data of all nodes with a backup, and starts them again. */
export async function restoreCluster(
  cluster: ProcessCluster,
  backup: string,
  {
    flags = [],
    environment = {},
  }: { readonly flags?: readonly string[]; readonly environment?: NodeJS.ProcessEnv } = {},
): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => cluster.signal(node, 'SIGKILL')));
  for (const node of cluster.nodes) await rm(cluster.dataDir(node.name), { recursive: true });
  const identity = ['--node-id', 'n1', '--cluster-name', clusterName];
  await runCommand(cluster, ['restore', backup, cluster.dataDir('n1'), ...identity, ...flags], { environment });
  await cluster.startAll();
}
