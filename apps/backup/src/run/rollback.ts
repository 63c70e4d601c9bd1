import { isDeepStrictEqual } from 'node:util';
import { type BackedUpGroup, type BackedUpLog, type BackupContents, seriesOf } from '../backup-contents.js';
import { isSchedule } from '../schedule-logs.js';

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
  const byOldId = new Map(after.logs.map((log) => [entries.get(log.id)?.id ?? log.id, log]));
  const pairs = before.logs.map((old) => ({ old, now: byOldId.get(old.id) }));
  // A restored log gets its new id in the first run that can read it, which may be a later one.
  const restored = pairs.filter(({ old, now }) => now !== undefined && now.id !== old.id);
  const isNewCluster = after.clusterId !== before.clusterId;
  const logs = new Map((isNewCluster ? pairs : restored).map((pair) => [pair.old.id, pair]));
  const groups = new Map(after.groups.map((group) => [group.name, group]));
  const oldGroups = before.groups.filter(({ name }) => isNewCluster || groups.has(name));
  return [
    ...[...logs.values()].flatMap((pair) => lossOfLog(pair) ?? []),
    ...oldGroups.flatMap((group) => lossesOfGroup(group, groups.get(group.name), logs)),
  ];
}

function lossOfLog({ old, now }: EntryPair): string | undefined {
  const log = `the log "${old.name}"`;
  if (now === undefined) return `${log} is missing`;
  if (now.nextOffset < old.nextOffset) return `${log} ends at offset ${now.nextOffset} instead of ${old.nextOffset}`;
  // Each of its own trims can make a schedule start again, and it has no settings of its own.
  if (isSchedule(old)) return undefined;
  if (old.directory !== undefined && seriesOf(now) !== seriesOf(old)) return `${log} starts again in another directory`;
  if (old.isClosed && !now.isClosed) return `${log} is no longer closed`;
  const settings = ['replicas', 'retention', 'compaction', 'kafka'] as const;
  const hasSameSettings =
    settings.every((name) => isDeepStrictEqual(now[name], old[name])) && now.archive?.afterMs === old.archive?.afterMs;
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
