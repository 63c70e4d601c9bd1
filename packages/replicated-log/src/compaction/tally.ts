import { headerBytes } from '@commitlog/record';
import { baseTimeBytes } from '@commitlog/record/format';

/** What a scan has counted in a piece. The sizes are without compression. */
export interface Tally {
  readonly firstOrdinal: number;
  /** Size of the batches. */
  plainBytes: number;
  /** Size of the records that the run removes. */
  replacedBytes: number;
  /** Size of the other records, if each became a batch. */
  survivorBytes: number;
  /** Number of ranges of replaced records. */
  gaps: number;
  /** The most that compression saves in one batch. */
  savedBytesMax: number;
}

/** Each stretch of survivors needs a header and a base time. */
export const batchOverheadBytes: number = headerBytes + baseTimeBytes;

export function emptyTally(firstOrdinal: number): Tally {
  return { firstOrdinal, plainBytes: 0, replacedBytes: 0, survivorBytes: 0, gaps: 0, savedBytesMax: 0 };
}

/**
 * The space to claim for the copy of a piece, which can exceed the original. It leaves out the
 * headers of kept entries, stubs, and the gaps of expired tombstones.
 */
export function copyBytesOf(tally: Readonly<Tally>, storedBytes: number): number {
  const { plainBytes, replacedBytes, survivorBytes, gaps } = tally;
  const stretchBytes = plainBytes - replacedBytes + gaps * batchOverheadBytes;
  // A gap cuts at most two batches, whose stretches may lose all of their compression.
  const cutBytes = gaps * (batchOverheadBytes + 2 * tally.savedBytesMax);
  return Math.min(survivorBytes, stretchBytes, storedBytes + cutBytes);
}

/** About how much smaller than a piece its copy is, if uncut batches are compressed alike. */
export function gainBytesOf(tally: Readonly<Tally>, storedBytes: number): number {
  const survivingShare = 1 - tally.replacedBytes / Math.max(1, tally.plainBytes);
  return Math.max(0, storedBytes - copyBytesOf(tally, survivingShare * storedBytes));
}
