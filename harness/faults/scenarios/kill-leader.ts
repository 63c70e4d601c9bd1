import type { Scenario } from '../stage.js';

export const killLeader: Scenario = {
  name: 'kill-leader',
  cycles: 20,
  isSdk: true,
  cycle: async ({ cluster, disturb }) => {
    const leader = await cluster.leader(3);
    await disturb(async () => {
      await cluster.signal(leader, 'SIGKILL');
    });
    await cluster.start(leader);
  },
};
