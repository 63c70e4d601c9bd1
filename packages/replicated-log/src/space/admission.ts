/**
 * The rules by which appends wait for a job that frees space. Without such a job they never wait:
 * they fill the disk, and are then refused with `no-space`.
 */
import { roomOf } from './disk-space.js';
import type { MemberDisks } from './member-disks.js';

/** What the job of a log is doing to make room. A log has at most one such job. */
export type Relief =
  /** A step that frees unused entries of a carrier waits for its turn, or runs. */
  | { readonly job: 'cleaning'; readonly segmentBytes: number }
  /** The same for a step without which the logs of a carrier would exhaust the memory. */
  | { readonly job: 'gathering' }
  | { readonly job: 'compaction'; readonly isUnderWay: boolean; readonly leftOut: readonly string[] }
  | {
      readonly job: 'upload';
      readonly objectBytes: number;
      /** How long the free space must last until uploads free more. 0 if that is not soon. */
      readonly horizonMs: number;
      /** Whether a full object was just stored. */
      readonly isFreeingSpace: boolean;
    };

/** No measurement shows the appends in flight, so they must not be able to fill the disk. */
export interface Go {
  readonly kind: 'go';
  readonly pendingBytesMax: number;
}

export interface SlowDown {
  readonly kind: 'slow';
  readonly bytesPerSecond: number;
  readonly pendingBytesMax: number;
  /** The disks must be measured again after this growth. */
  readonly stepBytes: number;
}

export interface Wait {
  readonly kind: 'wait';
  readonly reason: string;
}

export type Admission = Go | SlowDown | Wait;

type Disks = Pick<MemberDisks, 'own' | 'free' | 'isFull' | 'holdsForQuorum'>;

/** With less free space than this many segments, appends wait for cleaning. */
export const lastFreeSegments = 4;
/** Shares of the free space for the appends in flight. */
const pendingShares = { ofCompactedLogs: 1 / 4, ofArchivedLog: 1 / 256 } as const;

const go: Go = { kind: 'go', pendingBytesMax: Number.POSITIVE_INFINITY };

export function admissionOf(relief: Relief | undefined, disks: Disks): Admission {
  if (relief === undefined) return go;
  switch (relief.job) {
    case 'cleaning':
      return disks.free.quorumBytes < lastFreeSegments * relief.segmentBytes ? waitFor('cleaning') : go;
    case 'gathering':
      return { kind: 'wait', reason: 'cleaning must free memory first' };
    case 'compaction':
      return relief.isUnderWay && isCritical(disks, relief.leftOut) ? waitFor('a compaction') : besideCompaction(disks);
    case 'upload':
      if (disks.isFull) return relief.isFreeingSpace ? waitFor('an upload') : go;
      return relief.horizonMs > 0 ? atRateOfUploads(relief, disks) : go;
  }
}

export function waitFor(job: string): Wait {
  return { kind: 'wait', reason: `${job} must free disk space first` };
}

/** Whether appends are about to take the space that compactions need. A minority does not count. */
export function isCritical(disks: Pick<Disks, 'holdsForQuorum'>, leftOut: readonly string[]): boolean {
  return !disks.holdsForQuorum((disk) => disk.uncompactedBytes < 3 * roomOf(disk), leftOut);
}

function besideCompaction({ own: { freeBytes, logs } }: Disks): Go {
  // A full disk refuses appends with its own error.
  if (freeBytes === 0) return go;
  return { kind: 'go', pendingBytesMax: Math.ceil((pendingShares.ofCompactedLogs * freeBytes) / logs) };
}

/**
 * The rate falls with the free space, until the uploads free as much as the appends take. A
 * threshold would be too coarse: space comes back in whole segments, and the upload of one may take
 * longer than clients wait.
 */
function atRateOfUploads(relief: Extract<Relief, { job: 'upload' }>, { free }: Disks): SlowDown {
  const { objectBytes, horizonMs } = relief;
  // A minority that other data keeps full must not stop the log.
  const freeBytes = free.leastBytes >= objectBytes ? free.leastBytes : free.quorumBytes;
  return {
    kind: 'slow',
    bytesPerSecond: (1000 * freeBytes) / horizonMs,
    pendingBytesMax: Math.ceil(pendingShares.ofArchivedLog * Math.max(freeBytes, objectBytes)),
    stepBytes: uploadStepBytes(freeBytes, objectBytes),
  };
}

/** The growth of an archived log after which it must look at its disks and its backlog again. */
export function uploadStepBytes(freeBytes: number, objectBytes: number): number {
  return Math.min(objectBytes, Math.ceil(pendingShares.ofArchivedLog * Math.max(freeBytes, objectBytes)));
}
