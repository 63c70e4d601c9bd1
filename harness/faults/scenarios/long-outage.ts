import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../cluster/waiting.js';
import { isCaughtUp, type Scenario } from '../stage.js';

/** Long enough for TCP to repeat lost packets only every 30 s. */
const outageMs = 60_000;

/**
 * The nodes cannot reach each other for a minute. Recovery is measured from the moment at which the
 * network is back.
 */
export const longOutage: Scenario = {
  name: 'long-outage',
  cycles: 5,
  needs: 'network',
  cycle: async ({ cluster, disturb, network }) => {
    const names = cluster.nodes.map(({ name }) => name);
    await network!.cut(...names.flatMap((from) => names.filter((to) => to !== from).map((to) => [from, to] as const)));
    await sleep(outageMs);
    await disturb(() => network!.heal());
    for (const name of names) await until(`${name} has caught up`, () => isCaughtUp(cluster, name));
  },
};
