import {
  allSlots,
  decodeProgress,
  encodeProgress,
  frontOf,
  type groupsV1,
  isKeyLane,
  type LaneProgress,
  laneKindOf,
  lanesMax,
  type Progress,
  slotOf,
  slotsIn,
} from '@commitlog/api';
import type { StoredProgress, StoredShare } from './group-records.js';

/*
 * An owner's progress says which records after its cursor are finished, and when others are due
 * again. Losing it only repeats records, but an outdated one would skip some, so it counts only in
 * the epoch that it names.
 */

/** Progress cannot say that a record is further from its front. */
const distanceMax = 2 ** 48 - 1;

/** Size of the progress of all shares of a log, which must fit into one value of the store. */
export const progressBytesMax = 500_000;

/** What the owner of a log reports. */
export type ProgressReport = Omit<StoredProgress, 'epoch' | 'format'> & { readonly format?: string | undefined };

/** What a member can read. */
export interface Reader {
  readonly progressFormat?: string | undefined;
  readonly takesNotes?: boolean | undefined;
}

/** The progress of a cursor's last owner, unless it is outdated. */
export function progressOf({ progress, epoch }: StoredShare): StoredProgress | undefined {
  return progress?.epoch === epoch ? progress : undefined;
}

/**
 * The progress for the next epoch. An owner that cannot read it would repeat the first records of a
 * key, and its successor would skip the later ones.
 *
 * @param cursor where the next owner begins
 */
export function handedOver(
  stored: StoredShare,
  { progressFormat: format, takesNotes }: Reader,
  cursor: number,
): StoredProgress | undefined {
  const progress = progressOf(stored);
  if (progress === undefined || (progress.format !== format && !takesNotes)) return undefined;
  if (cursor < stored.cursor || cursor >= progress.front) return undefined;
  const renewed = { ...progress, epoch: stored.epoch + 1, sequence: 0 };
  if (takesNotes) return renewed;
  // An owner without notes gets one front and a limited number of lanes, and repeats the rest.
  const { front: highest, fronts = [], lanes } = decodedProgress(stored);
  const sorted = lanes.toSorted((one, other) => one.offset - other.offset);
  const front = Math.min(...fronts, sorted[lanesMax]?.offset ?? highest);
  if (front === highest) return renewed;
  return encodedProgress(
    { front, lanes: sorted.filter(({ offset }) => offset < front) },
    { ...renewed, cursor: stored.cursor },
  );
}

/** Progress for the start of an epoch; `undefined` if it says no more than the cursor. */
export function encodedProgress(
  progress: Progress,
  { cursor, epoch, format }: Pick<StoredProgress, 'epoch' | 'format'> & Pick<StoredShare, 'cursor'>,
): StoredProgress | undefined {
  if (progress.front <= cursor || progress.front - cursor > distanceMax) return undefined;
  const { data, ...encoded } = encodeProgress(progress);
  return { ...encoded, data: data.toString('base64'), epoch, format, sequence: 0 };
}

/** Stored progress without its epoch, as a backup has it. */
export type PortableProgress = Pick<StoredProgress, 'format' | 'data' | 'counts'>;

/**
 * What progress says of the records before an offset, for a share that begins an epoch. New records
 * get the later offsets, and must not count as finished.
 */
export function progressBefore(
  endOffset: number,
  progress: PortableProgress | undefined,
  { cursor, epoch }: Pick<StoredShare, 'cursor' | 'epoch'>,
): StoredProgress | undefined {
  if (progress === undefined) return undefined;
  const stored = { ...progress, epoch, sequence: 0, front: 0, waiting: 0 };
  const { front, fronts, lanes } = decodedProgress({ owner: '', epoch, cursor, skipped: 0, progress: stored });
  const end = Math.min(front, endOffset);
  return encodedProgress(
    {
      front: end,
      fronts: fronts?.map((each) => Math.min(each, end)),
      lanes: lanes.filter(({ offset }) => offset < end),
    },
    { cursor, epoch, format: progress.format },
  );
}

/** The cursor after a report of its owner; `undefined` if the report is late or known. */
export function withProgress(stored: StoredShare, report: ProgressReport, format: string): StoredShare | undefined {
  if (report.sequence <= (progressOf(stored)?.sequence ?? 0)) return undefined;
  return { ...stored, progress: { ...report, epoch: stored.epoch, format: report.format ?? format } };
}

/**
 * The progress in an answer to the owner.
 *
 * @param room what the answer can still take; `undefined` if the owner needs no data
 */
export function reportedProgress(stored: StoredShare, room: { bytes: number } | undefined): groupsV1.StoredProgress {
  const { sequence = 0, data = '', format, counts = [] } = progressOf(stored) ?? {};
  const bytes = data.length + 4 * counts.length;
  if (bytes > (room?.bytes ?? 0)) return { sequence };
  if (room !== undefined) room.bytes -= bytes;
  return { sequence, data: Buffer.from(data, 'base64'), ...(data !== '' && { format, counts: { values: counts } }) };
}

/** About the size of progress in the store. */
export function storedBytesOf(progress: Pick<StoredProgress, 'data' | 'counts'> | undefined): number {
  return progress === undefined ? 0 : progress.data.length + (progress.counts?.join().length ?? 0);
}

/**
 * The fronts and lanes of a share, together with what its cursor says, which may be newer.
 *
 * @param format progress in any other one counts as absent
 */
export function decodedProgress(share: StoredShare, format: string | undefined = share.progress?.format): Progress {
  const { cursor } = share;
  const [stored, by] = [progressOf(share), laneKindOf(format)];
  const isReadable = stored !== undefined && stored.format === format && by !== undefined;
  const progress = isReadable ? decodeProgress(Buffer.from(stored.data, 'base64'), stored.counts) : undefined;
  if (progress === undefined) return { front: cursor, lanes: [] };
  const lanes = progress.lanes.flatMap((lane): LaneProgress[] => {
    if (lane.offset >= cursor) return [lane];
    const isFinished = !isKeyLane(by, lane.hash) || frontOf(progress, slotOf(lane.hash)) <= cursor;
    return isFinished ? [] : [{ ...lane, offset: cursor, retry: undefined }];
  });
  const fronts = slotsIn(allSlots).map((slot) => Math.max(cursor, frontOf(progress, slot)));
  return { front: Math.max(...fronts), fronts, lanes };
}
