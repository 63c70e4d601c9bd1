import type { GroupToRestore } from '@commitlog/agent';
import { scheduleTargetOf } from '@commitlog/api';
import { mapAtOnce } from '@commitlog/runtime';
import { shellWord } from '@commitlog/runtime/internal';
import { requireDistinct } from '../backup-check.js';
import { type BackedUpLog, type BackupContents, listName, mayBeReplaced } from '../backup-contents.js';
import { type BackupPlace, directoriesIn, type FoundContents, onlyCopy } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { plainCopyOf } from '../log-copy.js';
import { damageOf, type Point, pointsFrom } from '../points.js';
import { count, timeText } from '../words.js';
import type { FoundCluster, FoundRecords } from './found-cluster.js';
import { groupOf, type ListedEntry, listedEntries, withCursorsOf } from './listed-logs.js';
import { type Extent, plainRecords, recordsOf, unused } from './point-records.js';
import { isNamed, isScheduleOf, noSuchLog, readersOf, selectedIds } from './restore-selection.js';

/** Which part of a backup is restored. */
export interface Selection {
  /**
   * Only these logs or partitioned logs, with their dead letters, schedules and groups. Each comes
   * from the newest restore point that has it. Default: all logs of one point.
   */
  readonly logs?: readonly string[] | undefined;
  /** Ignores the restore points after this time, in ms since 1970. */
  readonly atMs?: number | undefined;
  /** Includes the records that a trim or retention had removed before the point. Default: false. */
  readonly allRecords?: boolean | undefined;
  /** Leaves out what an interrupted run has added to the newest point, as `atMs` does. */
  readonly isExact?: boolean | undefined;
}

export interface FoundBackup extends FoundCluster {
  /** Whether its only log becomes `default`. */
  readonly isOneLog?: true;
  /** The newest restore point that is used. Absent if the backup has no list. */
  readonly point?: Pick<Point, 'name' | 'timeMs'> | undefined;
}

/** What a restore takes from one point. */
interface Part {
  readonly point: Point;
  readonly contents: BackupContents;
  readonly entries: readonly ListedEntry[];
  readonly groups: readonly GroupToRestore[];
}

/** Number of logs that are opened at a time. */
const openedMax = 16;

/**
 * Reads the backup of a cluster, or of one log.
 *
 * @throws BackupError `usage` if it lacks the selection, `wrong-file`, `unreadable-file`; LogError
 */
export async function clusterInBackup(place: BackupPlace, selection: Selection = {}): Promise<FoundBackup> {
  const found = await place.contents();
  if (found === undefined) return await onlyLogIn(place, selection);
  const { damage } = found;
  const isListLost = damage !== undefined && found.logs.length === 0;
  const current: FoundContents = isListLost ? { ...found, logs: (await directoriesIn(place)).map(unlistedLog) } : found;
  if (current.logs.length === 0 && selection.atMs === undefined) {
    const message = `the backup in ${place.name} lists no logs: its first run did not finish, or was not allowed to read any. Run \`commitlog backup ${shellWord(place.name)}\` again, or use another backup`;
    throw new BackupError('wrong-file', message, { path: place.name });
  }
  const cluster = await clusterAt(await pointsFrom(place, current, selection.atMs), selection, place);
  if (damage === undefined || cluster.point?.name !== listName) return cluster;
  const substitute = isListLost
    ? 'Each directory, also that of a deleted log, becomes a log with the name of the directory'
    : 'Its copy is intact, but may be of an earlier run';
  return { ...cluster, catalogDamage: new BackupError('wrong-file', `${damage.message}. ${substitute}`) };
}

/** @param points the preferred one first */
async function clusterAt(points: readonly Point[], selection: Selection, place: BackupPlace): Promise<FoundBackup> {
  const warnings: string[] = [];
  const parts = selection.logs ? await partsWith(selection.logs, points, warnings) : [await wholePart(points[0]!)];
  const entries = parts.flatMap((part) => part.entries.map((each) => ({ ...each, part })));
  requireDistinct(
    place.name,
    entries.flatMap(({ entry }) => (entry.isErased ? [] : entry)),
  );
  const logs = await mapAtOnce(
    entries.filter(({ entry }) => !entry.isErased),
    openedMax,
    async ({ entry, log, part: { point, contents } }) => {
      const extent = extentOf(point, entry, selection);
      // What a later run has added belongs to no cut.
      const isExact = extent.isExact || contents.isCut === true || entry.undecided !== undefined;
      const found = await recordsOf(entry, { ...extent, isExact }, place);
      return { log, found: { ...found, pointTimeMs: point.timeMs } };
    },
  );
  const groups = new Map<string, GroupToRestore>();
  for (const group of parts.flatMap((part) => part.groups)) {
    groups.set(group.name, groups.has(group.name) ? withCursorsOf(groups.get(group.name)!, group) : group);
  }
  const { point, contents } = parts[0]!;
  return {
    clusterId: contents.clusterId,
    point: { name: point.name, timeMs: point.timeMs },
    // The backup of a user without access to `default` has only others.
    first: logs.find(({ log }) => log.name === 'default')?.found ?? unused,
    others: logs.filter(({ log }) => log.name !== 'default'),
    groups: [...groups.values()],
    warnings: [...warnings, ...parts.flatMap((part) => warningsOf(part, selection))],
  };
}

/** Without `--at`, a current point that is no cut includes what an interrupted run has added. */
function extentOf({ name, timeMs }: Point, log: BackedUpLog, { atMs, isExact, allRecords = false }: Selection): Extent {
  // A copy that has replaced that of the point may have a key only after it.
  const isAsked = isExact === true && timeMs !== undefined && !mayBeReplaced(log);
  return { isExact: name !== listName || atMs !== undefined || isAsked, allRecords };
}

async function wholePart(point: Point): Promise<Part> {
  const contents = await point.read();
  return { point, contents, entries: listedEntries(contents), groups: contents.groups.map((each) => groupOf(each)) };
}

/** Takes each log from the first point that has it. */
async function partsWith(names: readonly string[], points: readonly Point[], warnings: string[]): Promise<Part[]> {
  const parts: Part[] = [];
  const taken = new Set<string>();
  let wanted = names;
  for (const point of points) {
    if (wanted.length === 0) break;
    const contents = await point.read().catch(damageOf);
    if (contents instanceof BackupError) {
      warnings.push(`a restore point is skipped: ${contents.message}`);
      continue;
    }
    const listed = listedEntries(contents);
    const all = listed.filter(({ entry }) => !entry.isErased);
    // A deleted log is listed only for the sake of its forks.
    const existing = all.filter(({ entry }) => entry.deleteTimeMs === undefined);
    const found = wanted.filter((name) => name === 'default' || existing.some(({ log }) => isNamed(log, name)));
    if (found.length === 0) continue;
    const source = existing.find(({ log }) => taken.has(log.id) && found.some((name) => isNamed(log, name)));
    if (source !== undefined) {
      const message = `the log "${source.log.name}" was deleted, but a later restore point needs it for another log: add --at ${timeText(point.timeMs!)} to restore both from one point`;
      throw new BackupError('usage', message);
    }
    const logs = all.map(({ log }) => log);
    const ids = new Set([...selectedIds(logs, found)].filter((id) => !taken.has(id)));
    // An erased schedule gets a warning.
    const entries = listed.filter(({ entry, log }) => (entry.isErased ? isScheduleOf(log, found) : ids.has(log.id)));
    // Only a log that lacks records can lack the results of a group.
    const isWhole = entries.every(({ entry }) => !entry.isOutdated);
    const groups = contents.groups.map(({ cursors, ...group }) =>
      groupOf({ ...group, cursors: isWhole ? { ...cursors, ...group.laterCursors } : cursors }, ids),
    );
    parts.push({ point, contents, entries, groups: readersOf(groups, ids) });
    for (const id of ids) taken.add(id);
    wanted = wanted.filter((name) => !found.includes(name));
    if (point !== points[0])
      warnings.push(`${quoted(found)} comes from the last restore point that has it, ${of(point)}`);
    warnings.push(...(await namesakeWarnings(found, existing, points.slice(points.indexOf(point) + 1))));
  }
  if (wanted[0] !== undefined) throw noSuchLog(wanted[0], 'check --log');
  return parts;
}

function warningsOf({ point, contents, entries }: Part, selection: Selection): readonly string[] {
  const named = (isWanted: (entry: BackedUpLog) => unknown): string[] => [
    ...new Set(entries.flatMap(({ entry }) => (isWanted(entry) ? (entry.partition?.name ?? entry.name) : []))),
  ];
  const outdated = named(({ isOutdated }) => isOutdated);
  const erased = named(({ isErased }) => isErased);
  const replaced = point.name === listName ? [] : named((entry) => mayBeReplaced(entry) && !entry.isErased);
  const transactional = named((entry) => hadTransactions(entry) && !entry.isErased);
  const scheduled = entries.flatMap(({ entry }) => (entry.isErased ? [] : (scheduleTargetOf(entry.name) ?? [])));
  const warnings: string[] = [];
  if (contents.isIncomplete && selection.logs === undefined) {
    warnings.push(`the restore point ${of(point)} is incomplete: its run could not read all logs and groups`);
  }
  if (outdated.length > 0)
    warnings.push(`${quoted(outdated)} may lack records, because the run ${of(point)} could not read it`);
  if (erased.length > 0) warnings.push(`${quoted(erased)} is left out: its records are no longer in the backup`);
  if (transactional.length > 0 && !contents.isCut) warnings.push(transactionsWarning(transactional, point));
  if (scheduled.length > 0 && !contents.isCut) {
    warnings.push(
      `${quoted(scheduled)} has a schedule, and the restore point ${of(point)} is not the cluster at one instant. Records that were due around that time may be delivered again, or be missing`,
    );
  }
  if (replaced.length > 0) {
    warnings.push(
      `an earlier release has stored this restore point, and kept only the newest copy of a compacted log. So ${quoted(replaced)} may lack the keys that were overwritten, deleted or trimmed after the point`,
    );
  }
  return warnings;
}

/** In points stored by earlier releases, only the blanks of aborted transactions tell. */
function hadTransactions({ hasTransactions, hasBlanks }: BackedUpLog): boolean {
  return hasTransactions === true || hasBlanks === true;
}

function transactionsWarning(names: readonly string[], point: Point): string {
  return `${quoted(names)} had transactions, and the restore point ${of(point)} is not the cluster at one instant. A transaction that committed during its run may have only some of its records: compare the newest records of its logs`;
}

/**
 * A program may have created a purged log again before the last backup. The user then probably
 * wants the earlier log, which only earlier points have.
 *
 * @param points those before the restored one, the newest first
 */
async function namesakeWarnings(
  names: readonly string[],
  restored: readonly ListedEntry[],
  points: readonly Point[],
): Promise<string[]> {
  // The restore of a cluster gives its logs new ids, but they keep their creation times.
  const createdMsOf = ({ log }: ListedEntry): number => (log.partitionOf ?? log).createdMs;
  const open = new Set(names.filter((name) => name !== 'default'));
  const warnings: string[] = [];
  for (const { read, timeMs } of points) {
    if (open.size === 0) break;
    const contents = await read().catch(damageOf);
    if (contents instanceof BackupError || timeMs === undefined) continue;
    const existing = listedEntries(contents).filter(({ entry }) => !entry.isErased && entry.deleteTimeMs === undefined);
    for (const name of open) {
      const own = restored.find(({ log }) => isNamed(log, name))!;
      const parts = existing.filter(({ log }) => isNamed(log, name));
      if (parts.some((part) => createdMsOf(part) === createdMsOf(own))) continue;
      const offsets = parts.reduce((sum, { entry }) => sum + entry.nextOffset - (entry.firstOffset ?? 0), 0);
      if (offsets === 0) continue;
      open.delete(name);
      warnings.push(
        `the backup also has an earlier log "${name}", with up to ${count(offsets)} ${offsets === 1 ? 'record' : 'records'}. To restore that one, add --at ${timeText(timeMs)}`,
      );
    }
  }
  return warnings;
}

function quoted([first, ...more]: readonly string[]): string {
  return `the log "${first}"${more.length === 0 ? '' : ` (and ${more.length} more)`}`;
}

function of({ name, timeMs }: Point): string {
  return timeMs === undefined ? name : `of ${timeText(timeMs)}`;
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

/** Its records become `default`, unless the selection names the log. */
async function onlyLogIn(place: BackupPlace, selection: Selection): Promise<FoundBackup> {
  if ((await place.read(onlyCopy)) === undefined) throw place.noBackupError();
  const found = await place.onlyLogContents().catch(damageOf);
  const other = selection.logs?.find((name) => name !== 'default');
  const current = found instanceof BackupError ? undefined : found;
  if (other !== undefined && current === undefined) {
    if (found instanceof BackupError) throw found;
    throw noSuchLog(other, 'this backup of one log has no name and becomes "default", so leave out --log');
  }
  const points = await pointsFrom(place, current, selection.atMs);
  if (other !== undefined) return await clusterAt(points, selection, place);
  const point = current === undefined && selection.atMs === undefined ? undefined : points[0]!;
  const entry = (await point?.read())?.logs[0];
  const stored = (await place.read(onlyCopy, selection.allRecords ? 0 : entry?.firstOffset))!;
  const copy = plainCopyOf(stored, place.name);
  const first: FoundRecords = entry
    ? plainRecords(entry, copy, extentOf(point!, entry, selection))
    : { copies: [copy] };
  return {
    ...{ isOneLog: true, point: point && { name: point.name, timeMs: point.timeMs }, others: [], groups: [] },
    first: { ...first, isEndLost: stored.isEndLost === true },
    warnings: [
      ...(found instanceof BackupError ? [`all records of the backup are restored, because ${found.message}`] : []),
      ...(entry && hadTransactions(entry) ? [transactionsWarning([entry.name], point!)] : []),
    ],
  };
}
