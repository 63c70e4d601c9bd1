import type { SeededRandom } from '@commitlog/simulation';

const kinds = ['own', 'carried', 'compacted', 'archived'] as const;

/** The random choices for a log with transactions. */
export interface TransactionPlan {
  readonly kind: (typeof kinds)[number];
  /** Number of producers with transactions. */
  readonly clients: number;
  /** Maximum pause between two steps of a transaction. */
  readonly stepMs: number;
  /** Maximum pause between two trims by a user. */
  readonly trimsMs: number;
  /** Age at which retention removes records. Some transactions take longer. */
  readonly ageMsMax: number | undefined;
  /** Probability that an operation of a disk takes time. */
  readonly slowRate: number;
}

export function drawTransactions(random: SeededRandom): TransactionPlan {
  return {
    kind: random.pick(kinds),
    clients: random.pick([2, 3, 4]),
    stepMs: random.pick([10, 60]),
    trimsMs: random.pick([600, 4000]),
    slowRate: random.pick([0, 0.05, 0.2]),
    ageMsMax: random.pick([undefined, undefined, 600]),
  };
}
