import { adminV1, logV1 } from '@commitlog/api';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { isCaughtUp } from '../faults/stage.js';
import { programOf } from './release.js';
import { requireSound, requireWhole, type WrittenData } from './written-data.js';

/** Stops a node, and starts it again with another release. */
export async function replace(
  cluster: ProcessCluster,
  node: NodeProcess,
  release: string,
  written: WrittenData,
  signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM',
): Promise<void> {
  await cluster.signal(node, signal);
  await requireSound(cluster, node);
  node.program = programOf(release);
  await cluster.start(node);
  await untilAnswers(cluster, node);
  await until(`${node.name} has the log`, () => isCaughtUp(cluster, node.name));
  await requireWhole(cluster, node, written);
}

/** Starts all nodes, which must be down, with a release. */
export async function startAllWith(cluster: ProcessCluster, release: string): Promise<void> {
  for (const node of cluster.nodes) node.program = programOf(release);
  await cluster.startAll();
  for (const node of cluster.nodes) await untilAnswers(cluster, node);
}

/** The connection from before a restart waits a moment before it tries again. */
async function untilAnswers(cluster: ProcessCluster, node: NodeProcess): Promise<void> {
  const client = cluster.client(node, logV1.LogDefinition);
  await until(`${node.name} answers`, () => client.getServers({}).then(() => true));
}

export async function statusOf(cluster: ProcessCluster): Promise<adminV1.GetClusterStatusResponse> {
  return await cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition).getClusterStatus({});
}
