import type { SharedLogSettings, SmallLogLimits } from '@commitlog/catalog';
import type { JournalSettings } from '@commitlog/log';
import type { ScrubSettings } from '@commitlog/replicated-log';
import type { CallerPlan } from '@commitlog/replicated-log/conformance';
import { SeededRandom } from '@commitlog/simulation';
import type { ChannelsPlan } from './network/channels.js';

/** The random choices of one seed: the size of the cluster, its settings, delays and faults. */
export interface Plan extends ChannelsPlan {
  /** Number of nodes that form the cluster, and the maximum with those that join later. */
  readonly nodes: number;
  readonly nodesMax: number;
  readonly logs: number;
  /** The numbers of replicas from which the users of a log choose. */
  readonly replicas: readonly (1 | 3 | 5)[];
  readonly targetVoters: 3 | 5;
  /** Number of zones; 0 if the nodes have none. */
  readonly zones: number;
  /** How long a node must have been down before it is replaced, in ms. */
  readonly graceMs: number;
  readonly segmentBytes: number;
  /** Small, so that its halves change often. */
  readonly journal: Pick<JournalSettings, 'bytes' | 'overlapsMin'>;
  readonly rounds: number;
  /** Factor for the frequency of faults; 1 is the usual frequency. */
  readonly faultRate: number;
  /** Whether a day passes during the run, so that deleted logs are purged. */
  readonly hasNights: boolean;
  /** Whether the run ends only when each log is led by the replica that should lead it. */
  readonly awaitsLeaders: boolean;
  /** Size up to which logs share a Raft group; 0 if each has its own. */
  readonly smallBytesMax: number;
  readonly smallLogLimits: SmallLogLimits;
  readonly carrierSettings: Pick<SharedLogSettings, 'carriedRangeBytes' | 'cleaning'>;
  /** Size of the appends that may wait at a leader. Default: that of the product. */
  readonly pendingBytesMax?: number;
  /** Time between two claims on the archive. Default: that of the product. */
  readonly archiveRoundMs?: number;
  /** Default: no scrub. */
  readonly scrub?: Required<ScrubSettings>;
  /** Whether nodes are removed without being drained, and added again with their disks. */
  readonly hasReturns: boolean;
  /** Interval between the checks of retention, in ms. A carrier compacts its segments then. */
  readonly retentionCheckMs: number;
  /** Whether nodes lose their link to the leader of the catalog, so that their copies age. */
  readonly hasOldCopies: boolean;
  /** Whether the seed also has an `OperationsRun`, in a cluster of its own. */
  readonly hasOperations: boolean;
}

/** The generator of a seed, from which those of each purpose are forked. */
export function randomOf(seed: string): SeededRandom {
  return new SeededRandom(`cluster ${seed}`);
}

export function drawPlan(seed: string): Plan {
  const random = randomOf(seed).fork('plan');
  const nodes = random.pick([5, 5, 6, 7]);
  return {
    nodes,
    nodesMax: nodes + random.below(10 - nodes),
    logs: random.pick([12, 12, 24, 36]),
    // A node that has the only replica of a log cannot lose its disk: see `Quorums`.
    replicas: random.chance(0.5) ? [1, 3, 3, 5] : [3, 3, 5],
    targetVoters: random.pick([3, 3, 5]),
    zones: random.pick([0, 0, 2, 3]),
    graceMs: random.pick([4000, 12_000]),
    segmentBytes: random.pick([4096, 16_384]),
    journal: {
      bytes: random.fork('journal').pick([48, 256]) * 1024,
      overlapsMin: random.fork('overlaps').pick([0, 16]),
    },
    networkMsMax: random.pick([1, 5, 30]),
    lossRate: random.pick([0, 0, 0.02]),
    answerMsMax: random.pick([0, 10, 100]),
    hasRests: random.chance(0.25),
    rounds: 120,
    faultRate: random.pick([0, 0.5, 1, 1.5]),
    hasNights: random.chance(0.5),
    awaitsLeaders: random.chance(0.25),
    smallBytesMax: random.pick([0, 3000, 12_000, 50_000]),
    smallLogLimits: drawSmallLogLimits(random.fork('small logs')),
    carrierSettings: {
      carriedRangeBytes: 2048,
      cleaning: { surplusParts: 2, eraseAfterMs: random.fork('erasure').pick([5000, 3_600_000]) },
    },
    hasReturns: random.fork('returns').chance(0.25),
    retentionCheckMs: random.fork('retention').pick([2000, 2000, 60_000]),
    hasOldCopies: random.fork('old copies').chance(0.5),
    breakRate: random.fork('breaks').pick([0, 0.01, 0.05]),
    hasOperations: random.fork('operations').chance(0.4),
  };
}

/** Limits that a few logs of some kilobytes reach. */
function drawSmallLogLimits(random: SeededRandom): SmallLogLimits {
  return {
    moveLimits: {
      busyBytes: random.pick([2500, 10_000]),
      busyMs: 2000,
      largeBytes: random.pick([5000, 25_000]),
      groupsMax: random.pick([2, 6, 100]),
      stepBytes: random.pick([1000, 4000, 100_000]),
    },
    carrierCapacity: { logs: random.pick([2, 100]), bytes: random.pick([4000, 100_000]) },
  };
}

/** Draws what the clients of one log do. */
export function drawCallers(random: SeededRandom): CallerPlan {
  return {
    window: random.pick([1, 3]),
    producersMax: 1000,
    valueBytesMax: random.pick([40, 400]),
    http: random.pick(['none', 'none', 'requests', 'closing']),
  };
}
