import type { Scenario } from '../stage.js';

/** A planned restart. `recoveryMs` is the longest time that a single append takes. */
export const restartLeader: Scenario = {
  name: 'restart-leader',
  cycles: 20,
  isSdk: true,
  cycle: async ({ cluster, disturbAppends }) => {
    const leader = await cluster.leader(3);
    await disturbAppends(async () => {
      const status = await cluster.signal(leader, 'SIGTERM');
      if (status !== 0) throw new Error(`${leader.name}: expected exit status 0 after SIGTERM, got ${status}`);
    });
    await cluster.start(leader);
  },
};
