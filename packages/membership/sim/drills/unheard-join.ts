import { profiles } from '../../src/index.js';
import { calmNetwork, SimCluster } from '../cluster.js';
import type { SimNode } from '../node.js';
import { Violation } from '../violation.js';

/** Long enough to announce news as often as required. */
const toldMs = 600;
/** A round of probes, also if a failed probe has made the newcomer slower. */
const learnedWithinMs = 5_000;

/**
 * The second of three members misses the join of the third, and then the first one fails.
 * Anti-entropy is far off. So the second must learn of the newcomer from its probes.
 */
export function unheardJoin(seed: string): void {
  const cluster = new SimCluster({
    seed: `unheard join ${seed}`,
    nodes: 3,
    settings: { ...profiles.local, pushPullIntervalMs: 3_600_000 },
    network: calmNetwork,
    isEncrypted: false,
  });
  const [first, second, newcomer] = cluster.nodes as [SimNode, SimNode, SimNode];
  first.start();
  second.start();
  second.join([first.address]);
  cluster.runFor(5_000);
  cluster.network.partition([second.name], [first.name, newcomer.name]);
  newcomer.start();
  newcomer.join([first.address]);
  cluster.runFor(toldMs);
  first.crash();
  cluster.network.healAll();
  if (cluster.runUntil(() => second.view.some(({ name }) => name === newcomer.name), learnedWithinMs)) return;
  throw new Violation('a member learns of those that probe it', `${second.name} does not know ${newcomer.name}`);
}
