import type { groupsV1 } from '@commitlog/api';
import type { StoredCursor, StoredProgress } from './group-records.js';

/*
 * An owner's progress says which records after its cursor are finished, and when others are due
 * again. The coordinator stores it without decoding it. Losing it only repeats records, but an
 * outdated one would skip some, so it counts only in the epoch that it names.
 */

/** What the owner of a log reports. */
export type ProgressReport = Omit<StoredProgress, 'epoch' | 'format'>;

/** The progress of a cursor's last owner, unless it is outdated. */
function progressOf({ progress, epoch }: StoredCursor): StoredProgress | undefined {
  return progress?.epoch === epoch ? progress : undefined;
}

/**
 * The progress for the next epoch. An owner with another format would repeat the first records of a
 * key, and its successor would skip the later ones.
 *
 * @param cursor where the next owner begins
 */
export function handedOver(
  stored: StoredCursor,
  format: string | undefined,
  cursor: number,
): StoredProgress | undefined {
  const progress = progressOf(stored);
  if (progress === undefined || progress.format !== format) return undefined;
  const isUseful = cursor >= stored.cursor && cursor < progress.front;
  return isUseful ? { ...progress, epoch: stored.epoch + 1, sequence: 0 } : undefined;
}

/** The cursor after a report of its owner; `undefined` if the report is late or known. */
export function withProgress(stored: StoredCursor, report: ProgressReport, format: string): StoredCursor | undefined {
  if (report.sequence <= (progressOf(stored)?.sequence ?? 0)) return undefined;
  return { ...stored, progress: { ...report, epoch: stored.epoch, format } };
}

/**
 * The progress in an answer to the owner.
 *
 * @param room what the answer can still take; `undefined` if the owner needs no data
 */
export function reportedProgress(stored: StoredCursor, room: { bytes: number } | undefined): groupsV1.StoredProgress {
  const { sequence = 0, data = '' } = progressOf(stored) ?? {};
  if (data.length > (room?.bytes ?? 0)) return { sequence };
  if (room !== undefined) room.bytes -= data.length;
  return { sequence, data: Buffer.from(data, 'base64') };
}

/** What descriptions and metrics show; `undefined` if the progress says no more than the cursor. */
export function shownProgress(
  stored: StoredCursor,
): { readonly front: number; readonly waitingLanes: number } | undefined {
  const { front = 0, waiting = 0 } = progressOf(stored) ?? {};
  return front > stored.cursor ? { front, waitingLanes: waiting } : undefined;
}
