import { lastFreeSegments } from '../space/admission.js';
import type { FreeSpace } from '../space/member-disks.js';

/** What the leader of a carrier knows when it chooses its next step. */
export interface Situation {
  readonly segmentBytes: number;
  /** Size of the entries that the logs need. */
  readonly neededBytes: number;
  /** Size of the other entries in the segments that the logs hold. */
  readonly unusedBytes: number;
  /** Whether those segments may contain removed records. */
  readonly hasRemovals: boolean;
  /** The surplus parts, as a multiple of the number at which gathering begins. */
  readonly partPressure: number;
  readonly free: FreeSpace;
  /** Why the oldest of those segments must go, if it must. */
  readonly erasure: 'requested' | 'daily' | undefined;
  /** Whether a running member is far behind. It would chase the copies. */
  readonly hasLaggard: boolean;
  /** Whether it is time to look for logs that are costly to read. */
  readonly isReviewDue: boolean;
}

/** `erasing` and `cleaning` both copy what the logs need of the oldest segment. */
export interface Task {
  readonly kind: 'erasing' | 'cleaning' | 'gathering';
  /** See `StepRequest.urgency`. */
  readonly urgency: number;
  /** What appends would exhaust without the task. `admission.ts` decides whether they wait. */
  readonly relieves?: 'disk' | 'memory' | undefined;
}

/** Numbers of segments. */
const segments = {
  /** Less unused space is not worth copying a large carrier. */
  unusedMin: 1 / 16,
  /** The same while the disk has plenty of space. */
  tolerated: 2,
  /** With less free space, nothing is gathered. */
  freeForGathering: 8,
} as const;
/** The unused share of the needed bytes for which these are copied, if disks are short of space. */
const gainMin = { quorum: 1 / 16, minority: 1 / 4 } as const;
/** At this pressure, appends wait for gathering. From 2 on, it no longer rests. */
const pressureMax = 3;

/** The most important task. If old segments and parts both need work, they take turns. */
export function nextTask(situation: Situation, previous: Task['kind'] | undefined): Task | undefined {
  const forSpace = cleanShortDisk(situation);
  if (forSpace !== undefined) return forSpace;
  const due = [erase(situation), cleanMostlyUnused(situation), gatherForMemory(situation)];
  const tasks = due.filter((task) => task !== undefined);
  if (tasks.length === 0) return gatherForReads(situation);
  return {
    kind: tasks.at(previous === 'gathering' ? 0 : -1)!.kind,
    urgency: Math.max(...tasks.map(({ urgency }) => urgency)),
    relieves: tasks.find(({ relieves }) => relieves !== undefined)?.relieves,
  };
}

/** Whether disks have so little space that each freed segment should be removed at once. */
export function isTight({ free, segmentBytes }: Situation): boolean {
  return free.leastBytes < segments.freeForGathering * segmentBytes;
}

/**
 * The unused entries may lie behind all needed ones, which must be copied first. So cleaning begins
 * while twice their size is still free.
 */
export function cleanShortDisk({
  free,
  unusedBytes,
  neededBytes,
  segmentBytes,
  hasRemovals,
}: Situation): Task | undefined {
  if (unusedBytes < segments.unusedMin * segmentBytes) {
    // The remains of many small carriers add up, and each takes only one step.
    const isCheap = hasRemovals && neededBytes <= segmentBytes;
    return isCheap && free.quorumBytes === 0 ? { kind: 'cleaning', urgency: 1 } : undefined;
  }
  // On a full disk, any gain is worth the work.
  const pays = unusedBytes >= gainMin.quorum * neededBytes || free.quorumBytes === 0;
  if (pays && 2 * unusedBytes > free.quorumBytes) return { kind: 'cleaning', urgency: 1, relieves: 'disk' };
  const helpsMinority = unusedBytes >= gainMin.minority * neededBytes && 2 * unusedBytes > free.leastBytes;
  return helpsMinority && unusedBytes >= segmentBytes ? { kind: 'cleaning', urgency: 1 } : undefined;
}

function erase({ erasure }: Situation): Task | undefined {
  return erasure && { kind: 'erasing', urgency: erasure === 'requested' ? 0.9 : 0.7 };
}

/** Each copied byte then frees at least another one. The urgency grows if appends are faster. */
function cleanMostlyUnused({ unusedBytes, neededBytes, segmentBytes, hasLaggard }: Situation): Task | undefined {
  const excess = unusedBytes / Math.max(neededBytes, segments.tolerated * segmentBytes) - 1;
  return excess > (hasLaggard ? 1 : 0) ? { kind: 'cleaning', urgency: Math.min(1, excess) } : undefined;
}

function gatherForMemory(situation: Situation): Task | undefined {
  const { partPressure, hasLaggard, free, segmentBytes } = situation;
  if (free.quorumBytes < lastFreeSegments * segmentBytes) return undefined;
  const excess = partPressure - 1;
  if (excess <= (hasLaggard || isTight(situation) ? 1 : 0)) return undefined;
  return {
    kind: 'gathering',
    urgency: Math.min(1, excess),
    relieves: partPressure >= pressureMax ? 'memory' : undefined,
  };
}

function gatherForReads(situation: Situation): Task | undefined {
  const isDue = situation.isReviewDue && !situation.hasLaggard && !isTight(situation);
  return isDue ? { kind: 'gathering', urgency: 0 } : undefined;
}
