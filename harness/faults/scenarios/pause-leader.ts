import { pause, type Scenario } from '../stage.js';

/** etcd 20418: a leader that was paused still believes that it leads. */
export const pauseLeader: Scenario = {
  name: 'pause-leader',
  cycles: 20,
  isSdk: true,
  cycle: async ({ cluster, disturb }) => {
    const leader = await cluster.leader(3);
    await disturb(async () => {
      await cluster.signal(leader, 'SIGSTOP');
    });
    await pause();
    await cluster.signal(leader, 'SIGCONT');
  },
};
