import { SeededRandom } from '@commitlog/simulation';
import type { ClusterPlan } from '@commitlog/simulation/cluster';

/** The random choices of one seed: the members' settings, their clients, and the faults. */
export interface Plan extends ClusterPlan {
  readonly members: number;
  readonly segmentBytes: number;
  readonly snapshotEveryBytes: number;
  /** Number of entries that stay in the log before a snapshot. */
  readonly trailing: number;
  /** The largest state. It is sometimes so small that writes are refused. */
  readonly stateBytesMax: number;
  /** Sessions expire within seconds, or never during a run. */
  readonly sessionTtlMs: number;
  readonly historyBytesMax: number;
  readonly valueBytesMax: number;
  readonly writers: number;
  /** Number of writes that a session has in flight. */
  readonly window: number;
  readonly readers: number;
  readonly watchers: number;
  readonly leaseHolders: number;
  /** Faults of one member's disk, which the others can repair: see the replicated log's plan. */
  readonly decay: 'bits' | 'wipes' | 'none';
}

/** With this time to live, no session expires during a run, in spite of clocks that jump. */
export const endlessMs = 1_000_000_000;

/** The generator of a seed, from which those of each purpose are forked. */
export function randomOf(seed: string): SeededRandom {
  return new SeededRandom(`kv ${seed}`);
}

export function drawPlan(seed: string): Plan {
  const random = randomOf(seed).fork('plan');
  const members = random.pick([1, 3, 3, 3, 3, 5]);
  return {
    members,
    segmentBytes: random.pick([4096, 16_384]),
    snapshotEveryBytes: random.pick([2000, 2000, 20_000]),
    trailing: random.pick([0, 20, 1000]),
    stateBytesMax: random.pick([2500, 1_000_000, 1_000_000, 1_000_000]),
    sessionTtlMs: random.pick([1500, endlessMs, endlessMs]),
    // Enough for the changes that no observer has seen yet: see `History.#observe`.
    historyBytesMax: random.pick([40_000, 1_000_000]),
    valueBytesMax: random.pick([10, 300]),
    writers: random.pick([2, 3]),
    window: random.pick([1, 3, 8]),
    readers: random.pick([1, 3]),
    watchers: random.pick([1, 3]),
    leaseHolders: random.pick([1, 4]),
    networkMsMax: random.pick([1, 5, 30]),
    lossRate: random.pick([0, 0.02, 0.06]),
    answerMsMax: random.pick([0, 10, 100]),
    rounds: 160,
    // A single member commits nothing while it is down.
    faultRate: members === 1 ? random.pick([0, 0.2]) : random.pick([0, 0.5, 1, 1.5]),
    decay: members === 1 ? 'none' : random.pick(['bits', 'wipes', 'none']),
  };
}
