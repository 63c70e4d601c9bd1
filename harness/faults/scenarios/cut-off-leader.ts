import { pause, type Scenario } from '../stage.js';

/** The leader's network is cut, to nodes and clients alike. Its process goes on. */
export const cutOffLeader: Scenario = {
  name: 'cut-off-leader',
  cycles: 20,
  needs: 'network',
  isSdk: true,
  cycle: async ({ cluster, disturb, network }) => {
    const leader = await cluster.leader(3);
    await disturb(() => network!.unplug(leader.name));
    await pause();
    await network!.heal();
  },
};
