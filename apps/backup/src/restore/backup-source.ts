import type { GroupToRestore, ListedLog } from '@commitlog/agent';
import type { LogDescription } from '@commitlog/client';
import { mapAtOnce } from '@commitlog/runtime';
import { endsEarly, requireDistinct } from '../backup-check.js';
import type { BackedUpGroup, BackedUpLog } from '../backup-contents.js';
import { type BackupPlace, copyNamed, directoriesIn, onlyCopy } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { copyInBackup, isDamage, plainCopyOf } from '../log-copy.js';
import type { FoundCluster, FoundRecords } from './found-cluster.js';

/** Number of logs that are opened at a time. */
const openedMax = 16;
const unused: FoundRecords = { copies: [], isUnused: true };

/**
 * Reads the backup of a cluster, or of one log.
 *
 * @throws BackupError `wrong-file`, `unreadable-file`; LogError
 */
export async function clusterInBackup(place: BackupPlace): Promise<FoundCluster & { readonly isOneLog?: true }> {
  const dir = place.name;
  const contents = await place.contents();
  if (contents === undefined) return { isOneLog: true, first: await onlyLogIn(place), others: [], groups: [] };
  const { damage } = contents;
  const isListLost = damage !== undefined && contents.logs.length === 0;
  const listed = isListLost ? (await directoriesIn(place)).map(unlistedLog) : contents.logs;
  const substitute = isListLost
    ? 'Each directory, also that of a deleted log, becomes a log with the name of the directory'
    : 'Its copy is intact, but may be of an earlier run';
  requireDistinct(dir, listed);
  if (listed.length === 0) {
    const message = `the backup in ${dir} lists no logs: its first run did not finish, or was not allowed to read any. Run \`commitlog backup\` again, or use another backup`;
    throw new BackupError('wrong-file', message, { path: dir });
  }
  const partitioned = new Map(contents.partitioned?.map((log) => [log.name, log]));
  const logs = await mapAtOnce(listed, openedMax, async (log) => {
    return {
      log: { ...listedOf(log), ...partitionOf(log, partitioned) },
      found: await recordsOf(log, place),
    };
  });
  return {
    clusterId: contents.clusterId,
    catalogDamage: damage && new BackupError('wrong-file', `${damage.message}. ${substitute}`),
    // The backup of a user without access to `default` has only others.
    first: logs.find(({ log }) => log.name === 'default')?.found ?? unused,
    others: logs.filter(({ log }) => log.name !== 'default'),
    groups: contents.groups.map(groupOf),
  };
}

function groupOf(group: BackedUpGroup): GroupToRestore {
  const mapOf = <T>(byLog: Readonly<Record<string, T>> = {}): Map<string, T> => new Map(Object.entries(byLog));
  return {
    name: group.name,
    createdMs: group.createTimeMs,
    subscriptions: group.subscriptions,
    cursors: new Map(Object.entries(group.cursors)),
    resetEpochs: mapOf(group.resetEpochs),
    outputs: mapOf(group.outputs),
    takesReplays: mapOf(group.takesReplays),
    replayEnds: mapOf(group.replayEnds),
    repeats: mapOf(group.repeats),
    supersededLetters: mapOf(group.supersededLetters),
    restoredResults: mapOf(group.restoredResults),
    metadata: mapOf(group.metadata),
    expires: group.expires,
  };
}

function unlistedLog(directory: string): BackedUpLog {
  return {
    id: directory,
    name: directory,
    directory,
    replicas: 3,
    retention: {},
    createTimeMs: 0,
    nextOffset: 0,
    term: 1,
  };
}

async function onlyLogIn(place: BackupPlace): Promise<FoundRecords> {
  const stored = await place.read(onlyCopy);
  if (stored === undefined) throw place.noBackupError();
  return { copies: [plainCopyOf(stored, place.name)], isEndLost: stored.isEndLost === true };
}

async function recordsOf(log: BackedUpLog, place: BackupPlace): Promise<FoundRecords> {
  const { name, directory, nextOffset, term, isClosed = false } = log;
  if (directory === undefined) return unused;
  const path = place.pathOf(copyNamed(directory));
  try {
    const stored = await place.read(copyNamed(directory));
    if (stored === undefined) {
      const message = `the backup lacks the records of the log "${name}": expected them in ${path}`;
      return { copies: [], unreadable: [new BackupError('wrong-file', message, { path })] };
    }
    const { summary, ...copy } = { ...(await copyInBackup(stored, path)), isClosed };
    if (summary !== undefined) {
      // Missing offsets count as damage: their records may be the only ones of their keys.
      const isEndLost = summary.isEndLost && copy.nextOffset >= nextOffset;
      return { copies: [{ ...copy, nextOffset: Math.max(copy.nextOffset, nextOffset) }], isEndLost };
    }
    // A directory without records ends at 0, wherever its log continues.
    if (copy.nextOffset === 0) return { copies: [{ ...copy, firstOffset: nextOffset, nextOffset, term }] };
    if (copy.nextOffset >= nextOffset) return { copies: [copy] };
    const warning = `${endsEarly(log, copy.nextOffset)}: the records in between are lost`;
    return { copies: [copy], mayLackResults: true, warnings: [warning] };
  } catch (error) {
    if (!isDamage(error)) throw error;
    return { copies: [], unreadable: [error] };
  }
}

function listedOf(log: BackedUpLog): ListedLog {
  const { id, name, createTimeMs: createdMs, deadLettersOf } = log;
  const purpose = deadLettersOf === undefined ? {} : { deadLettersOf };
  return { id, name, settings: settingsOf(log), createdMs, ...streamOf(log), ...purpose };
}

function settingsOf({
  replicas,
  retention,
  compaction,
  archive,
  kafka,
}: BackedUpLog | LogDescription): ListedLog['settings'] {
  const optional = { ...(compaction && { compaction }), ...(archive && { archive }), ...(kafka && { kafka }) };
  return { replicas: replicas as BackedUpLog['replicas'], retention, ...optional };
}

function partitionOf(
  log: BackedUpLog,
  partitioned: ReadonlyMap<string, LogDescription>,
): Pick<ListedLog, 'partitionOf' | 'generationEnds'> {
  if (log.partition === undefined || log.deleteTimeMs !== undefined) return {};
  const { id, name, partitions: count, hash, earlierPartitions: earlierCounts, generationEnds } = log.partition;
  // The last run may not have been allowed to list the partitioned log.
  const whole = partitioned.get(name) ?? log;
  const { contentType, createTimeMs: createdMs } = whole;
  const settings = settingsOf(whole);
  const optional = { ...(contentType && { contentType }), ...(earlierCounts && { earlierCounts }) };
  return { partitionOf: { id, name, count, hash, settings, createdMs, ...optional }, generationEnds };
}

function streamOf(log: BackedUpLog): Pick<ListedLog, 'stream'> {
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
