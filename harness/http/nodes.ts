import { ProcessCluster, type ProcessSettings } from '../cluster/process-cluster.js';

/** Three nodes that serve plain HTTP without access control. Resolves when one can fail. */
export async function launchHttp({ flags = [], ...settings }: ProcessSettings = {}): Promise<ProcessCluster> {
  const http = { isInsecure: true, hasHttp: true, flags: ['--http-origins', '*', ...flags] };
  const cluster = await ProcessCluster.launch({ ...settings, ...http });
  await cluster.untilAllVote().catch(async (error: unknown) => {
    await cluster.stop();
    throw error;
  });
  return cluster;
}

export function urlsOf({ nodes }: ProcessCluster): URL[] {
  return nodes.map(({ host, httpPort }) => new URL(`http://${host}:${httpPort}`));
}

/** Kills a node, starts it again, and waits until it serves. */
export async function killAndRestart(cluster: ProcessCluster, at: number): Promise<void> {
  cluster.checkRunning();
  await cluster.signal(cluster.nodes[at]!, 'SIGKILL');
  await cluster.start(cluster.nodes[at]!);
}
