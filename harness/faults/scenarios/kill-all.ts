import type { Scenario } from '../stage.js';

/** Jepsen on NATS 2.12.1. SIGKILL keeps the page cache, so this shows less than `power-cut`. */
export const killAll: Scenario = {
  name: 'kill-all',
  cycles: 20,
  cycle: async ({ cluster, disturb }) => {
    await disturb(async () => {
      await Promise.all(cluster.nodes.map((node) => cluster.signal(node, 'SIGKILL')));
      await cluster.start(...cluster.nodes);
    });
  },
};
