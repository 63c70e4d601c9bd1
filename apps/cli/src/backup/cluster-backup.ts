import { ApiError } from '@commitlog/api';
import type { Commitlog, CommitlogError, LogDescription } from '@commitlog/client';
import { LogError } from '@commitlog/log';
import { untilAborted } from '@commitlog/runtime';
import { type ExpectedError, exitStatus, isExpected, statusOf } from '../errors.js';
import type { World } from '../world.js';
import { requireDistinct } from './backup-check.js';
import {
  type BackedUpGroup,
  type BackedUpLog,
  directoryOf,
  keepContents,
  readContents,
  writeContents,
} from './backup-contents.js';
import { BackupLog, BrokenOff } from './backup-log.js';
import { checkCluster, earlierEntries, entryIds, withCursorIds, withSourceIds } from './log-identity.js';
import { lossesOf } from './rollback.js';

/** A log whose new records were added. */
export interface UpdatedLog {
  readonly name: string;
  readonly added: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** A log or a consumer group that could not be read. */
interface Failure {
  readonly name: string;
  readonly error: ExpectedError;
}

export interface UpdatedBackup {
  readonly logs: readonly UpdatedLog[];
  /** Number of consumer groups. */
  readonly groups: number;
  /** The logs that could not be read. Their earlier records stay in the backup. */
  readonly failures: readonly Failure[];
  /** The groups that the client may no longer read. Their earlier cursors stay in the backup. */
  readonly groupFailures: readonly Failure[];
  /** Names of the forks whose source the client may not read. They have only their own records. */
  readonly partialForks: readonly string[];
}

interface Options {
  readonly signal: AbortSignal;
  readonly onProgress: (log: string, recordsLeft: number) => void;
}

interface Components {
  readonly world: World;
  readonly askClusterId: () => Promise<string | undefined>;
  /** Called before a list with losses replaces the last one, which is kept in a file. */
  readonly onRollback: (losses: readonly string[], keptPath: string) => void;
}

/** Number of consecutive logs without an answer after which the cluster counts as unreachable. */
const silentMax = 3;

/**
 * Adds the new records of all logs to the backup of a cluster. The first run creates it. Lock the
 * directory first: of two overlapping runs, the last to end overwrites the list of logs.
 *
 * @throws CommitlogError if the cluster does not answer; BrokenOff if the backup belongs to
 *   another cluster; CommandError `wrong-file` if two logs share a directory
 */
export async function updateBackup(
  dir: string,
  client: Commitlog,
  { world, askClusterId, onRollback, ...options }: Options & Components,
): Promise<UpdatedBackup> {
  const answerTo = <T>(request: Promise<T>): Promise<T> => untilAborted(request, options.signal);
  const found = await readContents(dir, world);
  const before = found ?? { logs: [], groups: [] };
  // A run repairs duplicate ids and names, but cannot separate the records of two logs.
  requireDistinct(dir, before.logs, ['directory']);
  // From now on, the directory is the backup of a cluster, also if this run is interrupted.
  if (found === undefined) await writeContents(dir, before, world);
  // Before the records, so that the backup has all records that the groups have processed.
  const groups = await answerTo(groupsOf(client));
  const logs: UpdatedLog[] = [];
  const contents: BackedUpLog[] = [];
  const failures: Failure[] = [];
  let silent = 0;
  const listed = await answerTo(logsOf(client));
  const entries = earlierEntries(listed, before.logs);
  const clusterId = await askClusterId();
  const mayHaveGap = checkCluster(dir, before, { clusterId, entries }) === 'accepted';
  const owned = new Set(before.logs.flatMap(({ directory }) => directory ?? []));
  const ids = new Set(listed.map(({ id }) => id));
  /** The logs that this run does not find, by id, with their entries in the last run. */
  const missing = new Map<string, BackedUpLog | undefined>();
  for (const old of before.logs) if (!ids.has(old.id)) missing.set(old.id, old);
  const fail = (log: LogDescription, old: BackedUpLog | undefined, error: ExpectedError): void => {
    failures.push({ name: log.name, error });
    if (old !== undefined) contents.push(keptEntry(log, old));
  };
  for (const log of listed) {
    const old = entries.get(log.id);
    try {
      const updated = await updateLog(dir, { log, old, owned, mayHaveGap }, client, { world, ...options });
      contents.push(updated.contents);
      logs.push(updated.log);
      silent = 0;
    } catch (error) {
      options.signal.throwIfAborted();
      // Errors of the backup's own disk concern all logs.
      const isOfAll = error instanceof LogError || (log.name === 'default' && error instanceof BrokenOff);
      if (!isExpected(error) || isOfAll) throw error;
      silent = statusOf(error) === exitStatus.unreached ? silent + 1 : 0;
      if (silent === silentMax) throw error;
      if (error.code === 'LOG_NOT_FOUND') missing.set(log.id, old);
      else fail(log, old, error);
    }
  }
  // A missing log was deleted, unless a second list has its id.
  const renamed = missing.size === 0 ? [] : (await answerTo(logsOf(client))).filter(({ id }) => missing.has(id));
  for (const log of renamed) {
    const message = 'it was renamed or undeleted during this run: run the command again';
    fail(log, missing.get(log.id), new ApiError('LOG_NOT_FOUND', message));
    ids.add(log.id);
  }
  const unlisted = before.logs.filter(({ id }) => !ids.has(id));
  const deniedLogs = await deniedOf(unlisted, [...listed, ...renamed], (log) => answerTo(tryToRead(log, client)));
  const deniedGroups = await deniedOf(before.groups, groups, ({ name }) => answerTo(client.groups.describe(name)));
  contents.push(...deniedLogs.map(({ earlier }) => earlier));
  failures.push(...deniedLogs);
  const idOf = entryIds(contents, entries);
  const withIds = (group: BackedUpGroup): BackedUpGroup => withCursorIds(group, idOf);
  const current = groups.map(withIds);
  const saved = failures.length === 0 ? current : withEarlierCursors(current, before.groups.map(withIds));
  const kept = deniedGroups.map(({ earlier }) => withIds(earlier));
  const after = {
    clusterId: clusterId ?? before.clusterId,
    logs: withSourceIds(contents, before.logs, idOf),
    groups: [...saved, ...kept],
  };
  requireDistinct(dir, after.logs);
  const losses = lossesOf(before, after, entries);
  if (losses.length > 0) onRollback(losses, await keepContents(dir, before, world));
  await writeContents(dir, after, world);
  const known = new Set([...ids, ...deniedLogs.map(({ earlier }) => earlier.id)]);
  const firstOffsets = new Map(logs.map(({ name, firstOffset }) => [name, firstOffset]));
  const partialForks = listed.filter(({ name, fork }) => {
    const firstOffset = firstOffsets.get(name);
    if (fork === undefined || firstOffset === undefined || known.has(fork.source)) return false;
    // A fork whose own first records were trimmed no longer has those of its source.
    return fork.offset > 0 && firstOffset <= fork.offset;
  });
  return {
    ...{ logs, groups: groups.length, failures, groupFailures: deniedGroups },
    partialForks: partialForks.map(({ name }) => name),
  };
}

/**
 * The entry of a log that could not be read: its current name and settings, and its earlier
 * records. A restored log keeps its former id until a run has compared the records.
 */
function keptEntry(log: LogDescription, { id, directory, nextOffset, term, isClosed }: BackedUpLog): BackedUpLog {
  const records = { ...(directory !== undefined && { directory }), nextOffset, term, ...(isClosed && { isClosed }) };
  return { ...settingsOf(log), id, ...records };
}

function settingsOf(log: LogDescription): Omit<BackedUpLog, 'nextOffset' | 'term'> {
  const { state: _, ...settings } = log;
  return { ...settings, replicas: log.replicas as BackedUpLog['replicas'] };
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
      else if (!['LOG_NOT_FOUND', 'GROUP_NOT_FOUND', 'UNSUPPORTED'].includes(error.code)) throw error;
    });
  }
  return denied;
}

/** Needs only the permission `consume`, like the backup. Describing a log needs `admin`. */
async function tryToRead({ name, id }: BackedUpLog, client: Commitlog): Promise<void> {
  const log = client.log(name);
  try {
    await log.get(0, { logId: id, forkSource: true });
  } catch (error) {
    if ((error as CommitlogError).code !== 'OFFSET_OUT_OF_RANGE') throw error;
  } finally {
    await log.close();
  }
}

/**
 * A log that was not copied may have results or dead letters of a group. After a restore, the group
 * must process their records again.
 */
function withEarlierCursors(groups: readonly BackedUpGroup[], earlier: readonly BackedUpGroup[]): BackedUpGroup[] {
  const cursorsOf = new Map(earlier.map(({ name, cursors }) => [name, cursors]));
  return groups.map((group) => {
    const before = cursorsOf.get(group.name);
    const cursors = Object.entries(group.cursors).map(([log, cursor]) => [log, Math.min(cursor, before?.[log] ?? 0)]);
    return { ...group, cursors: Object.fromEntries(cursors) };
  });
}

/** `default` first, because it shows whether the backup belongs to this cluster. */
async function logsOf(client: Commitlog): Promise<readonly LogDescription[]> {
  // By id, because a log that is renamed between two pages of the list is on both.
  const found = new Map<string, LogDescription>();
  try {
    // Forks need the first records of other logs, also of deleted ones.
    for await (const log of client.logs.list({ forkSources: true })) found.set(log.id, log);
  } catch (error) {
    if ((error as CommitlogError).code !== 'UNSUPPORTED') throw error;
    // A cluster of an earlier release has no other log.
    const settings = { replicas: 3, retention: {}, createTimeMs: 0, contentType: 'application/octet-stream' };
    return [{ name: 'default', id: 'default', state: 'active', ...settings }];
  }
  return [...found.values()].sort((one, other) => Number(other.name === 'default') - Number(one.name === 'default'));
}

async function groupsOf({ groups }: Commitlog): Promise<readonly BackedUpGroup[]> {
  const found: BackedUpGroup[] = [];
  try {
    for await (const { name, createTimeMs } of groups.list()) {
      const described = await groups.describe(name).catch((error: CommitlogError) => {
        // It was deleted a moment ago.
        if (error.code === 'GROUP_NOT_FOUND') return { logs: [] };
        throw error;
      });
      const cursors = Object.fromEntries(described.logs.map(({ logId, cursor }) => [logId, cursor]));
      found.push({ name, createTimeMs, cursors });
    }
  } catch (error) {
    // A cluster of an earlier release has no groups.
    if ((error as CommitlogError).code !== 'UNSUPPORTED') throw error;
  }
  return found;
}

interface LogToUpdate {
  readonly log: LogDescription;
  /** Its entry in the last run. */
  readonly old: BackedUpLog | undefined;
  /** The directories of all entries of the last run. */
  readonly owned: ReadonlySet<string>;
  /** False if a gap could also mean that this is another cluster. */
  readonly mayHaveGap: boolean;
}

async function updateLog(
  dir: string,
  { log, old, owned, mayHaveGap }: LogToUpdate,
  client: Commitlog,
  { world, signal, onProgress }: Options & { readonly world: World },
): Promise<{ readonly log: UpdatedLog; readonly contents: BackedUpLog }> {
  const settings = settingsOf(log);
  const { name, id, state } = log;
  if (state === 'created') {
    const empty = { name, added: 0, firstOffset: 0, nextOffset: 0 };
    return { log: empty, contents: { ...settings, nextOffset: 0, term: 1 } };
  }
  const source = client.log(name);
  try {
    for (const directory of directoriesFor(id, old?.directory, owned)) {
      const backup = await BackupLog.open(directoryOf(dir, directory), world);
      try {
        const onLeft = (left: number): void => onProgress(name, left);
        const { added, end, isClosed } = await backup.update(source, { logId: id, signal, onProgress: onLeft });
        const nextOffset = backup.isEmpty ? end : backup.nextOffset;
        const firstOffset = backup.isEmpty ? end : backup.firstOffset;
        const term = Math.max(source.cluster.term, 1);
        return {
          log: { name, added, firstOffset, nextOffset },
          contents: { ...settings, directory, nextOffset, term, ...(isClosed && { isClosed }) },
        };
      } catch (error) {
        // Other records are an error only in the log's own directory. Otherwise, and after a gap,
        // the log starts in another directory, and the earlier records stay where they are.
        const isOwn = name === 'default' || (old?.id === id && directory === old.directory);
        if (!(error instanceof BrokenOff && ((error.reason === 'gap' && mayHaveGap) || !isOwn))) throw error;
      } finally {
        await backup.close();
      }
    }
  } finally {
    await source.close();
  }
  throw new Error(`unreachable: an empty directory fits every log, also ${name}`);
}

/**
 * The directory of the last run, then others up to an unused one. These contain the id of the log,
 * so no other log chooses them. But a restored log may already own one, so `owned` is skipped.
 */
function* directoriesFor(
  id: string,
  last: string | undefined,
  owned: ReadonlySet<string>,
): Generator<string, void, undefined> {
  if (last !== undefined) yield last;
  for (let part = 1; ; part += 1) {
    const directory = part === 1 ? id : `${id}.${part}`;
    if (!owned.has(directory)) yield directory;
  }
}
