import { adminV1 } from '@commitlog/api';
import { peerProtocol } from '@commitlog/api/peer';
import { installedProgram } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';
import type { Scenario } from '../stage.js';

/**
 * A cluster with many logs is upgraded one node at a time. In later cycles all nodes are new, and
 * their logs sleep while they restart.
 */
export const rollingUpgrade: Scenario = {
  name: 'rolling-upgrade',
  cycles: 2,
  logs: 100,
  release: 'd067e7ff0',
  isSdk: true,
  cycle: async ({ cluster, disturbAppends }) => {
    for (const node of cluster.nodes) {
      await disturbAppends(async () => {
        const status = await cluster.signal(node, 'SIGTERM');
        if (status !== 0) throw new Error(`${node.name}: expected exit status 0 after SIGTERM, got ${status}`);
        node.program = installedProgram;
        await cluster.start(node);
      });
    }
    await until('the highest protocol number is in use', async () => {
      const admin = cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition);
      return (await admin.getClusterStatus({})).protocol === peerProtocol.max;
    });
  },
};
