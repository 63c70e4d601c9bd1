import { match } from 'node:assert';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { readIdentity } from '@commitlog/agent';
import { adminV1, logV1 } from '@commitlog/api';
import { peerProtocol } from '@commitlog/api/peer';
import { nodeFiles } from '@commitlog/runtime/node';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { isCaughtUp } from '../faults/stage.js';
import { currentRelease, programOf, runRelease } from './release.js';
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
  await startWith(cluster, release, node);
  await untilWhole(cluster, node, written);
}

export async function stopAll(cluster: ProcessCluster): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => cluster.signal(node, 'SIGTERM')));
}

/** Starts nodes at the same time. Those of this release wait for {@link finalize}. */
export async function startWith(
  cluster: ProcessCluster,
  release: string,
  ...nodes: readonly NodeProcess[]
): Promise<void> {
  const flags = release === currentRelease ? ['--upgrade-finalize', 'manual'] : [];
  for (const node of nodes) node.program = [...programOf(release), ...flags];
  await cluster.start(...nodes);
  // The connection from before a restart waits a moment before it tries again.
  for (const node of nodes) {
    const client = cluster.client(node, logV1.LogDefinition);
    await until(`${node.name} answers`, () => client.getServers({}).then(() => true));
  }
}

/** Starts all nodes, which must be down, and waits for a leader. */
export async function startAllWith(cluster: ProcessCluster, release: string): Promise<void> {
  await startWith(cluster, release, ...cluster.nodes);
  await cluster.leader(3);
}

/** @throws Error if a node has caught up, and lacks some of `default` */
export async function untilWhole(cluster: ProcessCluster, node: NodeProcess, written: WrittenData): Promise<void> {
  await until(`${node.name} has the log`, () => isCaughtUp(cluster, node.name));
  await requireWhole(cluster, node, written);
}

/** Call this while all nodes run this release. */
export async function finalize(cluster: ProcessCluster): Promise<void> {
  await runRelease(cluster, currentRelease, 'cluster status --wait 2min');
  await runRelease(cluster, currentRelease, 'cluster finalize');
  for (const { name } of cluster.nodes) {
    const identity = () => readIdentity(cluster.dataDir(name), { files: nodeFiles });
    await until(`${name} has noted the highest number`, async () => (await identity())?.protocol === peerProtocol.max);
  }
}

/**
 * Starts a node that is down with a release, which must refuse to run.
 *
 * @returns its output
 */
export async function refusalOf(cluster: ProcessCluster, node: NodeProcess, release: string): Promise<string> {
  const output = (): Promise<string> => readFile(cluster.logPath(node), { encoding: 'utf8', flag: 'a+' });
  const before = await output();
  node.program = programOf(release);
  await cluster.spawn(node);
  const [status] = await once(node.process!, 'exit', { signal: AbortSignal.timeout(120_000) });
  if (status === 0) throw new Error(`expected that ${node.name} refuses to start, but it has exited with 0`);
  return (await output()).slice(before.length);
}

/** Checks that an old release refuses the directory of a node, which then runs this one again. */
export async function requireNoWayBack(
  cluster: ProcessCluster,
  node: NodeProcess,
  release: string,
  written: WrittenData,
): Promise<void> {
  await cluster.signal(node, 'SIGTERM');
  match(await refusalOf(cluster, node, release), /IDENTITY/);
  await startWith(cluster, currentRelease, node);
  await untilWhole(cluster, node, written);
}

export async function statusOf(cluster: ProcessCluster): Promise<adminV1.GetClusterStatusResponse> {
  return await cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition).getClusterStatus({});
}
