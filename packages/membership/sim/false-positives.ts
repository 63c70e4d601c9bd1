import { profiles } from '../src/index.js';
import { calmNetwork, SimCluster } from './cluster.js';

export interface SlowInit {
  readonly seed: string;
  readonly isLifeguardOn: boolean;
}

/** Result of the experiment. */
export interface FalsePositives {
  readonly isLifeguardOn: boolean;
  readonly count: number;
}

const nodes = 100;
const slowNodes = 10;
const warmUpMs = 15_000;
const slowMs = 120_000;
/** A slow member sends and receives nothing for one of these durations, */
const blockedMs = [8_192, 16_384, 32_768];
/** and then everything for this long. */
const openMs = 64;

/**
 * Counts how often a healthy member is declared failed while ten of a hundred members are slow.
 * This is the Interval experiment of the Lifeguard paper (§V-C): the packets of a slow member are
 * held back periodically, while its timers run. Claims by all members count, also those of slow
 * ones. Claims about slow members do not count.
 */
export function falsePositives({ seed, isLifeguardOn }: SlowInit): number {
  const cluster = new SimCluster({
    seed: `slow ${seed}`,
    nodes,
    settings: { ...profiles.lan, membersMax: 256, tombstonesMax: 256, isLifeguardOn },
    network: calmNetwork,
    isEncrypted: false,
  });
  cluster.startTogether();
  cluster.runFor(warmUpMs);
  const slow = new Set(cluster.nodes.slice(0, slowNodes).map(({ name }) => name));
  const random = cluster.random.fork('slow');
  for (const node of cluster.nodes.slice(0, slowNodes)) {
    const block = (): void => {
      const ms = blockedMs[random.below(blockedMs.length)]!;
      node.heldUntilMs = cluster.nowMs + ms;
      cluster.events.after(ms + openMs, block);
    };
    cluster.events.after(random.below(5_000), block);
  }
  let count = 0;
  cluster.watchers.push((_node, { kind, member }) => {
    if (kind === 'failed' && !slow.has(member.name)) count += 1;
  });
  cluster.runFor(slowMs);
  return count;
}
