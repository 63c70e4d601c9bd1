import { profiles } from '../../src/index.js';
import { calmNetwork, SimCluster } from '../cluster.js';
import type { SimNode } from '../node.js';
import { Violation } from '../violation.js';
import { startAcquainted } from './acquainted.js';

/**
 * One of five members can only be reached over streams. No member may be suspected, and all must
 * learn of its leave.
 */
export function firewalled(seed: string): void {
  const cluster = new SimCluster({
    seed: `firewalled ${seed}`,
    nodes: 5,
    settings: profiles.lan,
    network: calmNetwork,
    isEncrypted: false,
  });
  startAcquainted(cluster);
  cluster.watchers.push((node, { kind, member }) => {
    if (kind === 'suspected')
      throw new Violation('streams keep a member alive whose packets are lost', `${node.name}: ${member.name}`);
  });
  cluster.firewalled.add('n3');
  cluster.runFor(20_000);
  cluster.watchers.pop();
  cluster.watchers.push((node, { kind, member }) => {
    if (kind === 'failed') throw new Violation('a leave is heard', `${node.name} gave up ${member.name}, which left`);
  });
  cluster.node('n3')!.leave();
  const knowsOfLeave = ({ core }: SimNode): boolean => core!.member('n3')?.status === 'left';
  if (cluster.runUntil(() => cluster.there.every(knowsOfLeave), 60_000)) return;
  throw new Violation('a leave is heard', 'some members missed a leave that was announced over a stream only');
}
