import { drawHealthyPlan } from '../healthy-run.js';
import { type Plan, randomOf } from '../plan.js';

export const segmentBytes: number = 128 * 1024;
/** The free space that a move needs in addition to twice its records. It cannot be scaled down. */
export const replicaBytes: number = 2 * 1024 * 1024;
/** The free space of each disk before the load begins. */
export const freeBytes: number = 48 * segmentBytes;
/** Duration of the load and the faults. */
export const loadMs = 60_000;
/** A log with more bytes moves out of its carrier. */
export const smallBytesMax: number = 3 * segmentBytes;

/** The settings of a log, and the load that it gets. */
export interface LogPlan {
  readonly name: string;
  readonly valueBytes: number;
  /** Total size of the values that are appended during the load, unless appends have to wait. */
  readonly totalBytes: number;
  readonly maxBytes?: number;
  readonly maxAgeMs?: number;
  /** Makes it a compacted log with this number of keys. */
  readonly keys?: number;
  readonly archiveAfterMs?: number;
  /** It must leave its carrier once it has more bytes. Default: `smallBytesMax`. */
  readonly carriedBytesMax?: number;
}

export interface HousekeepingPlan extends Plan {
  readonly logPlans: readonly LogPlan[];
  /** Duration of an fsync. Without it, most steps of background work would take no time. */
  readonly syncMs: number;
  /** Whether each node also copies a log that is too large to simulate, during the whole run. */
  readonly hasEndlessMove: boolean;
}

const valueBytes = 32_000;
const largeBytes = 2 * segmentBytes;

/** These logs get their records after the load, and then leave their carriers at the same time. */
export const crowdPlans: readonly LogPlan[] = several(4, 'reports', { valueBytes, totalBytes: 6 * valueBytes });

/** Next to an endless move, this log is large enough to move, but has no urgent reason. */
export const largePlan: LogPlan = {
  name: 'drafts',
  valueBytes,
  totalBytes: 9 * valueBytes,
  carriedBytesMax: largeBytes,
};

export function drawHousekeepingPlan(seed: string): HousekeepingPlan {
  const random = randomOf(seed).fork('housekeeping plan');
  const eraseAfterMs = random.pick([15_000, 3_600_000]);
  const hasEndlessMove = random.chance(1 / 3);
  // Next to an endless move, each step of a less urgent one waits 30 s, so it gets only one step.
  const moveLimits = hasEndlessMove ? { largeBytes } : { stepBytes: segmentBytes / 2 };
  return {
    ...drawHealthyPlan(seed),
    segmentBytes,
    smallBytesMax,
    smallLogLimits: { moveLimits },
    carrierSettings: { carriedRangeBytes: 2048, cleaning: { surplusParts: 16, eraseAfterMs } },
    retentionCheckMs: 2000,
    archiveRoundMs: 5000,
    scrub: { bytesPerSecond: 2 * segmentBytes, everyMs: 5000 },
    hasDiskThreads: true,
    syncMs: random.pick([1, 5, 20]),
    hasEndlessMove,
    logPlans: logPlansOf(random.pick([2, 6, 12])),
  };
}

/** The logs get nearly twice the free space. Their live records take less than half of it. */
function logPlansOf(keys: number): readonly LogPlan[] {
  return [
    // These lose no record. They share carriers with the next two kinds, so cleaning copies them.
    ...several(3, 'accounts', { valueBytes: 500, totalBytes: 8000, maxBytes: 2 ** 30 }),
    ...several(3, 'invoices', { valueBytes: 500, totalBytes: 8000, maxAgeMs: 2 ** 32 }),
    ...several(3, 'visits', { valueBytes, totalBytes: freeBytes / 8, maxBytes: 3 * valueBytes }),
    ...several(2, 'sessions', { valueBytes, totalBytes: freeBytes / 8, maxAgeMs: 5000 }),
    ...several(3, 'state', { valueBytes, totalBytes: freeBytes / 4, keys }),
    ...several(1, 'orders', { valueBytes, totalBytes: freeBytes / 3, archiveAfterMs: 2000 }),
    // This one outgrows its carrier halfway through the load.
    ...several(1, 'uploads', { valueBytes, totalBytes: 2 * smallBytesMax }),
  ];
}

function several(count: number, prefix: string, plan: Omit<LogPlan, 'name'>): readonly LogPlan[] {
  return Array.from({ length: count }, (_, at) => ({ ...plan, name: `${prefix}-${at}` }));
}
