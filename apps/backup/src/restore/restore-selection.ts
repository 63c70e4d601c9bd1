import type { GroupToRestore, ListedLog } from '@commitlog/agent';
import { defaultLog, scheduleTargetOf } from '@commitlog/api';
import { replayGroupOf } from '@commitlog/record';
import { BackupError } from '../errors.js';
import { refuseSchedule } from '../schedule-logs.js';
import type { FoundCluster } from './found-cluster.js';

/** Whether a name in `--log` stands for this log. */
export function isNamed(log: Pick<ListedLog, 'name' | 'partitionOf'>, name: string): boolean {
  return log.name === name || log.partitionOf?.name === name;
}

export function isScheduleOf(log: Pick<ListedLog, 'name'>, names: readonly string[]): boolean {
  const target = scheduleTargetOf(log.name);
  return target !== undefined && names.includes(target);
}

/**
 * The ids of some logs and partitioned logs, with their dead letters, their schedules and the
 * sources of their forks.
 *
 * @throws BackupError `usage` if one of the names is unknown
 */
export function selectedIds(logs: readonly ListedLog[], names: readonly string[]): ReadonlySet<string> {
  const ids = new Set<string>(names.filter((name) => name === defaultLog));
  for (const name of names.filter((each) => each !== defaultLog)) {
    refuseSchedule(name);
    const named = logs.filter((log) => isNamed(log, name));
    if (named.length === 0) throw noSuchLog(name, 'check --log');
    for (const { id } of named) ids.add(id);
  }
  for (const { id, deadLettersOf = '' } of logs) if (ids.has(deadLettersOf)) ids.add(id);
  for (const log of logs) if (isScheduleOf(log, names)) ids.add(log.id);
  const sources = new Map(logs.map(({ id, stream }) => [id, stream?.fork?.source]));
  // The loop also visits the ids that it adds.
  for (const id of ids) ids.add(sources.get(id) ?? id);
  return ids;
}

export class NoSuchLog extends BackupError {}

export function noSuchLog(name: string, hint: string): BackupError {
  return new NoSuchLog('usage', `the source has no log ${JSON.stringify(name)}: ${hint}`);
}

/** The groups that read any of these logs. */
export function readersOf(groups: readonly GroupToRestore[], ids: ReadonlySet<string>): readonly GroupToRestore[] {
  const readers = groups.filter(({ cursors }) => [...cursors.keys()].some((id) => ids.has(id)));
  // A replay that waits for a member has no cursor yet.
  const names = new Set(readers.flatMap(({ name }) => [name, replayGroupOf(name)]));
  return groups.filter(({ name }) => names.has(name));
}

/** Limits a restore to some logs, with the groups that read them. @throws as {@link selectedIds} */
export function selected(source: FoundCluster, names: readonly string[]): FoundCluster {
  const logs = source.others.map(({ log }) => log);
  const ids = selectedIds(logs, names);
  return {
    ...source,
    first: ids.has(defaultLog) ? source.first : { copies: [], isUnused: true },
    others: source.others.filter(({ log }) => ids.has(log.id)),
    groups: readersOf(source.groups, ids),
  };
}
