import { replayGroupOf } from '@commitlog/record';
import type { IndexedLog, LogIndex } from '../logs/log-index.js';
import type { FindGroup } from '../rounds/rounds.js';
import type { Group } from '../state/group.js';
import type { Job, StoredCursor } from '../state/group-records.js';
import type { HeldReport } from '../state/member.js';
import { decodedProgress } from '../state/progress.js';
import { sharesOf } from '../state/shares.js';
import { requireGroup } from './administration.js';
import { sorted } from './described-cursors.js';
import { reportsOf } from './log-statuses.js';

/** A log in which jobs of a group may wait. */
export interface JobLog {
  /** For a replay: the dead-letter log. */
  readonly log: IndexedLog;
  /** The log whose permissions count. It differs from `log` only for a replay. */
  readonly source: IndexedLog;
  /** The group with the cursor. For a replay, that is `<group>.replay`. */
  readonly group: Group;
  readonly stored: StoredCursor;
  readonly reports: readonly HeldReport[];
}

/** As in `groups.proto`. */
export interface WaitingJob extends Job {
  readonly attempts: number;
  readonly dueAtMs: number;
  readonly isPostponed: boolean;
  readonly isSkipped: boolean;
  readonly error: string | undefined;
}

/** The logs and unfinished replays of a group, ordered by name. @throws ApiError `GROUP_NOT_FOUND` */
export function jobLogsOf(name: string, find: FindGroup, index: LogIndex, nowMs: number): readonly JobLog[] {
  const logsOf = (group: Group): JobLog[] => {
    const reports = reportsOf(group, nowMs);
    return [...group.cursors].flatMap(([id, stored]) => {
      const log = index.get(id);
      return log === undefined ? [] : { log, source: log, group, stored, reports: reports.get(id) ?? [] };
    });
  };
  const own = logsOf(requireGroup(find, name));
  const sources = new Map(
    own.flatMap(({ log, stored }) => Object.keys(stored.replayEnds ?? {}).map((id) => [id, log])),
  );
  const replay = sources.size === 0 ? undefined : find(replayGroupOf(name));
  const replays = (replay === undefined ? [] : logsOf(replay)).flatMap((letters) => {
    const source = sources.get(letters.log.id);
    return source === undefined ? [] : { ...letters, source };
  });
  return sorted([...own, ...replays]);
}

/** The retries in the stored progress, ordered by offset. A note is newer than that progress. */
export function waitingJobsIn({ stored, reports }: JobLog): readonly WaitingJob[] {
  const lanes = sharesOf(stored).flatMap((share) => decodedProgress(share).lanes);
  if (lanes.length === 0) return [];
  const notes = new Map(stored.notes?.map((note) => [`${note.lane} ${note.offset}`, note]));
  const running = new Set(stored.kept?.map(({ offset }) => offset));
  const errors = new Map(
    reports.flatMap(({ retryErrors = [] }) => retryErrors.map(({ offset, error }) => [Number(offset), error])),
  );
  const jobs = lanes.flatMap(({ hash: lane, offset, retry }) => {
    const note = notes.get(`${lane} ${offset}`);
    const newest = note ?? retry;
    if (newest === undefined || note?.kind === 'handled' || running.has(offset)) return [];
    const { attempts, dueAtMs = 0, isPostponed = false } = newest;
    const isSkipped = note?.kind === 'dead-letter';
    return { lane, offset, attempts, dueAtMs, isPostponed, isSkipped, error: errors.get(offset) };
  });
  return jobs.sort((one, other) => one.offset - other.offset);
}
