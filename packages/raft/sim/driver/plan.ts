import { SeededRandom } from '@commitlog/simulation';
import type { GroupInit } from '../../src/index.js';

/**
 * The random choices of a seed: the members' settings, and the speed and the faults of their world.
 */
export interface Plan {
  readonly members: number;
  /** Nodes that are not members at first. */
  readonly spares: number;
  readonly settings: Omit<GroupInit, 'self'>;
  /** Maximum duration of a write or read; 0 for none. */
  readonly diskMsMax: number;
  readonly applyMsMax: number;
  readonly encodeMsMax: number;
  readonly networkMsMax: number;
  readonly rounds: number;
  /** Probability of a change of members in each round. */
  readonly changeRate: number;
  /** Probability that a callback calls its member. */
  readonly reentryRate: number;
  /** Whether groups sleep, and callers rest from time to time. */
  readonly isSleepOn: boolean;
  /** Factor for the frequency of faults. */
  readonly faultRate: number;
}

export function pick<Choice>(random: SeededRandom, choices: readonly Choice[]): Choice {
  return choices[random.below(choices.length)]!;
}

export function drawPlan(seed: string): Plan {
  const random = new SeededRandom(`raft-driver ${seed}`).fork('plan');
  // Of its own, so that the other choices of a seed stay as they are.
  const ofSleep = new SeededRandom(`sleep ${seed}`);
  const members = pick(random, [1, 3, 3, 3, 3, 5]);
  return {
    members,
    spares: pick(random, [0, 1, 2]),
    settings: {
      electionTimeoutMs: 300,
      heartbeatMs: 100,
      snapshotEvery: pick(random, [0, 20, 40]),
      trailing: pick(random, [0, 3, 10]),
      cacheBytesMax: pick(random, [1, 500, 100_000]),
      copyBytesPerSecond: pick(random.fork('copies'), [2000, 1e9]),
      snapshotChunkBytes: pick(random, [64, 1000, 100_000]),
      inflightCountMax: pick(random, [2, 64]),
      uncommittedBytesMax: pick(random, [300, 1_000_000]),
      readTimeoutMs: 1000,
      readsMax: pick(random, [3, 1000]),
    },
    diskMsMax: pick(random, [0, 5, 30]),
    applyMsMax: pick(random, [0, 0, 20]),
    encodeMsMax: pick(random, [0, 50, 400]),
    networkMsMax: pick(random, [1, 5, 30]),
    rounds: 450,
    changeRate: pick(random, [0, 0.02, 0.1]),
    isSleepOn: ofSleep.chance(0.5),
    reentryRate: pick(random, [0, 0.05]),
    // A single member commits nothing while it is down.
    faultRate: pick(random, members === 1 ? [0, 0.1] : [0, 0.5, 1, 1.3]),
  };
}
