import { isDeepStrictEqual } from 'node:util';
import type { GroupToRestore, LogToRestore, RecordsToRestore } from '@commitlog/agent';
import { LogError, type ReadOnlyLog, readLog } from '@commitlog/log';
import { batchBytesMaxLargest, batches, batchTypes, typeOf } from '@commitlog/record';
import { hasErrorCode } from '@commitlog/runtime';
import { CommandError } from '../errors.js';
import { isDataDirectory, logDirectoryIn } from '../log-directory.js';
import { unreadable } from '../small-file.js';
import type { World } from '../world.js';
import { endsEarly, requireDistinct } from './backup-check.js';
import { type BackedUpLog, type BackupContents, directoryOf, readContents } from './backup-contents.js';
import { restorableLogs } from './restorable-logs.js';

type Components = Pick<World, 'files' | 'clock'>;

/** What a new cluster is created from. */
export interface RestoreSource {
  readonly isNode: boolean;
  /** The log `default`. */
  readonly first: RecordsToRestore;
  readonly others: readonly LogToRestore[];
  readonly groups: readonly GroupToRestore[];
  /** Logs whose records only other nodes have. */
  readonly missing: readonly string[];
  /** A message for each log that cannot be restored completely. */
  readonly warnings?: readonly string[];
}

/**
 * Finds the logs in a directory: the backup of a cluster or of one log, or the data directory of a
 * stopped node.
 *
 * @throws CommandError `wrong-file`, `unreadable-file`; LogError
 */
export async function sourceIn(dir: string, components: Components): Promise<RestoreSource> {
  const contents = await readContents(dir, components);
  if (contents !== undefined) {
    requireDistinct(dir, contents.logs);
    await requireRecords(contents, dir, components);
    const { logs, warnings } = await withActualEnds(contents, dir, components);
    return { ...backupOf({ ...contents, logs }, dir, components), warnings };
  }
  const logDir = await logDirectoryIn(dir, components);
  if (isDataDirectory(dir, logDir)) return await nodeIn(dir, logDir, components);
  if (!(await isLog(logDir, components))) {
    const message = `${dir} is neither a backup nor the data directory of a node: expected BACKUP.json, MANIFEST or logs/default/log in it`;
    throw new CommandError('wrong-file', message, { path: dir });
  }
  const emptyAt = await endOf({ dir: logDir }, components);
  // At offset 0, there is nothing to restore. Earlier releases did not store the end of a fully
  // trimmed log, and a restore at 0 would use its offsets again.
  const first = { batches: recordsIn({ dir: logDir }, components), ...(emptyAt.nextOffset > 0 && { emptyAt }) };
  return { isNode: false, first, others: [], groups: [], missing: [] };
}

/** @throws CommandError `wrong-file` unless the backup lists logs and has their directories */
async function requireRecords({ logs }: BackupContents, dir: string, components: Components): Promise<void> {
  if (logs.length === 0) {
    const message = `the backup in ${dir} lists no logs: its first run did not finish, or was not allowed to read any. Run \`commitlog backup\` again, or use another backup`;
    throw new CommandError('wrong-file', message, { path: dir });
  }
  for (const { name, directory } of logs) {
    if (directory === undefined) continue;
    const path = directoryOf(dir, directory);
    if (await isLog(path, components)) continue;
    const message = `the backup lacks the records of the log "${name}": expected them in ${path}. Copy the whole backup again, or use another one`;
    throw new CommandError('wrong-file', message, { path });
  }
}

/**
 * Lowers `nextOffset` of each log whose records end before it, so that no fork relies on the
 * missing records. The restore continues, because this may be the only backup.
 */
async function withActualEnds(
  contents: BackupContents,
  dir: string,
  components: Components,
): Promise<{ readonly logs: readonly BackedUpLog[]; readonly warnings: readonly string[] }> {
  const logs: BackedUpLog[] = [];
  const warnings: string[] = [];
  for (const log of contents.logs) {
    const end =
      log.directory === undefined ? 0 : (await endOf({ dir: directoryOf(dir, log.directory) }, components)).nextOffset;
    // A directory without records ends at 0, wherever its log continues.
    const isShort = end > 0 && end < log.nextOffset;
    if (isShort) warnings.push(`${endsEarly(log, end)}: the records in between are lost`);
    logs.push(isShort ? { ...log, nextOffset: end } : log);
  }
  return { logs, warnings };
}

/** @throws CommandError `unreadable-file` */
async function isLog(dir: string, { files }: Components): Promise<boolean> {
  try {
    return (await files.list(dir)).includes('MANIFEST');
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return false;
    throw unreadable(error, dir);
  }
}

function backupOf({ logs, groups }: BackupContents, dir: string, components: Components): RestoreSource {
  const recordsOf = ({ directory, nextOffset, term, isClosed = false }: BackedUpLog): RecordsToRestore => {
    // Nothing was appended to this log.
    if (directory === undefined) return { batches: recordsIn(undefined, components) };
    const settings = { dir: directoryOf(dir, directory) };
    return { batches: recordsIn(settings, components), emptyAt: { nextOffset, term }, isClosed };
  };
  const first = logs.find(({ name }) => name === 'default');
  return {
    ...{ isNode: false, missing: [] },
    // The backup of a user without access to `default` has only others.
    first: first === undefined ? { batches: recordsIn(undefined, components), emptyAt: unused } : recordsOf(first),
    others: restorableLogs(
      logs
        .filter((log) => log !== first)
        .map((log) => {
          const { id, name, replicas, retention, createTimeMs: createdMs, deadLettersOf } = log;
          const purpose = deadLettersOf === undefined ? {} : { deadLettersOf };
          const settings = { replicas, retention };
          return { id, name, settings, createdMs, ...streamOf(log), ...purpose, ...recordsOf(log) };
        }),
    ),
    groups: groups.map(({ name, createTimeMs: createdMs, cursors }) => {
      return { name, createdMs, cursors: new Map(Object.entries(cursors)) };
    }),
  };
}

function streamOf(log: BackedUpLog): Pick<LogToRestore, 'stream'> {
  const { contentType, ttlMs, expireTimeMs: expiresAtMs, deleteTimeMs: forksOnlyMs, fork } = log;
  // Backups of earlier releases have no types.
  if (contentType === undefined) return {};
  return {
    stream: {
      contentType,
      ...(ttlMs !== undefined && { ttlSeconds: ttlMs / 1000 }),
      ...(expiresAtMs !== undefined && { expiresAtMs }),
      ...(forksOnlyMs !== undefined && { forksOnlyMs }),
      ...(fork && { fork: { source: fork.source, offset: fork.offset, asked: fork.requested } }),
    },
  };
}

interface Replica {
  readonly dir: string;
  readonly isClosed: boolean;
  readonly isStateLost?: boolean | undefined;
}

async function nodeIn(dir: string, logDir: string, components: Components): Promise<RestoreSource> {
  // Loaded on demand, because it contains a whole server.
  const { AgentError, readIdentity, readStoredCluster } = await import('@commitlog/agent');
  const identity = (await readIdentity(dir, components).catch((cause: unknown) => {
    if (cause instanceof AgentError) throw new CommandError('wrong-file', cause.message, { path: dir, cause });
    throw unreadable(cause, dir);
  }))!;
  const warnings: string[] = [];
  const recordsOf = async (name: string, { dir: path, isClosed, isStateLost }: Replica): Promise<RecordsToRestore> => {
    if (isStateLost && !isClosed) {
      warnings.push(`the snapshot of the log "${name}" is lost. If the log was closed, close it again`);
    }
    const settings = { dir: path, cluster: identity.clusterId };
    return { batches: recordsIn(settings, components), emptyAt: await endOf(settings, components), isClosed };
  };
  const others: LogToRestore[] = [];
  const missing: string[] = [];
  const { isDefaultClosed, isDefaultStateLost, logs, groups } = await readStoredCluster(dir, identity, components);
  for (const { records, ...log } of logs) {
    if (records === 'elsewhere') missing.push(log.name);
    else if (records === 'created') others.push({ ...log, batches: recordsIn(undefined, components) });
    else if ('batches' in records) others.push({ ...log, ...records });
    else others.push({ ...log, ...(await recordsOf(log.name, records)) });
  }
  const first = await recordsOf('default', { dir: logDir, isClosed: isDefaultClosed, isStateLost: isDefaultStateLost });
  // Without any logs, there is nothing to restore.
  const { emptyAt: _, ...onlyRecords } = first;
  return {
    ...{ isNode: true, groups, missing, warnings },
    first: others.length > 0 ? first : onlyRecords,
    others: restorableLogs(others),
  };
}

/** The state of a log to which nothing was appended. */
const unused = { nextOffset: 0, term: 1 };

async function endOf(settings: LogPlace, components: Components): Promise<NonNullable<RecordsToRestore['emptyAt']>> {
  const { nextOffset, term } = (await readLog(settings, components)).end;
  return { nextOffset, term: Math.max(term, 1) };
}

interface LogPlace {
  readonly dir: string;
  readonly cluster?: string;
}

/** Reads the data batches of a log, without changing its files. */
async function* recordsIn(
  settings: LogPlace | undefined,
  components: Components,
): AsyncGenerator<Buffer, void, undefined> {
  if (settings === undefined) return;
  const log = await readLog(settings, components);
  try {
    for await (const bytes of log.slices()) {
      for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
        if (typeOf(batch) === batchTypes.data) yield batch;
      }
    }
  } catch (error) {
    await requireUnchanged(log, settings, components);
    throw error;
  }
}

/**
 * A log is read without a lock. Batches that another process removes meanwhile look like damage.
 *
 * @throws LogError `locked` if another process has the log open, or has changed its end
 */
async function requireUnchanged({ end }: ReadOnlyLog, settings: LogPlace, components: Components): Promise<void> {
  const now = await readLog(settings, components).catch((error: unknown) => {
    if (error instanceof LogError && error.code === 'locked') throw error;
  });
  if (now === undefined || isDeepStrictEqual(now.end, end)) return;
  const message = `${settings.dir} was changed while it was read: stop the process that writes to it, remove the new directory, then try again`;
  throw new LogError('locked', message, { path: settings.dir });
}
