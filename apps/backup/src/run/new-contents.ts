import { ApiError, scheduleTargetOf } from '@commitlog/api';
import type { Commitlog, LogDescription } from '@commitlog/client';
import { unreadableText } from '../backup-check.js';
import type { BackedUpGroup, BackupContents } from '../backup-contents.js';
import { listed } from '../words.js';
import type { CopiedCut } from './cut-copy.js';
import {
  completeLogs,
  withCursorIds,
  withDeniedCursors,
  withEarlierCursors,
  withoutLostDeadLetters,
} from './group-cursors.js';
import { lateLetterLogs } from './late-letters.js';
import { deniedOf, type Entries, entriesAfter, type Failure } from './listed-logs.js';
import { entryIds, withSourceIds } from './log-identity.js';

export interface Run {
  /** The list of the last run. */
  readonly before: BackupContents;
  readonly clusterId: string;
  readonly copied: CopiedCut;
}

export interface NewContents extends Pick<Entries, 'known' | 'failures'> {
  readonly after: BackupContents;
  /** The groups that the client may no longer read. */
  readonly groupFailures: readonly Failure[];
  readonly warnings: readonly string[];
}

/** Describes the restore point that a run has copied. */
export async function contentsAfter(run: Run, client: Commitlog, signal: AbortSignal): Promise<NewContents> {
  const { before, clusterId, copied } = run;
  const { state, entries } = copied;
  const listedLogs = await entriesAfter(copied.outcomes, { before, entries }, client);
  const { contents, failures, known } = listedLogs;
  if (contents.length + failures.length === 0) {
    const message = 'this client may not read any log: a backup needs the permission "consume"';
    throw new ApiError('PERMISSION_DENIED', message);
  }
  const denied = await deniedOf(before.groups, state.groups, ({ name }) => client.groups.describe(name));
  const outcomes = [...copied.outcomes.values()];
  // The last cut also counts without the logs that were deleted before their copy.
  const deleted = outcomes.flatMap(({ log, error, isOvertaken }) =>
    isOvertaken && error?.code === 'LOG_NOT_FOUND' ? log : [],
  );
  const isAtCut = outcomes.filter((outcome) => outcome.isAtCut).length + deleted.length === outcomes.length;
  const late =
    isAtCut || state.groups.length === 0
      ? deleted.filter(({ deadLettersOf }) => deadLettersOf !== undefined)
      : await lateLetterLogs(copied.outcomes, client, signal);
  const idOf = entryIds(contents, entries);
  const withIds = (group: BackedUpGroup): BackedUpGroup => withCursorIds(group, idOf);
  const unreadable = contents.filter((log) => log.unreadable);
  const hasFailures = failures.length + denied.length + unreadable.length > 0;
  const isCut = isAtCut && !hasFailures;
  const after = {
    isCut: isCut || undefined,
    timeMs: isCut ? copied.timeMs : undefined,
    isIncomplete: hasFailures || deleted.length > 0 || state.hidden.logs || state.hidden.groups || undefined,
    clusterId: clusterId ?? before.clusterId,
    logs: withSourceIds(contents, before.logs, idOf),
    groups: [...groupsAfter(run, { ...listedLogs, late }, withIds), ...denied.map(({ earlier }) => withIds(earlier))],
    partitioned: state.logs.some(({ partition }) => partition !== undefined) ? state.partitioned : undefined,
    only: before.only,
  };
  const gone = deleted.flatMap(({ id, name }) =>
    contents.some((entry) => entry.id === id) ? [] : (scheduleTargetOf(name) ?? name),
  );
  const warnings = [
    ...unreadable.map((log) => `the backup of ${unreadableText(log)}`),
    ...listed(
      'these logs were deleted before the run could copy them',
      [...new Set(gone)],
      'The restore point lacks them.',
    ),
  ];
  return { after, known, failures, groupFailures: denied, warnings };
}

/** The groups that the client may read, with cursors that fit the copied records. */
function groupsAfter(
  { before, copied: { state, outcomes } }: Run,
  { contents, failures, deniedIds, late }: Entries & { readonly late: readonly LogDescription[] },
  withIds: (group: BackedUpGroup) => BackedUpGroup,
): readonly BackedUpGroup[] {
  const current = withoutLostDeadLetters(state.groups, late).map(withIds);
  const earlier = before.groups.map(withIds);
  const saved =
    failures.length === 0
      ? current
      : withEarlierCursors(current, earlier, completeLogs([...outcomes.values()], contents), state.partitioned);
  return withDeniedCursors(saved, earlier, deniedIds);
}
