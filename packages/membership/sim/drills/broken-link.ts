import { profiles } from '../../src/index.js';
import { calmNetwork, SimCluster } from '../cluster.js';
import { Violation } from '../violation.js';
import { startAcquainted } from './acquainted.js';

/**
 * Two of five members cannot reach each other at all. The others can, so no member may be
 * suspected.
 */
export function brokenLink(seed: string): void {
  const cluster = new SimCluster({
    seed: `broken link ${seed}`,
    nodes: 5,
    settings: profiles.lan,
    network: calmNetwork,
    isEncrypted: false,
  });
  startAcquainted(cluster);
  cluster.watchers.push((node, { kind, member }) => {
    if (kind === 'suspected') throw new Violation('others bridge a broken link', `${node.name}: ${member.name}`);
  });
  cluster.network.partition(['n2'], ['n4']);
  cluster.runFor(20_000);
}
