import { until } from '../../cluster/waiting.js';
import { flipByte, isRepaired } from '../damage.js';
import { followerOf, isCaughtUp, type Scenario } from '../stage.js';

/** Jepsen on NATS 2.12.1: a bit flips in a data batch. */
export const flipByteOfSegment: Scenario = {
  name: 'flip-byte',
  cycles: 3,
  cycle: async ({ cluster, load, disturb }) => {
    const follower = await followerOf(cluster);
    const healthy = cluster.running.find((node) => node !== follower)!;
    // Enough records to seal another segment on each node.
    await load.acknowledge(20_000);
    await until('the follower has these records', () => isCaughtUp(cluster, follower.name));
    let damage: Awaited<ReturnType<typeof flipByte>> | undefined;
    await disturb(async () => {
      await cluster.signal(follower, 'SIGKILL');
      damage = await flipByte(cluster.dataDir(follower.name));
      await cluster.start(follower);
    });
    await until('the damaged replica is repaired', () => isRepaired(cluster, follower, healthy, damage!));
  },
};
