import { adminV1 } from '@commitlog/api';
import { until } from '../../cluster/waiting.js';
import { isCaughtUp, type Scenario } from '../stage.js';

/** More than the node wants free before it accepts records, in sealed segments of 1 MiB. */
const recordsToTrim = 40_000;

/**
 * The disks of all nodes run full at the same time. There is still a leader, and removing old
 * records is enough to bring appends back.
 */
export const fullDisks: Scenario = {
  name: 'full-disks',
  cycles: 2,
  needs: 'disks',
  cycle: async ({ cluster, load, disturb, disks }) => {
    const statusOf = async () =>
      cluster.client(await cluster.leader(3), adminV1.AdminServiceDefinition).getClusterStatus({});
    await load.acknowledge(recordsToTrim);
    await disturb(async () => {
      await Promise.all(cluster.nodes.map((node) => disks!.of(node).fill()));
      await until('the leader refuses appends', async () => (await statusOf()).isRefusingAppends);
      const beforeOffset = await load.releaseOldRecords();
      await until('the log is trimmed', async () => {
        const admin = cluster.client(await cluster.leader(3), adminV1.AdminServiceDefinition);
        await admin.trimLog({ log: '', beforeOffset: BigInt(beforeOffset) });
        return true;
      });
    });
    for (const node of cluster.nodes) await disks!.of(node).free();
    for (const { name } of cluster.nodes) await until(`${name} has caught up`, () => isCaughtUp(cluster, name));
  },
};
