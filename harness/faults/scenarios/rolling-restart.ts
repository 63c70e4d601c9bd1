import type { Scenario } from '../stage.js';

export const rollingRestart: Scenario = {
  name: 'rolling-restart',
  cycles: 3,
  cycle: async ({ cluster, disturb }) => {
    for (const node of cluster.nodes) {
      await cluster.leader(3);
      await disturb(async () => {
        const status = await cluster.signal(node, 'SIGTERM');
        if (status !== 0) throw new Error(`${node.name}: expected exit status 0 after SIGTERM, got ${status}`);
      });
      await cluster.start(node);
    }
  },
};
