import type { RetentionPolicy } from '@commitlog/log';
import type { SeededRandom } from '@commitlog/simulation';
import type { CompactionPolicy, ReplicatedLogSettings } from '../../src/index.js';

/** The random choices for a compacted log. Its limits are tiny, so that it has many runs. */
export interface CompactionPlan {
  readonly policy: CompactionPolicy;
  readonly limits: Omit<Required<NonNullable<ReplicatedLogSettings['compaction']>>, 'bytesPerSecond'>;
  readonly retention: RetentionPolicy;
  /** Speed at which a run copies. */
  readonly bytesPerSecond: number;
  /** Number of keys that are written again and again. */
  readonly keys: number;
  /** Maximum pause between two requests to compact; 0 if there are none before the end. */
  readonly requestsMs: number;
  /** Maximum pause between two trims by a user; 0 if there are none. */
  readonly trimsMs: number;
  /** Probability that an operation of a disk takes time. */
  readonly slowRate: number;
  /** Maximum difference between the clocks of two members. */
  readonly skewMsMax: number;
  /** The free space that one follower reports. A small one divides runs into steps. */
  readonly tightBytes: number | undefined;
}

export function drawCompaction(random: SeededRandom): CompactionPlan {
  return {
    policy: { minAgeMs: random.pick([0, 0, 400, 1500]), tombstoneMs: random.pick([0, 300, 1200]) },
    limits: {
      newBytesMin: random.pick([1024, 8192]),
      everyMs: random.pick([1000, 3000]),
      keyBytesMax: random.pick([512, 65_536]),
      entryBytes: random.pick([300, 1000, 4000]),
      headMs: random.fork('head').pick([0, 0, 500]),
      headBytes: 4096,
      spareBytes: random.pick([0, 0, 4096]),
    },
    retention: random.pick([{}, {}, {}, { ageMsMax: 3000 }, { bytesMax: 3000 }, { bytesMax: 12_000 }]),
    bytesPerSecond: random.pick([8000, 1e9]),
    keys: random.pick([3, 12, 30]),
    requestsMs: random.pick([0, 400, 1500]),
    trimsMs: random.pick([0, 1000, 3000]),
    slowRate: random.pick([0, 0.05, 0.2]),
    skewMsMax: random.pick([0, 0, 400]),
    tightBytes: random.pick([undefined, 1, 8000]),
  };
}
