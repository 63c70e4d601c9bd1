import { type LinkQuality, SeededRandom } from '@commitlog/simulation';
import { profiles } from '../src/index.js';
import { calmNetwork, type SimClusterInit } from './cluster.js';

/** All kinds of faults, and what members do meanwhile. */
export const faultKinds = [
  'partition',
  'one-way',
  'partial',
  'stall',
  'crash',
  'all-down',
  'move',
  'wipe',
  'clock-jump',
  'leave',
  'tags',
  'replay',
  'forge',
] as const;
export type FaultKind = (typeof faultKinds)[number];

/** All random choices of one seed. They determine the run completely. */
export interface Plan {
  readonly cluster: SimClusterInit;
  readonly faultsMs: number;
  /** Mean time between two faults of each kind, in ms. */
  readonly faults: ReadonlyMap<FaultKind, number>;
  /** Maximum duration of a temporary fault. */
  readonly faultMsMax: number;
  /** Factor by which the timing is slower than within one data centre. */
  readonly pace: number;
}

export function drawPlan(seed: string): Plan {
  const random = new SeededRandom(`plan ${seed}`);
  const between = (low: number, high: number): number => low + random.below(high - low + 1);
  const oneOf = <T>(...choices: readonly T[]): T => choices[random.below(choices.length)]!;
  const nodes = drawSize(random);
  const profile = nodes > 40 ? 'lan' : oneOf<keyof typeof profiles>('lan', 'lan', 'lan', 'lan', 'local', 'wan');
  const pace = profile === 'wan' ? 5 : 1;
  const faults = new Map<FaultKind, number>();
  for (const kind of faultKinds) if (random.chance(0.4)) faults.set(kind, between(4_000, 12_000) * pace);
  return {
    cluster: {
      seed,
      nodes,
      settings: { ...profiles[profile], membersMax: 256, tombstonesMax: 256 },
      network: drawNetwork(random),
      isEncrypted: nodes <= 24 && random.chance(0.5),
    },
    faultsMs: (nodes > 100 ? 14_000 : between(25_000, 50_000)) * pace,
    faults,
    faultMsMax: oneOf(2_000, 8_000, 25_000) * pace,
    pace,
  };
}

/** Most faults show with few members, some only with many. */
function drawSize(random: SeededRandom): number {
  const at = random.below(1000);
  if (at < 40) return 101 + random.below(100);
  if (at < 120) return 21 + random.below(80);
  return at < 400 ? 3 : 4 + random.below(17);
}

function drawNetwork(random: SeededRandom): LinkQuality {
  const share = (percent: number): number => (random.chance(0.5) ? random.below(percent * 100) / 10_000 : 0);
  return {
    ...calmNetwork,
    delayMsMax: [2, 10, 60][random.below(3)]!,
    drop: random.chance(0.6) ? random.below(3001) / 10_000 : 0,
    duplicate: share(10),
    late: share(5),
    lateMsMax: 2_000,
  };
}
