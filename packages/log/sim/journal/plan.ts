import type { SeededRandom } from '@commitlog/simulation';

/** The directory of the journal. Those of the logs are below it. */
export const dir = '/node';
export const journalPath: string = `${dir}/JOURNAL`;

/** The random choices of one seed. */
export interface Plan {
  readonly logs: number;
  readonly journalBytes: number;
  readonly segmentBytes: number;
  /** Maximum duration of an fsync. */
  readonly syncMsMax: number;
  /** Maximum pause between two calls of a user. Long ones let batches age in the journal. */
  readonly pauseMsMax: number;
  /** Share of the appends that are too large for the journal. */
  readonly largeShare: number;
  /** Share of the operations at which a power cut is tried; ten times that in a replay. */
  readonly crashShare: number;
}

/** How a process ends. */
export type Ending = 'power cut' | 'kill' | 'stop';

/** What goes wrong while a process runs. */
export type DiskFault = (typeof diskFaults)[number];

const diskFaults = [
  'none',
  'full disk',
  'failed write of the journal',
  'failed sync of the journal',
  'failed sync of a segment',
  'no space for the journal',
] as const;

/** The random choices of one process. */
export interface LifePlan {
  /** The process ends after this number of disk operations. */
  readonly operations: number;
  readonly ending: Ending;
  readonly fault: DiskFault;
  /** Number of operations before the fault. */
  readonly faultAfter: number;
  /** Whether the logs fall silent for a minute, instead of a fault. */
  readonly hasPause: boolean;
}

/** The rare states that the seeds must reach. */
export const states = [
  'a replay repeats lost batches',
  'the halves change',
  'a replay is interrupted',
  'the journal fails',
  'a write of the journal fails',
  'an append finds the disk full',
  'damage is reported',
  'a replay frees space',
  'copies replace their originals',
  'a log is created again',
  'another replica takes a directory',
  'an idle journal is erased',
] as const;

export function drawPlan(random: SeededRandom): Plan {
  return {
    logs: random.pick([2, 3, 4]),
    journalBytes: random.pick([6, 12, 24, 120]) * 4096,
    segmentBytes: random.pick([8192, 65_536, 1 << 20]),
    syncMsMax: random.pick([1, 10, 50]),
    pauseMsMax: random.pick([10, 1500]),
    largeShare: random.pick([0, 0, 0.05]),
    crashShare: random.chance(0.05) ? 1 : 0.02,
  };
}

export function drawLife(random: SeededRandom, { crashShare }: Plan): LifePlan {
  // Short lives end within the replay.
  const operations = random.chance(0.2) ? 1 + random.below(40) : 200 + random.below(crashShare === 1 ? 100 : 900);
  const fault = random.chance(0.4) ? 'none' : random.pick(diskFaults);
  return {
    operations,
    ending: random.pick(['power cut', 'power cut', 'kill', 'stop']),
    fault,
    faultAfter: random.below(operations),
    hasPause: fault === 'none' && random.chance(0.3),
  };
}
