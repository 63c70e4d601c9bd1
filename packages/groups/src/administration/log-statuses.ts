import type { groupsV1 } from '@commitlog/api';
import type { LogIndex } from '../logs/log-index.js';
import type { Group } from '../state/group.js';
import type { HeldReport } from '../state/member.js';
import { shownProgress } from '../state/shares.js';

/** What holds up a group in a log. */
type LogStatus = Pick<
  groupsV1.GroupLog,
  'slowHandler' | 'lastFailure' | 'wait' | 'unreadAncestor' | 'front' | 'waitingLanes'
>;

/** The status of each log with a cursor, by its id. */
export function statusesOf(group: Group, index: LogIndex, nowMs: number): ReadonlyMap<string, LogStatus> {
  const members = group.members(nowMs);
  const reports = new Map<string, HeldReport>();
  for (const { logs, report } of members) {
    for (const held of report?.held ?? []) if (logs.has(held.log)) reports.set(held.log, held);
  }
  const nameOf = (id: string | undefined): string | undefined => index.get(id ?? '')?.name;
  const statuses = new Map<string, LogStatus>();
  for (const [log, stored] of group.cursors) {
    const { slowHandler, lastFailure, wait } = reports.get(log) ?? {};
    // Only the SDK's members wait for ancestors.
    const ancestor = members.length > 0 ? nameOf(group.awaitedAncestorOf(log)) : undefined;
    const progress = shownProgress(stored);
    statuses.set(log, {
      slowHandler,
      lastFailure,
      wait: ancestor === undefined ? wait : { reason: 'ancestor', ancestor },
      unreadAncestor: nameOf(group.unreadAncestors.get(log)),
      front: progress && BigInt(progress.front),
      waitingLanes: progress?.waitingLanes,
    });
  }
  return statuses;
}

/** For a caller that may not consume the log: error texts can contain record data. */
export function withoutErrorTexts({ lastFailure, wait, ...status }: LogStatus = {}): LogStatus {
  return {
    ...status,
    lastFailure: lastFailure && { ...lastFailure, error: undefined },
    wait: wait && { ...wait, error: undefined },
  };
}
