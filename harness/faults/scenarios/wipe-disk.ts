import { rm } from 'node:fs/promises';
import { adminV1 } from '@commitlog/api';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';
import { membersOf, type Scenario } from '../stage.js';

/**
 * Amnesia: a disk that has lost its votes must not vote until the other nodes have replaced its
 * member.
 */
export const wipeDisk: Scenario = {
  name: 'wipe-disk',
  cycles: 3,
  cycle: async ({ cluster, disturb }) => {
    const follower = cluster.running.find((node) => node !== cluster.nodes[0])!;
    const before = await storageIdsOf(cluster, follower.name);
    await disturb(async () => {
      await cluster.signal(follower, 'SIGKILL');
      await rm(cluster.dataDir(follower.name), { recursive: true });
      await cluster.start(follower);
    });
    await until('the new disk votes and the old one is no longer a member', async () => {
      const now = await storageIdsOf(cluster, follower.name);
      return now.length === 1 && now[0]!.role === adminV1.Role.VOTER && now[0]!.id !== before[0]!.id;
    });
  },
};

async function storageIdsOf(cluster: ProcessCluster, node: string) {
  return (await membersOf(cluster, node)).map(({ storageId: id, role }) => ({ id, role }));
}
