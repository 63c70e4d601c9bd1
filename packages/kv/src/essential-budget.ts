/** The share of writes in the smallest reserve of a full disk. Elections need the rest. */
const bytesMin = 64 * 1024;
/** A larger state gets no larger reserve. */
const stateBytesMax = 2 * 1024 * 1024;
/** The size of the reserve, and of the longest series of writes, as multiples of the state. */
const reserveFactor = 8;
const seriesFactor = 3;

/** The space that a member reserves for series of essential writes. */
export function seriesReserveBytes(stateBytes: number): number {
  return reserveFactor * Math.min(stateBytes, stateBytesMax);
}

export interface EssentialUsage {
  /** The size of the essential entries since the last ordinary one. */
  readonly usedBytes: number;
  /** The size of the state before them. No reserve has grown since then. */
  readonly stateBytes: number;
  /** What is left of this member's reserve for series. */
  readonly reservedBytes: number;
}

/**
 * What a leader may still write to full disks. Its own reserve cannot decide alone, because
 * followers may have to spend theirs earlier.
 *
 * @param beginsSeries whether the rest of a series must fit too, so that it does not stop halfway
 */
export function essentialBytesLeft(
  { usedBytes, stateBytes, reservedBytes }: EssentialUsage,
  beginsSeries: boolean,
): number {
  const ofReserve = Math.min(seriesReserveBytes(stateBytes) - usedBytes, reservedBytes);
  const seriesBytes = beginsSeries ? seriesFactor * Math.min(stateBytes, stateBytesMax) : 0;
  return Math.max(bytesMin - usedBytes, ofReserve) - seriesBytes;
}
