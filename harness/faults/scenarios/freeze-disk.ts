import { until } from '../../cluster/waiting.js';
import { isCaughtUp, pause, type Scenario } from '../stage.js';

/** hashicorp/raft 503: leadership must move when the leader's disk hangs. */
export const freezeDisk: Scenario = {
  name: 'freeze-disk',
  cycles: 5,
  needs: 'disks',
  cycle: async ({ cluster, disturb, disks }) => {
    const leader = await cluster.leader(3);
    const disk = disks!.of(leader);
    await disturb(() => disk.freeze());
    await pause();
    await disk.thaw();
    await until(`${leader.name} has caught up`, () => isCaughtUp(cluster, leader.name));
  },
};
