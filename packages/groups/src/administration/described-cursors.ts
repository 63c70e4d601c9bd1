import type { groupsV1, Principal } from '@commitlog/api';
import { anyAction } from '@commitlog/broker';
import type { GroupAccess } from '../logs/group-access.js';
import type { IndexedLog, LogIndex } from '../logs/log-index.js';
import { isBacklog, subscribersOf } from '../logs/subscriptions.js';
import { reportedResults } from '../restore/restored-cursors.js';
import type { Group } from '../state/group.js';
import { firstCursor, isRepeating, type StoredCursor, type StoredGroup } from '../state/group-records.js';
import { storedBytesOf } from '../state/progress.js';
import { sharesOf, wholeProgress } from '../state/shares.js';
import { supersededIn } from '../state/superseded-letters.js';

/* The part of a group's description that comes from the store. */

/** A log of a group, with the cursor that the group has in it. */
export interface CursorOf {
  readonly log: IndexedLog;
  readonly stored: StoredCursor | undefined;
}

/** What the store has of a group. */
export type GroupInStore = Pick<Group, 'name' | 'record' | 'createRevision'> & {
  readonly cursors: ReadonlyMap<string, StoredCursor>;
};

interface Rules {
  readonly index: LogIndex;
  readonly access: GroupAccess;
}

/** A response ends after this much metadata and progress, so that it fits into a message. */
const metadataBytesMax = 2 ** 20;

/** The cursors of a group, and 0 for each log that waits for its first member. */
export function shownCursors(group: GroupInStore, principal: Principal, rules: Rules): readonly CursorOf[] {
  const { access, index } = rules;
  // An administrator of the group also sees these names in the answer to a reset.
  const mayKnow = (log: IndexedLog): boolean =>
    access.has(principal, anyAction, log.name) || access.has(principal, ['admin'], group.name, 'group');
  const waiting = withoutCursor(group, rules).filter(({ log, isWaiting }) => isWaiting && mayKnow(log));
  return sorted([
    ...cursorsOf(group, index),
    ...waiting.map(({ log }) => ({ log, stored: firstCursor(group.record) })),
  ]);
}

/** Without deleted logs, whose cursors are kept until their data is deleted. */
export function cursorsOf({ cursors }: GroupInStore, index: LogIndex): readonly CursorOf[] {
  return sorted(
    [...cursors].flatMap(([id, stored]) => {
      const log = index.get(id);
      return log === undefined ? [] : [{ log, stored }];
    }),
  );
}

/** The logs that match the group's subscriptions, and that no member has got yet. */
export function withoutCursor(
  group: GroupInStore,
  rules: Rules,
): readonly (CursorOf & { readonly isWaiting: boolean })[] {
  const { subscriptions = [] } = group.record;
  if (subscriptions.length === 0) return [];
  const find = subscribersOf(subscriptions, rules);
  return [...rules.index.all()].flatMap((log) => {
    const subscribers = group.cursors.has(log.id) ? [] : find(log);
    return subscribers.length === 0 ? [] : { log, stored: undefined, isWaiting: isBacklog(log, group, subscribers) };
  });
}

export function describedGroup(
  group: string,
  { createdMs, subscriptions = [], kafkaUsedMs, paused }: StoredGroup,
  { members, logs }: { readonly members: groupsV1.GroupMemberDescription[]; readonly logs: number },
): Omit<groupsV1.DescribeGroupResponse, 'logs' | 'next'> {
  return {
    group: {
      group,
      members: members.length,
      logs,
      createTimeMs: BigInt(createdMs),
      ...(paused && { paused: { patterns: [...paused] } }),
    },
    members,
    subscriptions: subscriptions.map((each) => ({ ...each, patterns: [...each.patterns] })),
    ...(kafkaUsedMs !== undefined && { expires: true }),
  };
}

/** Without an owner, and without the progress. */
export function describedCursor(log: IndexedLog, stored: StoredCursor, index: LogIndex): groupsV1.GroupLog {
  return {
    ...{ log: log.name, logId: log.id, memberId: '' },
    cursor: BigInt(stored.cursor),
    skipped: BigInt(stored.skipped + stored.skippedBefore),
    resetEpoch: stored.resetEpoch,
    outputLog: stored.outputLog,
    ...reportedResults(stored),
    takesReplays: stored.takesReplays === true,
    replayEnds: Object.entries(stored.replayEnds ?? {}).map(([lettersId, end]) => ({
      lettersId,
      endOffset: BigInt(end),
    })),
    ...reportedRepeats(stored, index),
    metadata: stored.metadata,
  };
}

export function reportedWholeProgress(stored: StoredCursor): Pick<groupsV1.GroupLog, 'progress'> {
  const { format = '', data, counts = [] } = wholeProgress(stored) ?? {};
  return data === undefined ? {} : { progress: { format, data: Buffer.from(data, 'base64'), counts } };
}

/** The first cursors, as far as they fit into a response. */
export function withinBytes(cursors: readonly CursorOf[], includesProgress: boolean): readonly CursorOf[] {
  let bytes = 0;
  return cursors.filter(({ stored }) => {
    bytes += Buffer.byteLength(stored?.metadata ?? '');
    if (includesProgress) for (const { progress } of sharesOf(stored!)) bytes += storedBytesOf(progress);
    return bytes <= metadataBytesMax;
  });
}

/** By the names of the logs. */
export function sorted<Item extends { readonly log: IndexedLog }>(items: readonly Item[]): Item[] {
  return [...items].sort((one, other) => (one.log.name < other.log.name ? -1 : 1));
}

/** A backup stores these, so that a restore neither skips records nor revives their letters. */
function reportedRepeats(stored: StoredCursor, index: LogIndex): Pick<groupsV1.GroupLog, 'isRepeating' | 'superseded'> {
  const letters = index.get(stored.superseded?.id ?? '');
  const superseded = letters && {
    ...{ lettersId: letters.id, recovery: letters.recovery ?? '' },
    ranges: supersededIn(letters, stored.superseded).map(([first, next]) => ({
      firstOffset: BigInt(first),
      nextOffset: BigInt(next),
    })),
  };
  return { ...(isRepeating(stored) && { isRepeating: true }), ...(superseded && { superseded }) };
}
