import type { SeededRandom } from '@commitlog/simulation';
import type { ArchiveLimits } from '../../src/archive/archive-types.js';

const stages = ['spoil-object', 'lose-snapshot', 'hang-bucket', 'fill-follower', 'fill-all', 'trim-uploads'] as const;

/** The random choices for an archived log. Its objects are tiny, so that it has many indexes. */
export interface ArchivePlan {
  readonly afterMs: number;
  readonly limits: Required<ArchiveLimits>;
  /** Duration of a request to the bucket. */
  readonly latencyMs: number;
  /** Probability that a request has a fault, outside of outages. */
  readonly faultRate: number;
  /** Maximum pause between two trims by a user. */
  readonly trimsMs: number;
  /** Probability that an operation of a disk takes time. */
  readonly slowRate: number;
  /** The staged fault at the end of the run. */
  readonly stage: (typeof stages)[number];
}

export function drawArchive(random: SeededRandom): ArchivePlan {
  return {
    afterMs: random.pick([1, 300, 1500]),
    limits: { objectBytes: random.pick([1500, 5000]), indexObjects: 3, entryObjects: random.pick([2, 8]) },
    latencyMs: random.pick([0, 4, 20]),
    faultRate: random.pick([0.02, 0.15]),
    trimsMs: random.pick([800, 5000]),
    slowRate: random.pick([0, 0, 0.05]),
    stage: random.pick(stages),
  };
}
