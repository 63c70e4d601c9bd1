import { followerOf, type Scenario } from '../stage.js';

export const killFollower: Scenario = {
  name: 'kill-follower',
  cycles: 20,
  cycle: async ({ cluster, disturb }) => {
    const follower = await followerOf(cluster);
    await disturb(async () => {
      await cluster.signal(follower, 'SIGKILL');
    });
    await cluster.start(follower);
  },
};
