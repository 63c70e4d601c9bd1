import { isBucketError } from '@commitlog/bucket';
import { hasErrorCode } from '@commitlog/runtime';
import { type BackedUpLog, type BackupContents, directoriesOf, timeOfKeptName } from './backup-contents.js';
import { type BackupPlace, copyNamed } from './backup-place.js';

/*
 * After a restore, a recovery or a repair, a compacted log may start again in another directory.
 * So does a log that has become compacted. Later erasures do not reach the former directory. A run
 * must not delete it: the cluster may lack its records. So each run names it, until the user has
 * deleted it, or its last restore point has expired.
 */

/**
 * Sets `earlierCopies` of the compacted logs.
 *
 * @param logs the entries of this run
 */
export async function withEarlierCopies(
  logs: readonly BackedUpLog[],
  { logs: before, pointsSinceMs = Number.POSITIVE_INFINITY }: Pick<BackupContents, 'logs' | 'pointsSinceMs'>,
  place: BackupPlace,
): Promise<readonly BackedUpLog[]> {
  if (!logs.some(isCompacted)) return logs;
  const unused = indexed(await unusedCopies(logs, place), idIn);
  if (unused.size === 0) return logs;
  // A log keeps its creation time when it is restored, or becomes compacted.
  const createTimes = new Set(logs.filter(isCompacted).map(({ createTimeMs }) => createTimeMs));
  const earlier = before.filter((log) => isCompacted(log) || createTimes.has(log.createTimeMs));
  // A backup stored by an earlier release has no `earlierCopies`, but has kept the list from when a
  // restored log started again.
  for (const name of await place.keptNames()) {
    if (timeOfKeptName(name) >= pointsSinceMs) continue;
    const kept = await place.keptContents(name).catch((error: unknown) => {
      // A damaged list must not stop a run.
      if (!hasErrorCode(error, 'wrong-file', 'unreadable-file')) throw error;
      // An outage is not damage.
      if (error instanceof Error && isBucketError(error.cause, 'temporary')) throw error;
    });
    if (kept !== undefined) earlier.push(...kept.logs.filter(isCompacted));
  }
  const [byId, byName] = [indexed(earlier, ({ id }) => id), indexed(earlier, ({ name }) => name)];
  return logs.map((entry) => {
    const { earlierCopies: _, ...log } = entry;
    if (!isCompacted(log)) return log;
    const entries: BackedUpLog[] = [log, ...(byId.get(log.id) ?? []), ...(byName.get(log.name) ?? [])];
    const paths = entries.flatMap(({ id, directory = id, earlierCopies = [] }) => [id, directory, ...earlierCopies]);
    const earlierCopies = [...new Set(paths.map(idIn))].flatMap((id) => unused.get(id) ?? []).sort();
    return earlierCopies.length === 0 ? log : { ...log, earlierCopies };
  });
}

/** The copies that no entry uses. */
export async function unusedCopies(logs: readonly BackedUpLog[], place: BackupPlace): Promise<readonly string[]> {
  const used = new Set(logs.flatMap(directoriesOf).map(copyNamed));
  return (await place.copies()).filter((copy) => !used.has(copy));
}

/** The name of each directory contains the id that its log had at first. */
function idIn(path: string): string {
  return /[0-9a-f]{32}/.exec(path)?.[0] ?? path;
}

function isCompacted({ compaction }: BackedUpLog): boolean {
  return compaction !== undefined;
}

function indexed<T>(items: readonly T[], keyOf: (item: T) => string): ReadonlyMap<string, readonly T[]> {
  const index = new Map<string, T[]>();
  for (const item of items) index.set(keyOf(item), [...(index.get(keyOf(item)) ?? []), item]);
  return index;
}
