import { type groupsV1, isKeyLane, keptJobsMax, laneKindOf } from '@commitlog/api';
import type { IndexedLog, LogIndex } from '../logs/log-index.js';
import { reportedResults } from '../restore/restored-cursors.js';
import { reportedDeaths } from '../state/crashes.js';
import type { Group } from '../state/group.js';
import { isRepeating, type KeptJob, lettersAhead, type StoredCursor } from '../state/group-records.js';
import { knowsKeptLanes, reportedJobs } from '../state/jobs.js';
import type { MemberReport } from '../state/member.js';
import { reportedProgress } from '../state/progress.js';
import { slotsOf } from '../state/shares.js';
import { lettersIdOf, replayIdOf } from './replay-members.js';

/** A request that a round has taken note of. */
export interface Heard {
  readonly report: MemberReport;
  /** Absent if a member leaves a group that was deleted. */
  readonly group: Group | undefined;
  /** `<group>.replay`, if the member takes part in a replay. */
  readonly replay: Group | undefined;
}

/**
 * The logs and replays in the answer to a member.
 *
 * @param room how much progress the answer can still take
 */
export function assignedLogs(
  { report, group, replay }: Heard,
  index: LogIndex,
  room: { bytes: number },
): groupsV1.AssignedLog[] {
  const { id, progressFormat, takesNotes, takesReplays } = report;
  const heldLogs = new Map(report.held.filter(({ isReleased }) => !isReleased).map((held) => [held.log, held]));
  // A log and its replay have the same keys, but different records.
  const by = takesNotes ? laneKindOf(progressFormat) : undefined;
  const keptIn = (of: Group | undefined, log: string): readonly KeptJob[] =>
    of?.cursors.get(log)?.kept?.filter(({ lane }) => isKeyLane(by, lane)) ?? [];
  // Without `replay`, the next request also concerns it, and finds out which keys are busy there.
  const knowsBusyKeys = (letters: string): boolean => {
    const stored = replay?.cursors.get(letters);
    return replay !== undefined && (stored === undefined || knowsKeptLanes(stored, report));
  };
  const logs: groupsV1.AssignedLog[] = [];
  const add = (assigned: groupsV1.AssignedLog, stored: StoredCursor, related: readonly KeptJob[]): void => {
    const held = heldLogs.get(assigned.logId);
    const hasBegun = held?.hasBegun === true && held.epoch === stored.epoch;
    const hasProgress = progressFormat !== undefined && (assigned.replay === undefined || takesNotes);
    const progress = hasProgress ? reportedProgress(stored, hasBegun ? undefined : room) : undefined;
    // The member gets the log with the next answer that has room for its progress.
    if (progress !== undefined && progress.data === undefined && held === undefined) return;
    logs.push({ ...assigned, ...(progress && { progress }), jobs: reportedJobs(stored, slotsOf(stored), related) });
  };
  for (const [logId, stored] of group?.logsOf(id) ?? []) {
    const log = index.get(logId);
    const replays = Object.keys(stored.replayEnds ?? {});
    const mustWait = takesReplays && !replays.every(knowsBusyKeys);
    if (log === undefined || (mustWait && !heldLogs.has(logId))) continue;
    const retention = log.retentionMs !== undefined && { retentionMs: BigInt(log.retentionMs) };
    const related = replays.flatMap((letters) => keptIn(replay, letters));
    add({ ...assignedOf(log.name, logId, stored), ...retention }, stored, related);
  }
  for (const [lettersId, stored] of replay?.logsOf(id) ?? []) {
    const source = sourceOf(lettersId, index);
    if (source === undefined) continue;
    const letters = { sourceId: source.id, lettersId, lettersLog: index.get(lettersId)!.name };
    add(
      { ...assignedOf(source.name, replayIdOf(lettersId), stored), replay: letters },
      stored,
      keptIn(group, source.id),
    );
  }
  return logs;
}

export function formerLogs(
  { report: { id, held }, group, replay }: Heard,
  index: LogIndex,
  isStoreFull: boolean,
): groupsV1.FormerLogs {
  const keptReplays = replay?.keptLogsOf(id).map(({ logId, epoch }) => ({ logId: replayIdOf(logId), epoch }));
  const keptLogs = [...(group?.keptLogsOf(id) ?? []), ...(keptReplays ?? [])];
  const deletedLogs = held.map(({ log }) => log).filter((log) => index.get(lettersIdOf(log) ?? log) === undefined);
  const roomForJobs = isStoreFull ? 0 : Math.min(group?.roomForJobsOf(id) ?? 0, replay?.roomForJobs ?? keptJobsMax);
  return { roomForJobs, keptLogs, deletedLogs };
}

/** The log whose dead letters another one has. */
export function sourceOf(letters: string, index: LogIndex): IndexedLog | undefined {
  return index.get(index.get(letters)?.deadLettersOf ?? '');
}

function assignedOf(log: string, logId: string, stored: StoredCursor): groupsV1.AssignedLog {
  const { epoch, cursor, skipped, resetEpoch, crashes, slots } = stored;
  const assigned = {
    log,
    logId,
    epoch,
    cursor: BigInt(cursor),
    skipped: BigInt(skipped),
    resetEpoch,
    ...(slots !== undefined && { slots }),
    ...reportedResults(stored),
    ...(cursor < (stored.unfinishedOffset ?? 0) && { isUnfinished: true }),
    ...(lettersAhead(stored) && { hasLettersAhead: true }),
    ...(isRepeating(stored) && { isRepeating: true }),
  };
  return crashes === undefined ? assigned : { ...assigned, losses: crashes.losses, deaths: reportedDeaths(stored) };
}
