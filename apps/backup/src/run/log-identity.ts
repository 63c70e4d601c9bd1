import { isRehearsalId } from '@commitlog/api';
import type { LogDescription, LogHandle } from '@commitlog/client';
import { type BackedUpLog, type BackupContents, seriesOf } from '../backup-contents.js';
import { BrokenOff } from './backup-log.js';

/**
 * Learns about a log from a read. Listing or describing it would need a majority of the catalog.
 *
 * @returns no id for `default`
 */
export async function identify(
  log: LogHandle,
  signal: AbortSignal,
): Promise<{ readonly logId?: string | undefined; readonly isCompacted: boolean; readonly isPartitioned: boolean }> {
  const reading = log.read({ from: 'end', consistency: 'committed', forkSource: true, signal });
  for await (const _ of reading.batches()) break;
  const { logId, compaction, isPartitioned = false } = reading;
  return { logId, isCompacted: compaction !== undefined, isPartitioned };
}

/**
 * Finds the entries of the last run for the logs of a cluster. No two logs get the same entry.
 *
 * A renamed log keeps its id. A restored log gets a new id, but keeps its name and its creation
 * time. A new log that only reuses a name has no entry.
 *
 * @returns the entries, by the id that their log has in the cluster
 */
export function earlierEntries(
  listed: readonly LogDescription[],
  before: readonly BackedUpLog[],
): ReadonlyMap<string, BackedUpLog> {
  const ids = new Set(listed.map(({ id }) => id));
  const byId = new Map(before.map((log) => [log.id, log]));
  const byName = new Map([...byId.values()].filter(({ id }) => !ids.has(id)).map((log) => [log.name, log]));
  const entries = new Map<string, BackedUpLog>();
  for (const { id, name, createTimeMs } of listed) {
    const named = byName.get(name);
    const entry = byId.get(id) ?? (named?.createTimeMs === createTimeMs ? named : undefined);
    if (entry !== undefined) entries.set(id, entry);
  }
  return entries;
}

/**
 * A cluster that was restored for a rehearsal continues only its own backups.
 *
 * @throws BrokenOff
 */
export function requireOwnBackup(dir: string, ownerId: string | undefined, clusterId: string): void {
  if (!isRehearsalId(clusterId) || ownerId === clusterId) return;
  const message = `this cluster was restored with --rehearsal, and ${dir} is the backup of another one: name an empty directory or prefix`;
  throw new BrokenOff('other-records', message, dir);
}

/**
 * Refuses a cluster with another id, unless it was restored: then it has a log of the last run.
 * Otherwise, all logs of the backup would count as deleted.
 *
 * @returns `unknown` if the backup has only `default`. Every cluster has that log, so only its
 *   records can tell
 * @throws BrokenOff
 */
export function checkCluster(
  dir: string,
  before: BackupContents,
  { clusterId, entries }: { readonly clusterId: string; readonly entries: ReadonlyMap<string, BackedUpLog> },
): 'accepted' | 'unknown' {
  if (before.clusterId === undefined || before.clusterId === clusterId) return 'accepted';
  const isNamed = ({ name }: BackedUpLog): boolean => name !== 'default';
  if ([...entries.values()].some(isNamed)) return 'accepted';
  const example = before.logs.find(isNamed);
  if (example === undefined) return 'unknown';
  const message = `${dir} is the backup of the cluster ${before.clusterId}, but this is ${clusterId}, without its logs such as "${example.name}": check the servers, or start another backup in an empty directory or prefix`;
  throw new BrokenOff('other-records', message, dir);
}

/**
 * Maps both ids of each restored log to the id of its entry in this run. The entry has the former
 * id if the log could not be read, and the new id otherwise.
 *
 * @param logs the entries of this run
 * @param entries the result of {@link earlierEntries}
 */
export function entryIds(
  logs: readonly BackedUpLog[],
  entries: ReadonlyMap<string, BackedUpLog>,
): (id: string) => string {
  const byId = new Map(logs.map((log) => [log.id, log]));
  const ids = new Map<string, string>();
  for (const [id, old] of entries) {
    const entry = byId.get(id) ?? byId.get(old.id);
    // A log that starts in another directory may have other records than the former one.
    if (entry === undefined || (old.directory !== undefined && seriesOf(old) !== seriesOf(entry))) continue;
    ids.set(id, entry.id).set(old.id, entry.id);
  }
  return (id) => ids.get(id) ?? id;
}

/** Makes forks and dead-letter logs refer to the entries of their sources. */
export function withSourceIds(
  logs: readonly BackedUpLog[],
  before: readonly BackedUpLog[],
  idOf: (id: string) => string,
): readonly BackedUpLog[] {
  const ids = new Set(before.map(({ id }) => id));
  // Only forks that had their source in the last run. A newer fork may share records with its
  // source that differ from those in the backup.
  const earlierForks = new Set(before.filter(({ fork }) => fork && ids.has(fork.source)).map(({ id }) => idOf(id)));
  return logs.map(({ fork, deadLettersOf, ...log }) => ({
    ...log,
    ...(fork && { fork: earlierForks.has(log.id) ? { ...fork, source: idOf(fork.source) } : fork }),
    ...(deadLettersOf !== undefined && { deadLettersOf: idOf(deadLettersOf) }),
  }));
}
