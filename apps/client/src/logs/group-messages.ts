import { Buffer } from 'node:buffer';
import type { groupsV1 } from '@commitlog/api/client';
import { CommitlogError } from '../errors.js';
import type { GroupDetails, GroupLogDescription, GroupSummary, LogWait, RecordFailure } from '../public/groups.js';

/* Converts the descriptions of groups, which a cut has too. */

/** @param logs those of all pages */
export function detailsOf(answer: groupsV1.DescribeGroupResponse, logs: readonly groupsV1.GroupLog[]): GroupDetails {
  if (answer.group === undefined) throw new CommitlogError('INTERNAL', 'the server sent a response without a group');
  const members = answer.members.map(({ memberId: id, silentMs, ...member }) => ({
    id,
    ...member,
    ...(silentMs !== undefined && { silentMs }),
  }));
  const { subscriptions, expires } = answer;
  const failing = logs.reduce((sum, log) => sum + (log.failing ?? 0), 0);
  const optional = {
    ...(failing > 0 && { failing }),
    ...(subscriptions.length > 0 && { subscriptions }),
    ...(expires && { expires }),
  };
  return { ...summaryOf(answer.group), members, logs: logs.map(logOf), ...optional };
}

export function summaryOf({
  group,
  members,
  logs,
  createTimeMs,
  failing,
  paused,
}: groupsV1.GroupSummary): GroupSummary {
  return {
    name: group,
    memberCount: members,
    logCount: logs,
    createTimeMs: Number(createTimeMs),
    ...(failing !== undefined && { failing }),
    ...(paused !== undefined && { paused: paused.patterns }),
  };
}

function logOf({
  log,
  logId,
  memberId,
  sharedBy,
  cursor,
  endOffset,
  lag,
  lagMs,
  unfinished,
  failing,
  skipped,
  resetEpoch,
  outputLog,
  slowHandler: slow,
  deaths,
  lastFailure,
  wait,
  front,
  waitingLanes,
  unreadAncestor,
  deadLetterLog,
  deadLetters,
  takesReplays,
  restoredResults,
  replayEnds,
  isRepeating,
  superseded,
  metadata,
  progress,
}: groupsV1.GroupLog): GroupLogDescription {
  return {
    log,
    logId,
    ...(memberId !== '' && { memberId }),
    cursor: Number(cursor),
    ...(sharedBy !== undefined && { sharedBy: sharedBy.ids }),
    ...(endOffset !== undefined && { end: Number(endOffset) }),
    ...(lag !== undefined && { lag: Number(lag) }),
    ...(lagMs !== undefined && { lagMs: Number(lagMs) }),
    ...(unfinished !== undefined && { unfinished: Number(unfinished) }),
    ...(failing !== undefined && { failing }),
    skipped: Number(skipped),
    ...(resetEpoch !== undefined && { resetEpoch }),
    ...(outputLog !== undefined && { outputLog }),
    ...(slow !== undefined && { slowHandler: { offset: Number(slow.offset), runningMs: Number(slow.runningMs) } }),
    ...(deaths !== undefined && { deaths: { offset: Number(deaths.offset), count: deaths.count } }),
    ...(lastFailure !== undefined && { lastFailure: failureOf(lastFailure) }),
    ...(wait !== undefined && { wait: waitOf(wait) }),
    ...(front !== undefined && { front: Number(front) }),
    ...(waitingLanes !== undefined && { waitingLanes }),
    ...(unreadAncestor !== undefined && { unreadAncestor }),
    ...(deadLetterLog !== undefined && { deadLetterLog }),
    ...(deadLetters !== undefined && { deadLetters: Number(deadLetters) }),
    ...(takesReplays !== undefined && { takesReplays }),
    ...(replayEnds.length > 0 && {
      replayEnds: Object.fromEntries(replayEnds.map(({ lettersId, endOffset }) => [lettersId, Number(endOffset)])),
    }),
    ...(isRepeating && { isRepeating }),
    ...(superseded && {
      supersededLetters: {
        [superseded.lettersId]: superseded.ranges.map(
          ({ firstOffset, nextOffset }) => [Number(firstOffset), Number(nextOffset)] as const,
        ),
      },
    }),
    ...(metadata !== undefined && { metadata }),
    ...(progress !== undefined && { progress: { ...progress, data: Buffer.from(progress.data).toString('base64') } }),
    ...(restoredResults !== undefined && { restoredResults: restoredResults.nextOffsets.map(Number) }),
    ...(restoredResults?.grown !== undefined && { restoredShares: sharesOf(restoredResults) }),
  };
}

function failureOf({
  offset,
  attempts,
  timeMs,
  error,
  retryAtMs,
  isDeadLetter,
}: groupsV1.RecordFailure): RecordFailure {
  return {
    offset: Number(offset),
    attempts,
    timeMs: Number(timeMs),
    ...(error !== undefined && { error }),
    ...(retryAtMs !== undefined && { retryAtMs: Number(retryAtMs) }),
    isDeadLetter,
  };
}

function waitOf({ reason, untilMs, error, ancestor }: groupsV1.LogWait): LogWait {
  return {
    reason,
    ...(untilMs !== undefined && { untilMs: Number(untilMs) }),
    ...(error !== undefined && { error }),
    ...(ancestor !== undefined && { ancestor }),
  };
}

/** The shares that a restore has found. */
export function sharesOf(
  restored: groupsV1.RestoredResults | undefined,
): NonNullable<GroupLogDescription['restoredShares']> {
  const shares =
    restored?.grown?.shares ?? restored?.nextOffsets.map((nextOffset, partition) => ({ partition, nextOffset }));
  return shares?.map((share) => ({ ...share, nextOffset: Number(share.nextOffset) })) ?? [];
}
