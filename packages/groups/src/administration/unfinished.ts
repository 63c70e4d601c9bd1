import { failingAttemptsMin, frontOf, slotCount, slotOf, slotsIn } from '@commitlog/api';
import type { LogPosition } from '../logs/log-positions.js';
import type { StoredCursor } from '../state/group-records.js';
import { decodedProgress, progressOf } from '../state/progress.js';
import { sharesOf, slotsOf } from '../state/shares.js';

/**
 * Number of records from an offset to the end of a log that a group has not finished. The log is
 * not read, so two things are assumed: unread records are spread evenly over the slots, and a lane
 * that begins before the offset has only its first record there.
 *
 * @param nowMs leaves out the lanes that are postponed until after this time. Default: none
 */
export function unfinishedFrom(
  { offset, endOffset }: LogPosition,
  stored: StoredCursor | undefined,
  nowMs: number = Number.POSITIVE_INFINITY,
): number {
  const countFrom = (first: number): number => Math.max(endOffset - Math.max(first, offset), 0);
  if (stored?.shares === undefined && stored?.progress === undefined) return countFrom(stored?.cursor ?? 0);
  let unfinished = 0;
  for (const share of sharesOf(stored)) {
    const progress = decodedProgress(share);
    for (const slot of slotsIn(slotsOf(share))) unfinished += countFrom(frontOf(progress, slot)) / slotCount;
    for (const { hash, offset: first, count = 1, retry } of progress.lanes) {
      if (retry?.isPostponed && retry.dueAtMs > nowMs) continue;
      const beforeFront = countFrom(first) - countFrom(frontOf(progress, slotOf(hash)));
      unfinished += Math.max(Math.min(first < offset ? count - 1 : count, beforeFront), 0);
    }
  }
  // Rounds up, because an autoscaler may stop all workers at 0.
  return Math.min(Math.ceil(unfinished), countFrom(stored.cursor));
}

/** As `GroupLog.failing` in `groups.proto`. */
export function failingIn(stored: StoredCursor): number {
  const failing = sharesOf(stored).flatMap((share) => {
    const attemptsMin = progressOf(share)?.isFull ? 0 : failingAttemptsMin;
    return decodedProgress(share).lanes.filter(({ retry }) => retry !== undefined && retry.attempts >= attemptsMin);
  });
  return failing.length;
}
