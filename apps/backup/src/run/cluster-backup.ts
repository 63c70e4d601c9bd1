import { ApiError } from '@commitlog/api';
import type { Commitlog, CommitlogError, LogDescription } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { requireDistinct, unreadableText } from '../backup-check.js';
import {
  type BackedUpGroup,
  type BackedUpLog,
  type BackupContents,
  directoriesOf,
  listName,
} from '../backup-contents.js';
import type { OpenBackup } from '../backup-place.js';
import { BackupError, type ExpectedError } from '../errors.js';
import { BackupRun, type Outcome } from './backup-run.js';
import { withoutDeletedLogs } from './deleted-logs.js';
import {
  completeLogs,
  groupsOf,
  missedCursorWarnings,
  withCursorIds,
  withDeniedCursors,
  withEarlierCursors,
  withoutLostDeadLetters,
  withWriters,
} from './group-cursors.js';
import { checkCluster, earlierEntries, entryIds, requireOwnBackup, withSourceIds } from './log-identity.js';
import { settingsOf, type UpdatedLog } from './log-update.js';
import { type KeptPoint, type PointOptions, publishPoint } from './new-point.js';
import type { OpenTransactions } from './open-transactions.js';
import { gapsOf, type Removals, removalWarnings, vanishedOf } from './removals.js';
import { lossesOf } from './rollback.js';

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

export interface RunOptions extends PointOptions {
  /** Copies only this log, and no groups. Later runs keep to that. */
  readonly only?: string | undefined;
  readonly signal: AbortSignal;
  readonly transactions: OpenTransactions;
  readonly onProgress: (log: string, recordsLeft: number) => void;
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
  const { signal, repairs } = options;
  const answerTo = <T>(request: Promise<T>): Promise<T> => untilAborted(request, signal);
  const askClusterId = (): Promise<string> => answerTo(client.clusterId());
  const clusterId = await askClusterId();
  const before = await openContents({ place, change }, clusterId, options);
  const { only } = before;
  const found = only === undefined ? await answerTo(groupsAndLogsOf(client, options.onWarning)) : undefined;
  let groups = found?.groups ?? [];
  const isWanted = (name: string | undefined): boolean => only === undefined || name === only;
  const listed = (found?.logs ?? (await answerTo(logsOf(client)))).filter(
    ({ name, partition, compaction }) => isWanted(partition?.name) || (compaction !== undefined && isWanted(name)),
  );
  const hasPartitions = listed.some(({ partition }) => partition !== undefined);
  if (only !== undefined && listed.length === 0) {
    throw new ApiError(
      'LOG_NOT_FOUND',
      `${dir} is the backup of "${only}", but this client finds no such partitioned or compacted log`,
    );
  }
  const entries = earlierEntries(listed, before.logs);
  const mayHaveGap = checkCluster(dir, before, { clusterId, entries }) === 'accepted';
  const isSameCluster = clusterId === before.clusterId;
  const isRestored = mayHaveGap && before.clusterId !== undefined && !isSameCluster;
  const owned = new Set(before.logs.flatMap(directoriesOf));
  const run = new BackupRun(
    { entries, owned, mayHaveGap, isRestored, isSameCluster, repairs, signal },
    { ...options, client, place, change, askCluster: askClusterId },
  );
  await run.copy(listed);
  const listAgain = async () => withoutRenamed(await answerTo(logsOf(client)), listed, before.logs);
  const hasWriters = (): boolean => only === undefined && run.writers.size > 0;
  // This ends, because a log can grow only a limited number of times.
  do {
    if (hasWriters()) await run.addInputs(await listAgain());
  } while (hasPartitions && (await run.addGrowth(await listAgain())));
  if (hasWriters()) groups = withWriters(groups, await answerTo(groupsOf(client, run.writers)));
  const partitioned = hasPartitions
    ? (await answerTo(partitionedLogsOf(client))).filter(({ name }) => isWanted(name))
    : undefined;
  const { contents, failures, known, deniedIds } = await answerTo(
    entriesAfter(run.outcomes, { before, entries }, client),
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
  const outcomes = [...run.outcomes.values()];
  const current = withoutLostDeadLetters(groups, outcomes).map(withIds);
  const earlier = before.groups.map(withIds);
  const saved =
    failures.length === 0
      ? current
      : withEarlierCursors(current, earlier, completeLogs(outcomes, contents), partitioned);
  const kept = deniedGroups.map((denied) => withIds(denied.earlier));
  const hidden = only === undefined ? await answerTo(hiddenOf(client)) : { logs: false, groups: false };
  const hasFailures = failures.length + deniedGroups.length > 0 || contents.some(({ unreadable }) => unreadable);
  const isIncomplete = hasFailures || hidden.logs || hidden.groups;
  for (const log of contents) if (log.unreadable) options.onWarning(`the backup of ${unreadableText(log)}`);
  const after = {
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
    ...{ ...point, isIncomplete, hidden, ...removals },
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

/** The logs of a second list that have kept their names, or whose ids and names are both new. */
function withoutRenamed(
  second: readonly LogDescription[],
  first: readonly LogDescription[],
  before: readonly BackedUpLog[],
): readonly LogDescription[] {
  const names = new Map(first.map(({ id, name }) => [id, name]));
  const taken = new Set([...first, ...before].flatMap(({ id, name }) => [id, name]));
  return second.filter(({ id, name }) => names.get(id) === name || !(taken.has(id) || taken.has(name)));
}

/**
 * The entry of a log that could not be read: its current name and settings, and its earlier
 * records. A restored log keeps its former id until a run has compared the records.
 */
function keptEntry(log: LogDescription, old: BackedUpLog): BackedUpLog {
  const { id, directory, unreadable, firstOffset, nextOffset, term, isClosed, hasBlanks, hasTransactions } = old;
  const records = {
    ...(directory !== undefined && {
      directory,
      series: old.series,
      generation: old.generation,
      firstOffset,
      unreadable,
    }),
    nextOffset,
    term,
    ...(isClosed && { isClosed }),
    ...(hasBlanks && { hasBlanks }),
    ...(hasTransactions && { hasTransactions }),
  };
  return { ...settingsOf(log), id, ...records, isOutdated: true };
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

/**
 * Reads the groups before the logs, so that the backup has all records that they have processed. If
 * a log is restored or undeleted in between, its cursors are missing, so this starts again. A new
 * log looks the same, and some clusters create logs all the time, so the last attempt only warns.
 */
async function groupsAndLogsOf(
  client: Commitlog,
  onWarning: (text: string) => void,
): Promise<{ readonly groups: readonly BackedUpGroup[]; readonly logs: readonly LogDescription[] }> {
  let logs = await logsOf(client);
  for (let attemptsLeft = 2; ; attemptsLeft -= 1) {
    const known = new Set(logs.map(({ id }) => id));
    const groups = await groupsOf(client);
    logs = await logsOf(client);
    const appeared = logs.filter(({ id }) => !known.has(id));
    if (appeared.length > 0) {
      if (attemptsLeft > 0) continue;
      missedCursorWarnings(appeared, groups, await groupsOf(client)).forEach(onWarning);
    }
    return { groups, logs };
  }
}

/** `default` first. */
async function logsOf(client: Commitlog): Promise<readonly LogDescription[]> {
  // By id, because a log that is renamed between two pages of the list is on both.
  const found = new Map<string, LogDescription>();
  // Forks need the first records of other logs, also of deleted ones.
  for await (const log of client.logs.list({ forkSources: true })) found.set(log.id, log);
  return [...found.values()].sort((one, other) => Number(other.name === 'default') - Number(one.name === 'default'));
}

async function hiddenOf({ logs, groups }: Commitlog): Promise<ClusterUpdate['hidden']> {
  return { logs: await logs.hasHidden(), groups: await groups.hasHidden() };
}

async function partitionedLogsOf({ logs }: Commitlog): Promise<readonly LogDescription[]> {
  const found: LogDescription[] = [];
  for await (const log of logs.list({ partitioned: true })) found.push(log);
  return found;
}
