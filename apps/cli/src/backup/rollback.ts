import { isDeepStrictEqual } from 'node:util';
import type { BackedUpGroup, BackedUpLog, BackupContents } from './backup-contents.js';

/** The entries of one log in the last run and in this run. */
interface EntryPair {
  readonly old: BackedUpLog;
  readonly now: BackedUpLog | undefined;
}

/**
 * Finds the logs, records, settings and cursors that `restore` no longer uses after a run against a
 * restored cluster. That cluster may come from an older state of the backup. In a run against the
 * same cluster, such changes are intended.
 *
 * @param entries the entries of the last run, by the id that their log has in the cluster
 * @returns a message for each loss
 */
export function lossesOf(
  before: BackupContents,
  after: BackupContents,
  entries: ReadonlyMap<string, BackedUpLog>,
): string[] {
  // The ids of logs show a restore also if the first run after it could not read all of them.
  const hasNewIds = [...entries].some(([id, old]) => id !== old.id);
  if (before.clusterId === after.clusterId && !hasNewIds) return [];
  const byOldId = new Map(after.logs.map((log) => [entries.get(log.id)?.id ?? log.id, log]));
  const logs = new Map(before.logs.map((old) => [old.id, { old, now: byOldId.get(old.id) }]));
  const groups = new Map(after.groups.map((group) => [group.name, group]));
  return [
    ...[...logs.values()].flatMap((pair) => lossOfLog(pair) ?? []),
    ...before.groups.flatMap((group) => lossesOfGroup(group, groups.get(group.name), logs)),
  ];
}

function lossOfLog({ old, now }: EntryPair): string | undefined {
  const log = `the log "${old.name}"`;
  if (now === undefined) return `${log} is missing`;
  if (now.nextOffset < old.nextOffset) return `${log} ends at offset ${now.nextOffset} instead of ${old.nextOffset}`;
  if (old.directory !== undefined && now.directory !== old.directory) return `${log} starts again in another directory`;
  if (old.isClosed && !now.isClosed) return `${log} is no longer closed`;
  const hasSameSettings = now.replicas === old.replicas && isDeepStrictEqual(now.retention, old.retention);
  // The settings of `default` are not restored.
  return hasSameSettings || old.name === 'default' ? undefined : `${log} has other settings`;
}

function lossesOfGroup(
  old: BackedUpGroup,
  now: BackedUpGroup | undefined,
  logs: ReadonlyMap<string, EntryPair>,
): string[] {
  const group = `the group "${old.name}"`;
  if (now === undefined) return [`${group} is missing`];
  return Object.entries(old.cursors).flatMap(([id, cursor]) => {
    const log = logs.get(id);
    if (log?.now === undefined) return [];
    // A restore moves a cursor back to the end of its log.
    const expected = Math.min(cursor, log.old.nextOffset);
    const found = now.cursors[log.now.id];
    if (found !== undefined && found >= expected) return [];
    return `the cursor of ${group} in "${log.old.name}" is ${found ?? 'missing'} instead of ${expected}`;
  });
}
