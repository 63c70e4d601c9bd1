import { pause, type Scenario } from '../stage.js';

/** TigerBeetle: a partition in one direction must not cause endless elections. */
export const oneWayPartition: Scenario = {
  name: 'one-way-partition',
  cycles: 3,
  needs: 'network',
  cycle: async ({ cluster, disturb, network }) => {
    type Ways = readonly (readonly [from: string, to: string])[];
    const partitions: readonly ((leader: string, one: string, other: string) => Ways)[] = [
      // The leader still hears the followers, and hears that one of them leads.
      (leader, one, other) => [
        [leader, one],
        [leader, other],
      ],
      // The followers hear the leader, which gets no acknowledgements.
      (leader, one, other) => [
        [one, leader],
        [other, leader],
      ],
      // One follower misses its leader's heartbeats; the other one gets them.
      (leader, one) => [[leader, one]],
      (leader, one) => [[one, leader]],
    ];
    for (const partition of partitions) {
      const leader = await cluster.leader(3);
      const [one, other] = cluster.nodes.filter((node) => node !== leader).map(({ name }) => name);
      await disturb(() => network!.cut(...partition(leader.name, one!, other!)));
      await pause();
      await network!.heal();
    }
  },
};
