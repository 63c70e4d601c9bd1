import type { Buffer } from 'node:buffer';
import type { LogSettings } from '@commitlog/log';
import type { Files } from '@commitlog/runtime';
import type { CarriedLogs } from '../carried/carried-logs.js';
import type { LogState } from '../state/log-state.js';

/*
 * How the files of a log differ if other logs share its Raft group.
 */

const mebibyte = 1024 * 1024;
/** A disk holds at least this many segments, so that the reserve is a small part of it. */
const segmentsPerDisk = 128;
/** The leaders of this many carriers may copy onto one disk at the same time. */
export const copyingMax = 3;
/** The entries between two checkpoints have at least this many times the size of one. */
const checkpointFactor = 16;

/** A reader wants single entries, so the index leads closer to them than in other logs. */
export const carrierIndex: Pick<LogSettings, 'indexSpacingBytes' | 'indexBytesMax'> = {
  indexSpacingBytes: 1024,
  indexBytesMax: 4 * mebibyte,
};

/** Smaller segments on a small disk. Similar disks get the same size, and so the same segments. */
export async function carrierSegmentBytes(bytesMax: number, dir: string, files: Files): Promise<number> {
  // A new member has no directory yet. Opening the log reports other errors.
  const space = await files.space?.(dir.slice(0, dir.lastIndexOf('/') + 1) || '.').catch(() => undefined);
  if (space === undefined) return bytesMax;
  return Math.min(bytesMax, Math.max(mebibyte, powerOfTwoBelow((space.usedBytes + space.freeBytes) / segmentsPerDisk)));
}

/** The space that the cleaner's copies may need on a full disk. */
export function cleaningReserveBytes(
  { neededBytes, totals }: CarriedLogs,
  segmentBytes: number,
  segments: readonly { readonly bytes: number }[],
): number {
  // Appends wait while the reserve grows, so it stays ahead of the logs, in steps of a 16th.
  const unitBytes = powerOfTwoBelow(Math.max(1, neededBytes / 16));
  const allBytes = (Math.ceil(neededBytes / unitBytes) + 1) * unitBytes;
  // Parts reach beyond their segment, and may need padding.
  const stepBytes = (bytes: number): number => Math.min(allBytes, bytes + 2 * totals.rangeBytes);
  // A segment may be larger if it has a large batch, or was stored by an earlier release.
  const largestBytes = segments.reduce((largest, { bytes }) => Math.max(largest, bytes), 0);
  return Math.max(copyingMax * stepBytes(segmentBytes), stepBytes(largestBytes));
}

/**
 * The state of thousands of logs can be as large as a segment, so not each segment gets it.
 *
 * @param hasCheckpoint whether the log still has one. It can replace a damaged snapshot
 */
export function sparseCheckpoints(
  state: LogState,
  carried: CarriedLogs,
  hasCheckpoint: () => boolean,
): () => Buffer | undefined {
  let dueBytes = 0;
  return () => {
    if (carried.writtenBytes < dueBytes && hasCheckpoint()) return undefined;
    const encoded = state.encode();
    dueBytes = carried.writtenBytes + checkpointFactor * encoded.length;
    return encoded;
  };
}

function powerOfTwoBelow(bytes: number): number {
  return 2 ** Math.floor(Math.log2(bytes));
}
