import { profiles } from '../../src/index.js';
import { calmNetwork, SimCluster } from '../cluster.js';
import { Violation } from '../violation.js';

/**
 * One of nine members leaves while many packets are lost. A member that missed the leave finds it
 * gone, says so, and hears of the leave before it declares a failure. Anti-entropy would report the
 * leave too, but later.
 */
export function lossyLeave(seed: string): void {
  const cluster = new SimCluster({
    seed: `lossy leave ${seed}`,
    nodes: 9,
    settings: { ...profiles.lan, pushPullIntervalMs: 3_600_000 },
    network: calmNetwork,
    isEncrypted: false,
  });
  cluster.startTogether();
  cluster.runFor(5_000);
  cluster.network.quality = { ...calmNetwork, drop: 0.3 };
  const leaver = cluster.nodes[4]!;
  // Without anti-entropy a member may not have heard that it joined.
  const knowing = cluster.nodes.filter(({ core }) => core!.member(leaver.name) !== undefined);
  knowing.splice(knowing.indexOf(leaver), 1);
  const heard = new Set<string>();
  cluster.watchers.push((node, { kind, member }) => {
    if (kind === 'left') heard.add(node.name);
    if (kind === 'failed') throw new Violation('a leave is heard', `${node.name} gave up ${member.name}, which left`);
  });
  leaver.leave();
  cluster.runFor(1_000);
  cluster.network.quality = calmNetwork;
  if (cluster.runUntil(() => heard.size === knowing.length, 40_000)) return;
  throw new Violation('a leave is heard', `${heard.size} of ${knowing.length} know that ${leaver.name} left`);
}
