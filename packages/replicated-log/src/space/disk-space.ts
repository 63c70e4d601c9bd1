/** The disk of a node, as its background jobs see it. */
export interface DiskSpace {
  /** What can be written before the disk counts as full. */
  readonly freeBytes: number;
  /** What a job that frees space may write to a full disk. */
  readonly reserveBytes: number;
  /** What other jobs than the asking one are about to write. */
  readonly claimedBytes: number;
  /** The part of the free space that appends must leave, so that a compaction can begin. */
  readonly headroomBytes: number;
  /** What the compacted logs store besides their histories. */
  readonly uncompactedBytes: number;
  /** Number of compacted logs. */
  readonly logs: number;
}

/** A node that does not answer must not stop the work of the others. */
export const unknownDisk: DiskSpace = {
  freeBytes: Number.POSITIVE_INFINITY,
  reserveBytes: 0,
  claimedBytes: 0,
  headroomBytes: 0,
  uncompactedBytes: 0,
  logs: 1,
};

/** What appends may still take. */
export function roomOf({ freeBytes, headroomBytes }: DiskSpace): number {
  return freeBytes - headroomBytes;
}

/** Whether uncompacted records have taken half of the space that they can have. */
export function isShort(disk: DiskSpace): boolean {
  return disk.uncompactedBytes >= roomOf(disk);
}
