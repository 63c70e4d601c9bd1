import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';
import { followerOf, isCaughtUp, type Scenario, type Stage } from '../stage.js';

/**
 * nats-server 5382, canonical/raft 320: a node restarts on a full disk. It must keep its data, and
 * accept entries once there is space.
 */
export const fullDisk: Scenario = {
  name: 'full-disk',
  cycles: 3,
  needs: 'disks',
  cycle: async (stage) => {
    await fillDiskOf(stage, await stage.cluster.leader(3));
    await fillDiskOf(stage, await followerOf(stage.cluster));
  },
};

async function fillDiskOf({ cluster, disturb, disks }: Stage, node: NodeProcess): Promise<void> {
  const disk = disks!.of(node);
  await disturb(async () => {
    await disk.fill();
    await until(`${node.name} refuses entries`, async () => (await isRefusing(cluster, node)) === true);
  });
  await cluster.signal(node, 'SIGKILL');
  await cluster.start(node);
  await disk.free();
  await until(`${node.name} accepts entries again`, async () => (await isRefusing(cluster, node)) === false);
  await until(`${node.name} has caught up`, () => isCaughtUp(cluster, node.name));
}

async function isRefusing(cluster: ProcessCluster, node: NodeProcess): Promise<boolean | undefined> {
  const { commitlog_log_storage_refusing: refusing } = await cluster.gauges(node);
  return refusing === undefined ? undefined : refusing === 1;
}
