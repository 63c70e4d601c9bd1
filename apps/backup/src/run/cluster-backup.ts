import { ApiError } from '@commitlog/api';
import type { Commitlog, CommitlogError, LogDescription } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { requireDistinct, unreadableText } from '../backup-check.js';
import { type BackedUpGroup, type BackedUpLog, type BackupContents, listName } from '../backup-contents.js';
import type { OpenBackup } from '../backup-place.js';
import { BackupError, type ExpectedError } from '../errors.js';
import { listed as listedWarnings } from '../words.js';
import { logsOf } from './cluster-state.js';
import { copyCut } from './cut-copy.js';
import { withoutDeletedLogs } from './deleted-logs.js';
import {
  completeLogs,
  withCursorIds,
  withDeniedCursors,
  withEarlierCursors,
  withoutLostDeadLetters,
} from './group-cursors.js';
import { lateLetterLogs } from './late-letters.js';
import { recordsOf } from './log-at-cut.js';
import { entryIds, requireOwnBackup, withSourceIds } from './log-identity.js';
import { settingsOf, type UpdatedLog } from './log-update.js';
import { type KeptPoint, publishPoint } from './new-point.js';
import type { Outcome } from './outcome.js';
import { gapsOf, type Removals, removalWarnings, vanishedOf } from './removals.js';
import { lossesOf } from './rollback.js';
import type { RunOptions } from './run-options.js';

/** A log or a consumer group that could not be read. */
export interface Failure {
  readonly name: string;
  readonly error: ExpectedError;
  /** Set if the run has copied records of the log: the offset after them. */
  readonly nextOffset?: number;
}

export interface ClusterUpdate extends Pick<BackupContents, 'only'>, Removals {
  /** That of the new restore point. */
  readonly timeMs: number;
  /** The names of the vanished logs whose last copy the run has removed. */
  readonly removedLogs?: readonly string[];
  /** Whether the point lacks any log, group or record that the cluster has. */
  readonly isIncomplete: boolean;
  /** Whether the point is the cluster at one instant. */
  readonly isCut: boolean;
  /** False until the upgrade of the cluster is final. */
  readonly takesCuts: boolean;
  /** Whether the cluster has logs or groups that the client may not see. */
  readonly hidden: { readonly logs: boolean; readonly groups: boolean };
  readonly logs: readonly UpdatedLog[];
  /** Number of consumer groups. */
  readonly groups: number;
  /** The logs that could not be read. Their earlier records stay in the backup. */
  readonly failures: readonly Failure[];
  /** The groups that the client may no longer read. Their earlier cursors stay in the backup. */
  readonly groupFailures: readonly Failure[];
  /** Names of the forks whose source the client may not read. They have only their own records. */
  readonly partialForks: readonly string[];
  /** Directories that may have values which their compacted log has erased since. */
  readonly earlierCopies: readonly { readonly log: string; readonly path: string }[];
}

/**
 * Adds the new records of all logs to the backup of a cluster. The first run creates it.
 *
 * @throws CommitlogError if the cluster does not answer; BrokenOff if the backup belongs to
 *   another cluster; BackupError `wrong-file` if two logs share a directory
 */
export async function updateBackup(
  { place, change }: OpenBackup,
  client: Commitlog,
  options: RunOptions,
): Promise<ClusterUpdate> {
  const dir = place.name;
  const { signal } = options;
  const answerTo = <T>(request: Promise<T>): Promise<T> => untilAborted(request, signal);
  const askClusterId = (): Promise<string> => answerTo(client.clusterId());
  const clusterId = await askClusterId();
  const before = await openContents({ place, change }, clusterId, options);
  const { only } = before;
  const copied = await copyCut({ before, clusterId }, options, { client, place, change, askCluster: askClusterId });
  const { state, entries } = copied;
  const { groups, hidden } = state;
  const partitioned = state.logs.some(({ partition }) => partition !== undefined) ? state.partitioned : undefined;
  const { contents, failures, known, deniedIds } = await answerTo(
    entriesAfter(copied.outcomes, { before, entries }, client),
  );
  if (contents.length + failures.length === 0) {
    throw new ApiError(
      'PERMISSION_DENIED',
      'this client may not read any log: a backup needs the permission "consume"',
    );
  }
  const deniedGroups = await deniedOf(before.groups, groups, ({ name }) => answerTo(client.groups.describe(name)));
  const idOf = entryIds(contents, entries);
  const withIds = (group: BackedUpGroup): BackedUpGroup => withCursorIds(group, idOf);
  const outcomes = [...copied.outcomes.values()];
  // The last cut also counts without the logs that were deleted before their copy.
  const deleted = outcomes.filter(({ error, isOvertaken }) => isOvertaken && error?.code === 'LOG_NOT_FOUND');
  const isAtCut = outcomes.filter((outcome) => outcome.isAtCut).length + deleted.length === outcomes.length;
  const late =
    isAtCut || groups.length === 0
      ? deleted.flatMap(({ log }) => (log.deadLettersOf === undefined ? [] : log))
      : await answerTo(lateLetterLogs(copied.outcomes, client, signal));
  const current = withoutLostDeadLetters(groups, late).map(withIds);
  const earlier = before.groups.map(withIds);
  const saved =
    failures.length === 0
      ? current
      : withEarlierCursors(current, earlier, completeLogs(outcomes, contents), partitioned);
  const kept = deniedGroups.map((denied) => withIds(denied.earlier));
  const hasFailures = failures.length + deniedGroups.length > 0 || contents.some(({ unreadable }) => unreadable);
  const isIncomplete = hasFailures || deleted.length > 0 || hidden.logs || hidden.groups;
  for (const log of contents) if (log.unreadable) options.onWarning(`the backup of ${unreadableText(log)}`);
  const isCut = isAtCut && !hasFailures;
  const gone = deleted.flatMap(({ log }) => (contents.some(({ id }) => id === log.id) ? [] : log.name));
  listedWarnings(
    'these logs were deleted before the run could copy them',
    gone,
    'The restore point lacks them.',
  ).forEach(options.onWarning);
  const after = {
    isCut: isCut || undefined,
    timeMs: isCut ? copied.timeMs : undefined,
    isIncomplete: isIncomplete || undefined,
    clusterId: clusterId ?? before.clusterId,
    logs: withSourceIds(contents, before.logs, idOf),
    groups: [...withDeniedCursors(saved, earlier, deniedIds), ...kept],
    partitioned,
    only,
  };
  requireDistinct(dir, after.logs);
  const logs = outcomes.flatMap(({ updated }) => updated ?? []);
  const removals: Removals = {
    losses: lossesOf(before, after, entries),
    gaps: gapsOf(logs, entries),
    // Otherwise the losses name them.
    vanished: after.clusterId === before.clusterId ? vanishedOf(before, after, entries) : [],
  };
  // No later run finds them again, and this one may fail after its publication.
  const onKept = (last: KeptPoint): void => removalWarnings(removals, last).forEach(options.onWarning);
  const point = await publishPoint({ before, after }, { place, change }, { ...options, onKept });
  const partialForks = logs.filter(({ entry: { fork }, firstOffset }) => {
    // A fork whose own first records were trimmed no longer has those of its source.
    return fork !== undefined && !known.has(fork.source) && fork.offset > 0 && firstOffset <= fork.offset;
  });
  return {
    ...{ ...point, isIncomplete, isCut, takesCuts: state.cutId !== undefined, hidden, ...removals },
    ...{ logs, groups: groups.length, failures, groupFailures: deniedGroups, only },
    partialForks: partialForks.map(({ entry }) => entry.name),
  };
}

/** The list of the last run. A repair replaces a damaged one. */
async function openContents(
  { place, change }: OpenBackup,
  clusterId: string,
  { repairs, only, onWarning }: RunOptions,
): Promise<BackupContents> {
  const dir = place.name;
  const found = await place.contents();
  if (found !== undefined) requireOwnBackup(dir, found.clusterId, clusterId);
  const damage = found?.damage;
  if (damage !== undefined) {
    const path = damage.path!;
    if (!repairs) throw new BackupError('wrong-file', `${damage.message}: add --repair to replace it`, { path });
    onWarning(`the list of logs is written again. The damaged one is ${await change.setAside(listName)}`);
  }
  const isNew = found === undefined || (damage !== undefined && found.logs.length === 0);
  const contents = isNew ? { clusterId: found ? undefined : clusterId, logs: [], groups: [], only } : found;
  if (only !== undefined && contents.only !== only) {
    const what = contents.only === undefined ? 'all logs' : `"${contents.only}"`;
    throw new BackupError(
      'wrong-file',
      `${dir} is the backup of ${what}: leave out --log, or name an empty directory or prefix`,
      { path: dir },
    );
  }
  // A run repairs duplicate ids and names, but cannot separate the records of two logs.
  requireDistinct(dir, contents.logs, ['directory']);
  // From now on, this is the backup of a cluster, also if this run is interrupted.
  if (found === undefined || damage !== undefined) await change.begin(contents);
  return contents;
}

interface Entries {
  /** The list of logs after a run. */
  readonly contents: readonly BackedUpLog[];
  readonly failures: readonly Failure[];
  /** The ids of all logs that the run has seen. */
  readonly known: ReadonlySet<string>;
  /** The ids of the logs that stay in the list although the client may no longer read them. */
  readonly deniedIds: ReadonlySet<string>;
}

async function entriesAfter(
  outcomes: ReadonlyMap<string, Outcome>,
  { before, entries }: { readonly before: BackupContents; readonly entries: ReadonlyMap<string, BackedUpLog> },
  client: Commitlog,
): Promise<Entries> {
  const contents: BackedUpLog[] = [];
  const failures: Failure[] = [];
  /** The logs that this run does not find, by id, with their entries in the last run. */
  const missing = new Map<string, BackedUpLog | undefined>();
  for (const old of before.logs) if (!outcomes.has(old.id)) missing.set(old.id, old);
  const fail = (log: LogDescription, old: BackedUpLog | undefined, error: ExpectedError): void => {
    failures.push({ name: log.name, error });
    if (old !== undefined) contents.push(keptEntry(log, old));
  };
  for (const { log, updated, error } of outcomes.values()) {
    if (updated !== undefined) contents.push({ ...updated.entry, ...(error && { isOutdated: true }) });
    if (error === undefined) continue;
    if (updated !== undefined) failures.push({ name: log.name, error, nextOffset: updated.entry.nextOffset });
    else if (error.code === 'LOG_NOT_FOUND') missing.set(log.id, entries.get(log.id));
    else fail(log, entries.get(log.id), error);
  }
  // A missing log was deleted, unless a second list has its id.
  const second = missing.size === 0 ? [] : await logsOf(client);
  const renamed = second.filter(({ id }) => missing.has(id));
  for (const log of renamed) {
    const message = 'it was renamed or undeleted during this run: run the command again';
    fail(log, missing.get(log.id), new ApiError('LOG_NOT_FOUND', message));
  }
  const listed = [...Array.from(outcomes.values(), ({ log }) => log), ...renamed];
  const known = new Set(listed.map(({ id }) => id));
  const unlisted = before.logs.filter(({ id }) => !known.has(id));
  const denied = await deniedOf(unlisted, listed, (log) => tryToRead(log, client));
  for (const each of denied) {
    contents.push({ ...each.earlier, isOutdated: true });
    failures.push(each);
    known.add(each.earlier.id);
  }
  const deniedIds = new Set(denied.map(({ earlier }) => earlier.id));
  // In a restored cluster, the logs of the last run have other ids.
  const continued = new Set(entries.values());
  const gone = [...missing].flatMap(([id, old]) => outcomes.get(id)?.log ?? (continued.has(old!) ? [] : old!));
  const remaining = [...second, ...denied.map(({ earlier }) => earlier)];
  return { contents: withoutDeletedLogs(contents, gone, remaining), failures, known, deniedIds };
}

/**
 * The entry of a log that could not be read: its current name and settings, and its earlier
 * records. A restored log keeps its former id until a run has compared the records.
 */
function keptEntry(log: LogDescription, old: BackedUpLog): BackedUpLog {
  return { ...settingsOf(log), id: old.id, ...recordsOf(old), isOutdated: true };
}

/**
 * Finds the logs or groups of the last run that the client may no longer read. The cluster omits
 * them from its lists, like deleted ones, but a restore must still create them.
 */
async function deniedOf<T extends { readonly name: string }>(
  before: readonly T[],
  listed: readonly { readonly name: string }[],
  use: (earlier: T) => Promise<unknown>,
): Promise<readonly (Failure & { readonly earlier: T })[]> {
  const names = new Set(listed.map(({ name }) => name));
  const denied: (Failure & { readonly earlier: T })[] = [];
  for (const earlier of before.filter(({ name }) => !names.has(name))) {
    await use(earlier).catch((error: CommitlogError) => {
      if (error.code === 'PERMISSION_DENIED') denied.push({ name: earlier.name, error, earlier });
      else if (!['LOG_NOT_FOUND', 'GROUP_NOT_FOUND'].includes(error.code)) throw error;
    });
  }
  return denied;
}

/** Needs only the permission `consume`, like the backup. Describing a log needs `admin`. */
async function tryToRead({ name, id }: BackedUpLog, client: Commitlog): Promise<void> {
  const log = client.log(name);
  try {
    // The first record may be aborted, or wait for a transaction.
    for await (const _ of log.read({ from: 'end', consistency: 'committed', logId: id, forkSource: true })) break;
  } finally {
    await log.close();
  }
}
