import { isRehearsalId } from '@commitlog/api';
import type { BackupResult, ClusterUpdate, OneLogUpdate, PointSummary } from '@commitlog/backup';
import type { Result } from '../invocation.js';
import { count, moment, range, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { countOfLogs, labelOfLog } from './log-names.js';

/** Maximum number of logs in a list for people. */
const rowsMax = 50;
const noCut = 'the restore point is not the cluster at one instant';

/** What `backup` prints on standard output. @param asked the log of `--log` */
export function backupReport(result: BackupResult, dir: string, asked: string | undefined): Result {
  const only = result.kind === 'cluster' ? result.only : result.log;
  const hint =
    only === asked
      ? ''
      : `This backup has only the log "${only}". To back up all logs, name an empty directory or prefix.\n`;
  const { text, ...report } = result.kind === 'cluster' ? clusterReport(result, dir) : oneLogReport(result, dir);
  return { ...report, text: `${text}${hint}` };
}

function oneLogReport(update: OneLogUpdate, dir: string): Result {
  const { log, added, records, repaired, damage, firstOffset, nextOffset, timeMs } = update;
  const whole = `${dir} has ${boundOf(update, update)}${some(records, 'record')}, offsets ${range(firstOffset, nextOffset - 1)}`;
  return {
    json: { dir, log, added, firstOffset, nextOffset, repaired, damage, point: moment(timeMs) },
    text: `${addedText(added, repaired)}: ${whole}\n`,
  };
}

function clusterReport(update: ClusterUpdate, dir: string): Result {
  const { logs, groups, failures, earlierCopies, gaps, vanished, removedLogs, isIncomplete, timeMs } = update;
  const sum = (field: 'added' | 'repaired' | 'records'): number => logs.reduce((all, log) => all + log[field], 0);
  const lines = logs.map(({ entry: { name: log, nextOffset }, added, firstOffset }) => {
    return { log, added, firstOffset, nextOffset };
  });
  const bounds = logs.map((log) => boundOf(log.entry, log));
  const rows = logs.map(({ entry, added, records, firstOffset }, at) => {
    return [
      labelOfLog(entry.name),
      count(added),
      `${bounds[at]}${count(records)}`,
      range(firstOffset, entry.nextOffset - 1),
    ];
  });
  const columns = ['log', numeric('added'), numeric('records'), 'offsets'];
  const whole = `${dir} has ${countOfLogs(lines.map(({ log }) => log))} with ${bounds.find(Boolean) ?? ''}${some(sum('records'), 'record')}, and ${some(groups, 'consumer group')}`;
  return {
    json: {
      ...{ dir, ...lines.find(({ log }) => log === 'default'), logs: lines, groups },
      ...{ repaired: sum('repaired'), damage: damageLines({ kind: 'cluster', ...update }) },
      ...(earlierCopies.length > 0 && { earlierCopies }),
      failed: failures.map(({ name: log, error: { code, message }, nextOffset }) => ({
        log,
        code,
        message,
        nextOffset,
      })),
      ...{ point: moment(timeMs), isCut: update.isCut, isIncomplete, gaps, vanished, removedLogs },
    },
    lines,
    text: `${addedText(sum('added'), sum('repaired'))}: ${whole}\n\n${table(columns, rows, { rowsMax })}`,
  };
}

/** A run does not read the earlier records, so it counts their offsets, also the aborted ones. */
function boundOf(
  { hasBlanks }: { readonly hasBlanks?: boolean },
  { added, records }: Pick<OneLogUpdate, 'added' | 'records'>,
): string {
  return hasBlanks && added < records ? 'at most ' : '';
}

function addedText(added: number, repaired: number): string {
  return `added and verified ${count(added)}${repaired === 0 ? '' : `, repaired ${count(repaired)}`}`;
}

/** A message for each file of the backup that stays damaged. */
function damageLines(result: BackupResult): readonly string[] {
  if (result.kind === 'one-log') return result.damage;
  return result.logs.flatMap(({ entry, damage }) => damage.map((each) => `the log "${entry.name}": ${each}`));
}

/** Whether the backup has damage, or lacks records that the archive could not return. */
export function lacksRecords(result: BackupResult): boolean {
  const hasUnreadable = result.kind === 'cluster' && result.logs.some(({ entry }) => entry.unreadable !== undefined);
  return hasUnreadable || damageLines(result).length > 0;
}

/** The message for a run whose client may not see all logs and groups, or that lacks a schedule. */
export function hiddenProblem(result: BackupResult): string | undefined {
  if (result.kind === 'one-log') {
    if (!result.lacksSchedule) return undefined;
    return `the backup is incomplete: it has the records of "${result.log}", but began before that log had a schedule, and cannot store one. Start another backup in an empty directory or prefix. To back up only the records, add --partial`;
  }
  const { hidden } = result;
  const unseen = [...(hidden.logs ? ['logs'] : []), ...(hidden.groups ? ['consumer groups'] : [])];
  if (unseen.length === 0) return undefined;
  return `the backup is incomplete: the cluster has ${unseen.join(' and ')} that this client may not see. It needs the permission "consume" for all logs, and "join" for all groups. To back up only what it may see, add --partial`;
}

/** The message for a run that has copied all its logs, but not as they were at one instant. */
export function cutProblem(result: BackupResult): string | undefined {
  if (result.kind !== 'cluster' || result.isCut || !result.takesCuts) return undefined;
  if (result.failures.length + result.groupFailures.length > 0 || lacksRecords(result)) return undefined;
  return `${noCut}, because logs changed their leaders or partitions, or were trimmed or compacted, during each attempt. It has all records, but a restore may split transactions: run the command again`;
}

/** What `backup` prints on standard error. */
export function backupMessages(result: BackupResult): readonly string[] {
  const damage = damageLines(result);
  const advice = 'start another backup in an empty directory or prefix. To restore this one, add --skip-damaged';
  const warnings = result.kind === 'cluster' ? warningsOf(result) : result.setAside.map(setAsideWarning);
  return [
    ...warnings.map((warning) => `warning: ${warning}`),
    ...(damage.length === 0 ? [] : [...damage, advice]),
    ...(result.kind === 'cluster' ? failuresOf(result) : []),
  ];
}

function setAsideWarning(copy: string): string {
  return `the backup keeps records of an unfinished run or a lost list, which a restore does not use. Delete them with --delete-copy ${copy}`;
}

function warningsOf({ partialForks, takesCuts }: ClusterUpdate): readonly string[] {
  const ofForks = partialForks.map(
    (fork) =>
      `the backup has only the own records of the fork "${fork}": the others need the permission consume for its source, or were purged`,
  );
  return takesCuts ? ofForks : [...ofForks, `${noCut}, because the upgrade of the cluster is not final`];
}

function failuresOf({ failures, groupFailures }: ClusterUpdate): readonly string[] {
  return [
    ...failures.map(({ name, error, nextOffset }) => {
      const what =
        nextOffset === undefined
          ? 'was not backed up'
          : `was backed up, but records from offset ${nextOffset} may be missing`;
      return `the log "${name}" ${what}: ${error.message}`;
    }),
    ...(failures.length > 0
      ? ['the backup keeps the earlier cursors of all groups until a run can read all its logs']
      : []),
    ...groupFailures.map(({ name, error }) => `the group "${name}" was not backed up: ${error.message}`),
  ];
}

/** What `backup --list` prints. @param log the log of `--log` */
export function pointsReport(dir: string, summaries: readonly PointSummary[], log: string | undefined): Result {
  const points = summaries.map(({ timeMs, ...point }) => ({
    time: timeMs === undefined ? null : moment(timeMs),
    ...point,
  }));
  const columns = [
    'time',
    'cluster',
    numeric('logs'),
    numeric('groups'),
    ...(log === undefined ? [] : ['offsets']),
    'note',
  ];
  const rows = points.map((point) => [
    ...[point.time ?? 'unknown', point.clusterId ?? '-', count(point.logs ?? 0), count(point.groups ?? 0)],
    ...(log === undefined ? [] : [offsetsOf(point)]),
    notesOf(point).join(', '),
  ]);
  const none = `${dir} has no restore point${log === undefined ? ' with a time' : ` with the log "${log}"`}\n`;
  return { json: { dir, points }, lines: points, text: rows.length === 0 ? none : table(columns, rows) };
}

function offsetsOf({ ranges = [] }: Pick<PointSummary, 'ranges'>): string {
  const sum = ranges.reduce((all, { firstOffset = 0, nextOffset }) => all + nextOffset - firstOffset, 0);
  if (ranges.length !== 1) return `${count(sum)} in ${some(ranges.length, 'partition')}`;
  const { firstOffset, nextOffset } = ranges[0]!;
  return firstOffset === undefined && nextOffset > 0
    ? `up to ${count(nextOffset - 1)}`
    : range(firstOffset ?? 0, nextOffset - 1);
}

function notesOf({ isCurrent, isIncomplete, damage, clusterId }: Omit<PointSummary, 'timeMs'>): readonly string[] {
  const notes = { current: isCurrent, incomplete: isIncomplete, damaged: damage, rehearsal: isRehearsalId(clusterId) };
  return Object.entries(notes).flatMap(([note, applies]) => (applies ? note : []));
}
