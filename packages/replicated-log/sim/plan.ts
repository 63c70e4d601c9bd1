import { SeededRandom } from '@commitlog/simulation';
import type { ClusterPlan } from '@commitlog/simulation/cluster';
import { type ArchivePlan, drawArchive } from './archive/plan.js';
import { type CompactionPlan, drawCompaction } from './compaction/plan.js';
import { drawTransactions, type TransactionPlan } from './transactions/plan.js';

/**
 * The random choices of one seed: the members' settings, their callers, and the delays and faults.
 */
export interface Plan extends ClusterPlan {
  readonly members: number;
  readonly segmentBytes: number;
  /** Number of remembered producers. It is small, so that producers in use are forgotten too. */
  readonly producersMax: number;
  /** Number of bytes that retention keeps; 0 keeps everything. */
  readonly retainedBytes: number;
  /** Whether a user trims the log inside batches. Only with retention or compaction. */
  readonly hasExactTrims: boolean;
  readonly valueBytesMax: number;
  readonly producers: number;
  /** Number of batches that a producer has in flight. */
  readonly window: number;
  readonly readers: number;
  /**
   * Faults of one member's disk, which loses bits or is wiped. A run has only one of the two,
   * because at most one member of a quorum may lose data.
   */
  readonly decay: 'bits' | 'wipes' | 'none';
  /** An HTTP client sends requests, and may close the log. */
  readonly http: 'none' | 'requests' | 'closing';
  /**
   * Whether a Kafka producer appends too. Only if no producer is forgotten, because a retry of its
   * first batch would be stored again.
   */
  readonly hasKafka: boolean;
  /** Whether idle producers expire, and some return. The Kafka producer above must not expire. */
  readonly hasExpiry: boolean;
  /** Speed of the search for undetected damage; 0 disables it. */
  readonly scrubBytesPerSecond: number;
  /** Whether all callers rest from time to time, and the log sleeps then. */
  readonly hasRests: boolean;
  /** Whether the log shares its Raft group with another one. */
  readonly isCarried: boolean;
  /** Age at which the segments of that group are erased. */
  readonly eraseAfterMs: number;
  /** Low, so that members switch between direct and cached writes often; 0 disables the former. */
  readonly directBytesPerSecond: number;
  /** Set if the log is compacted by key. Such a run has its own callers and invariants. */
  readonly compaction?: CompactionPlan;
  /** Set if old records move to a bucket. Such a run has further callers and invariants. */
  readonly archive?: ArchivePlan;
  /** Set if the log has transactions. Such a run has its own callers and invariants. */
  readonly transactions?: TransactionPlan;
}

/** The generator of a seed, from which those of each purpose are forked. */
export function randomOf(seed: string): SeededRandom {
  return new SeededRandom(`log ${seed}`);
}

export function drawPlan(seed: string): Plan {
  const plan = drawUncompacted(seed);
  const ofTransactions = randomOf(seed).fork('transactions');
  const hasTransactions = ofTransactions.chance(1 / 6);
  if (hasTransactions) return withTransactions(plan, drawTransactions(ofTransactions));
  const random = randomOf(seed).fork('compaction');
  const isCompacted = !plan.isCarried && random.chance(1 / 3);
  if (!isCompacted) return withArchive(plan, randomOf(seed).fork('archive'));
  // A user trims such a log also without retention.
  const hasExactTrims = randomOf(seed).fork('trims').chance(0.5);
  // The model forgets no producer. The checks at the end take as long as the omitted rounds.
  return {
    ...plan,
    // Planted bugs give every seed a compacted log, which cannot share its group.
    isCarried: false,
    hasExactTrims,
    hasExpiry: false,
    producersMax: 1000,
    rounds: 130,
    compaction: drawCompaction(random),
  };
}

function withTransactions(plan: Plan, transactions: TransactionPlan): Plan {
  // The log must forget no producer, because a late copy of its first batch would be stored again.
  return { ...plan, isCarried: transactions.kind === 'carried', hasExpiry: false, producersMax: 1000, transactions };
}

function withArchive(plan: Plan, random: SeededRandom): Plan {
  const isArchived = !(random.chance(0.6) || plan.isCarried);
  return isArchived ? { ...plan, isCarried: false, archive: drawArchive(random) } : plan;
}

function drawUncompacted(seed: string): Plan {
  const random = randomOf(seed).fork('plan');
  // Drawn from its own generator, so that the other choices of each seed stay the same.
  const ofScrub = randomOf(seed).fork('scrub');
  const ofHttp = randomOf(seed).fork('http');
  const ofRests = randomOf(seed).fork('rests');
  const ofCarried = randomOf(seed).fork('carried');
  const ofDirect = randomOf(seed).fork('direct');
  const ofKafka = randomOf(seed).fork('kafka');
  const members = random.pick([1, 3, 3, 3, 3, 5]);
  const segmentBytes = random.pick([4096, 4096, 16_384]);
  const producersMax = random.pick([2, 1000, 1000]);
  const retainedBytes = random.pick([0, 0, 16_384]);
  const hasKafka = producersMax > 2 && ofKafka.chance(0.3);
  return {
    members,
    segmentBytes,
    producersMax,
    retainedBytes,
    hasExactTrims: retainedBytes > 0 && randomOf(seed).fork('trims').chance(0.5),
    valueBytesMax: random.pick([40, 400, 400]),
    producers: random.pick([1, 2, 4]),
    window: random.pick([1, 3, 8]),
    readers: random.pick([1, 3]),
    networkMsMax: random.pick([1, 5, 30]),
    lossRate: random.pick([0, 0.02, 0.06]),
    answerMsMax: random.pick([0, 10, 100]),
    rounds: 160,
    // A single member commits nothing while it is down.
    faultRate: members === 1 ? random.pick([0, 0.2]) : random.pick([0, 0.5, 1, 1.5]),
    decay: members === 1 ? 'none' : random.pick(['bits', 'wipes', 'none']),
    http: ofHttp.pick(['none', 'none', 'requests', 'closing'] as const),
    hasKafka,
    hasExpiry: producersMax > 2 && !hasKafka && randomOf(seed).fork('expiry').chance(0.6),
    scrubBytesPerSecond: ofScrub.pick([0, 262_144]),
    hasRests: ofRests.chance(0.25),
    isCarried: ofCarried.chance(0.25),
    eraseAfterMs: ofCarried.pick([1000, 60_000]),
    directBytesPerSecond: ofDirect.pick([0, 0, 1, 50]),
  };
}
