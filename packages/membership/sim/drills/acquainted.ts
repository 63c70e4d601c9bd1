import type { SimCluster } from '../cluster.js';
import { firstDifference, haveConverged } from '../views.js';
import { Violation } from '../violation.js';

/**
 * Starts all members and waits until all know each other. Gossip reaches nearly all members. One
 * that it misses learns of another from its probes, or by anti-entropy. Before that it cannot
 * notice that the other left.
 */
export function startAcquainted(cluster: SimCluster): void {
  cluster.startTogether();
  cluster.runFor(5_000);
  // Each member asks another within the interval, but that one may have missed the news too.
  const withinMs = 3 * cluster.settings.pushPullIntervalMs;
  if (cluster.runUntil(() => haveConverged(cluster), withinMs)) return;
  throw new Violation('views converge', firstDifference(cluster) ?? 'they differ in number');
}
