import { encodeMessage, PacketBuilder, payloadBytesMax } from '../../src/core/packet.js';
import { profiles } from '../../src/index.js';
import { calmNetwork, SimCluster } from '../cluster.js';
import type { SimNode } from '../node.js';
import { Violation } from '../violation.js';

/** Long enough to announce news as often as required, and far shorter than a suspicion. */
const toldMs = 1_500;

/**
 * All of nine members suspect the first one, and it refutes. Only the second misses that and cannot
 * reach the first. The news is no longer sent, and anti-entropy is far off. So the second must ask
 * before it declares the first failed.
 */
export function unheardObjection(seed: string): void {
  const cluster = new SimCluster({
    seed: `unheard objection ${seed}`,
    nodes: 9,
    settings: { ...profiles.lan, pushPullIntervalMs: 3_600_000 },
    network: calmNetwork,
    isEncrypted: false,
  });
  cluster.startTogether();
  cluster.runFor(5_000);
  cluster.watchers.push((node, { kind, member }) => {
    if (kind !== 'failed') return;
    throw new Violation('a member that refuted is not declared failed', `${node.name} gave up ${member.name}`);
  });
  const [first, second, third, ...confirming] = cluster.nodes as [SimNode, SimNode, SimNode, ...SimNode[]];
  const names = cluster.nodes.map(({ name }) => name);
  const cutOff = (one: SimNode): void =>
    cluster.network.partition(
      [one.name],
      names.filter((name) => name !== one.name),
    );
  cutOff(first);
  // Three confirmations make the suspicion shared, and therefore short.
  for (const from of confirming.slice(0, 3)) for (const to of [second, third]) suspect(to, first, from);
  cluster.runFor(toldMs);
  cluster.network.healAll();
  cutOff(second);
  suspect(first, first, third);
  cluster.runFor(toldMs);
  cluster.network.healAll();
  cluster.network.partition([first.name], [second.name]);
  cluster.runFor(10_000);
}

/** `to` hears from `from` that it suspects `about`. */
function suspect(to: SimNode, about: SimNode, from: SimNode): void {
  const { incarnation } = from.core!.self;
  const packet = new PacketBuilder({ from: from.name, to: to.name, incarnation }, payloadBytesMax);
  packet.add(encodeMessage({ kind: 'suspect', about: about.name, incarnation: 0, from: from.name }));
  to.step({ kind: 'packet', from: from.address, bytes: packet.bytes() });
}
