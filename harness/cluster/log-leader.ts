import { randomInt } from 'node:crypto';
import { logV1 } from '@commitlog/api';
import type { NodeProcess, ProcessCluster } from './process-cluster.js';
import { eventually } from './waiting.js';

/** Waits until a running node leads a log. */
export function leaderOf(cluster: ProcessCluster, log: string): Promise<NodeProcess> {
  return eventually(async () => {
    const { running } = cluster;
    const client = cluster.client(running[randomInt(running.length)]!, logV1.LogDefinition);
    const { servers } = await client.getServers({ log }, { timeoutMs: 2000 });
    const leader = running.find(({ name }) => servers.some(({ id, isLeader }) => isLeader && id === name));
    if (leader === undefined) throw new Error(`the log "${log}" has no leader`);
    return leader;
  });
}

/** Waits until a running node leads the catalog. It also coordinates the groups. */
export function catalogLeaderOf(cluster: ProcessCluster): Promise<NodeProcess> {
  return eventually(async () => {
    for (const node of cluster.running) if ((await cluster.gauges(node)).commitlog_store_is_leader === 1) return node;
    throw new Error('the catalog has no leader');
  });
}
