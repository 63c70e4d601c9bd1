import type { SeededRandom } from '@commitlog/simulation';
import type { SnapshotRules } from '../src/snapshots.js';

/** What a seed chooses before its run. Each leaves out some faults, so that others go deeper. */
export interface Plan {
  /** Absent for a plain log. */
  readonly partitions: number | undefined;
  readonly snapshotRules: SnapshotRules;
  readonly budgetBytes: number;
  readonly latencyMsMax: number;
  /** The time for each slice of a read, while there are faults. */
  readonly readMsMax: number;
  /** The probability that a request is lost, that it is late, and that its answer is lost. */
  readonly lossRate: number;
  /** The probability that a request is the last one of its scheduler as the leader. */
  readonly crashRate: number;
  /** The share of the users' batches that begin a transaction. */
  readonly transactionRate: number;
  /** Whether some values are so large that a batch has only two of them. */
  readonly hasLargeValues: boolean;
}

export function planOf(random: SeededRandom): Plan {
  return {
    partitions: random.pick([undefined, 2, 2, 3]),
    snapshotRules: {
      garbageBytes: random.pick([1000, 4000]),
      garbageAgeMs: random.pick([500, 3000, 3_600_000]),
      copiesPerBatch: random.pick([1, 3, 100]),
    },
    budgetBytes: random.pick([0, 4000, 2 ** 22]),
    latencyMsMax: random.pick([3, 30, 80]),
    readMsMax: random.pick([0, 20, 150]),
    lossRate: random.pick([0.002, 0.01, 0.02]),
    crashRate: random.pick([0.003, 0.02]),
    transactionRate: random.pick([0, 0.05, 0.15]),
    hasLargeValues: random.chance(0.1),
  };
}
