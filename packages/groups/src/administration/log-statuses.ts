import type { groupsV1 } from '@commitlog/api';
import type { LogIndex } from '../logs/log-index.js';
import { reportedDeaths } from '../state/crashes.js';
import type { Group } from '../state/group.js';
import type { HeldReport } from '../state/member.js';
import { sharesOf, shownProgress } from '../state/shares.js';
import { failingIn } from './unfinished.js';

/** What holds up a group in a log. */
type LogStatus = Pick<
  groupsV1.GroupLog,
  'slowHandler' | 'lastFailure' | 'wait' | 'deaths' | 'unreadAncestor' | 'front' | 'waitingLanes' | 'failing'
>;

/** The status of each log with a cursor, by its id. */
export function statusesOf(group: Group, index: LogIndex, nowMs: number): ReadonlyMap<string, LogStatus> {
  const members = group.members(nowMs);
  const reports = reportsOf(group, nowMs);
  const nameOf = (id: string | undefined): string | undefined => index.get(id ?? '')?.name;
  const statuses = new Map<string, LogStatus>();
  for (const [log, stored] of group.cursors) {
    const { slowHandler, lastFailure, wait } = merged(reports.get(log) ?? []);
    // Only the SDK's members wait for ancestors.
    const ancestor = members.length > 0 ? nameOf(group.awaitedAncestorOf(log)) : undefined;
    const ownWait = ancestor === undefined ? wait : { reason: 'ancestor', ancestor };
    const progress = shownProgress(stored);
    statuses.set(log, {
      slowHandler,
      lastFailure,
      wait: group.isPaused(log) ? { reason: 'group-paused' } : ownWait,
      deaths: highest(sharesOf(stored).map(reportedDeaths), ({ count }) => count),
      unreadAncestor: nameOf(group.unreadAncestors.get(log)),
      front: progress && BigInt(progress.front),
      waitingLanes: progress?.waitingLanes,
      failing: (progress && failingIn(stored)) || undefined,
    });
  }
  return statuses;
}

/** What the owners of each log have last reported, by its id. */
export function reportsOf(group: Group, nowMs: number): ReadonlyMap<string, readonly HeldReport[]> {
  const reports = new Map<string, readonly HeldReport[]>();
  for (const { logs, report } of group.members(nowMs)) {
    for (const held of report?.held ?? []) {
      if (logs.has(held.log)) reports.set(held.log, [...(reports.get(held.log) ?? []), held]);
    }
  }
  return reports;
}

/** For a caller that may not consume the log: error texts can contain record data. */
export function withoutErrorTexts({ lastFailure, wait, ...status }: LogStatus = {}): LogStatus {
  return {
    ...status,
    lastFailure: lastFailure && { ...lastFailure, error: undefined },
    wait: wait && { ...wait, error: undefined },
  };
}

/** One status for all members that share a log. */
function merged(reports: readonly HeldReport[]): LogStatus {
  const handlers = reports.map(({ slowHandler }) => slowHandler);
  const failures = reports.map(({ lastFailure }) => lastFailure);
  const waits = reports.map(({ wait }) => wait);
  return {
    slowHandler: highest(handlers, ({ runningMs }) => Number(runningMs)),
    lastFailure: highest(failures, ({ timeMs }) => Number(timeMs)),
    // A wait without an end may need an operator, so it goes before the earliest retry.
    wait: highest(waits, ({ untilMs = 0n }) => -Number(untilMs)),
  };
}

function highest<Item>(items: readonly (Item | undefined)[], rankOf: (item: Item) => number): Item | undefined {
  return items.filter((item) => item !== undefined).sort((one, other) => rankOf(other) - rankOf(one))[0];
}
