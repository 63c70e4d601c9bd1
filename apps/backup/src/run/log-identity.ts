import { isRehearsalId } from '@commitlog/api';
import type { Commitlog, LogDescription, LogHandle } from '@commitlog/client';
import { appendTimeOf, nextOffsetOf, termOf } from '@commitlog/record';
import { hasErrorCode } from '@commitlog/runtime';
import { type BackedUpLog, type BackupContents, partsOfName, seriesOf } from '../backup-contents.js';
import { type BackupPlace, copyNamed, directoriesIn } from '../backup-place.js';
import { isDamage } from '../log-copy.js';
import { BrokenOff } from './backup-log.js';
import { asStored, type ReadBatch } from './read-batch.js';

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

/** As in `boundTo`. It names the cluster, because `default` has the same id in every one. */
export function identityOf(clusterId: string, logId: string): string {
  return `${clusterId} ${logId}`;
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
 * @returns `unknown` if the backup has only `default`, which every cluster has, and no record of it
 *   could be recognized. `accepted` if it has this cluster's id, or none
 * @throws BrokenOff
 */
export async function checkCluster(
  before: BackupContents,
  { clusterId, entries }: { readonly clusterId: string; readonly entries: ReadonlyMap<string, BackedUpLog> },
  { place, client }: { readonly place: BackupPlace; readonly client: Commitlog },
): Promise<'accepted' | 'restored' | 'unknown'> {
  if (before.clusterId === clusterId) return 'accepted';
  if (before.logs.length === 0) {
    // The list is lost, or the first run was interrupted.
    for (const directory of await directoriesIn(place)) {
      if (partsOfName(directory).id === 'default' && (await hasCopiedRecord(directory, place, client)))
        return 'restored';
    }
  }
  if (before.clusterId === undefined) return 'accepted';
  const isNamed = ({ name }: BackedUpLog): boolean => name !== 'default';
  if ([...entries.values()].some(isNamed)) return 'restored';
  const example = before.logs.find(isNamed);
  if (example === undefined) {
    const { directory, boundTo } = entries.get('default') ?? {};
    if (directory !== undefined && (await hasCopiedRecord(directory, place, client))) return 'restored';
    // Otherwise the update of that copy compares its last record.
    if (boundTo === undefined) return 'unknown';
  }
  const lacking = example === undefined ? 'the records of its log "default"' : `its logs such as "${example.name}"`;
  const message = `${place.name} is the backup of the cluster ${before.clusterId}, but this is ${clusterId}, without ${lacking}: check the servers, or start another backup in an empty directory or prefix`;
  throw new BrokenOff('other-records', message, place.name);
}

/** Compares the first record that `default` and a copy both have. Any restore keeps it. */
async function hasCopiedRecord(directory: string, place: BackupPlace, client: Commitlog): Promise<boolean> {
  await using log = client.log('default');
  const firstBatch = async (from: 'start' | { offset: number }): Promise<ReadBatch | undefined> => {
    for await (const batch of log.read({ from, limit: 1, consistency: 'linearizable', ...asStored }).batches())
      return batch;
    return undefined;
  };
  try {
    let first = await firstBatch('start');
    const copy = first && (await place.read(copyNamed(directory), first.firstOffset));
    if (first === undefined || copy === undefined) return false;
    if (first.firstOffset < copy.start.nextOffset) first = await firstBatch({ offset: copy.start.nextOffset });
    for await (const batch of copy.entries) {
      if (first !== undefined && nextOffsetOf(batch) <= first.firstOffset) continue;
      return termOf(batch) === first?.term && appendTimeOf(batch) === first.timeMs;
    }
  } catch (error) {
    if (!isDamage(error) && !hasErrorCode(error, 'OFFSET_OUT_OF_RANGE')) throw error;
  }
  return false;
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
