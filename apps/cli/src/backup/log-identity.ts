import type { LogDescription } from '@commitlog/client';
import type { BackedUpLog } from './backup-contents.js';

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
