import type { ListedLog } from '@commitlog/agent';
import { defaultLog, scheduleNameOf } from '@commitlog/api';
import { shellWord } from '@commitlog/runtime/internal';
import type { BackupPlace } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { clusterInBackup, type FoundBackup, type Selection } from '../restore/backup-source.js';
import { NoSuchLog } from '../restore/restore-selection.js';

export type FoundLog = FoundBackup['others'][number];

/** What a backup has under one name. */
export interface ChosenLog {
  /** One log, or the partitions of `partitioned`. */
  readonly parts: readonly FoundLog[];
  readonly partitioned: ListedLog['partitionOf'];
  /** The dead-letter logs of the parts, in their order. */
  readonly deadLetters: readonly FoundLog[];
  readonly schedule: FoundLog | undefined;
  /** What is not restored with it. */
  readonly warnings: readonly string[];
}

/** Opens the newest restore point that has a log. @throws BackupError, LogError */
export async function pointWith(
  name: string,
  selection: Omit<Selection, 'logs'>,
  place: BackupPlace,
): Promise<FoundBackup> {
  try {
    // After the next backup, an interrupted restore must find the same records in this point.
    return await clusterInBackup(place, { ...selection, logs: [name], isExact: true });
  } catch (error) {
    if (!(error instanceof NoSuchLog)) throw error;
    const when = selection.atMs === undefined ? '' : ' up to that time';
    const message = `the backup has no log ${JSON.stringify(name)}${when}: check the name. If an earlier release has backed up only this log, use \`commitlog log restore default --from ${shellWord(place.name)} --as ${shellWord(name)}\``;
    throw new BackupError('usage', message, { path: place.name });
  }
}

/**
 * Finds the log that is to be restored.
 *
 * @param source from {@link pointWith}
 * @param target the name that it gets
 * @throws BackupError `usage`
 */
export function chosenLog(source: FoundBackup, name: string, target: string): ChosenLog {
  const partitions = source.others.filter(({ log }) => log.partitionOf?.name === name);
  const parts = partitions.length > 0 ? partitions : [plainLog(source, name, target)];
  // A run may have copied some partitions before a growth.
  const [partitioned] = partitions.map(({ log }) => log.partitionOf!).sort((one, other) => other.count - one.count);
  // A deleted one is listed only for the sake of its forks.
  const letterLogs = source.others.filter(({ log }) => log.deadLettersOf && log.stream?.forksOnlyMs === undefined);
  const deadLetters = parts.flatMap((part) => letterLogs.filter(({ log }) => log.deadLettersOf === part.log.id));
  const missing = (partitioned?.count ?? 1) - parts.length;
  const warnings = [
    ...(missing === 0
      ? []
      : [`the backup lacks ${missing} of the partitions of "${name}". To use the log, create them again`]),
    ...(name === defaultLog
      ? [`a backup has no settings for "${name}", so "${target}" gets 3 replicas and keeps all records`]
      : []),
  ];
  const schedule = source.others.find(({ log }) => log.name === scheduleNameOf(name));
  return { parts, partitioned, deadLetters, schedule, warnings };
}

/** @param reason completes the warning */
export function withoutDeadLetters(chosen: ChosenLog, reason: string): ChosenLog {
  const name = chosen.deadLetters[0]?.log.name;
  if (name === undefined) return chosen;
  const warning = `dead letters are not restored ${reason}. To read them, use \`commitlog log restore ${name} --from BACKUP --as NAME\``;
  return { ...chosen, deadLetters: [], warnings: [...chosen.warnings, warning] };
}

/** @param reason completes the warning. Default: no warning, because the user has chosen this */
export function withoutSchedule(chosen: ChosenLog, reason?: string): ChosenLog {
  const warnings = chosen.schedule && reason !== undefined ? [`the schedule is not restored${reason}`] : [];
  return { ...chosen, schedule: undefined, warnings: [...chosen.warnings, ...warnings] };
}

export function letterLogsOf({ id }: ListedLog, { deadLetters }: ChosenLog): readonly ListedLog[] {
  return deadLetters.flatMap(({ log }) => (log.deadLettersOf === id ? log : []));
}

/** The parts, their dead-letter logs, and then the schedule. */
export function logsOf({ parts, deadLetters, schedule }: ChosenLog): readonly FoundLog[] {
  return parts.concat(deadLetters, schedule ?? []);
}

function plainLog(source: FoundBackup, name: string, target: string): FoundLog {
  if (name === defaultLog) {
    const settings = { replicas: 3, retention: {} } as const;
    return { log: { id: defaultLog, name, settings, createdMs: 0 }, found: source.first };
  }
  const found = source.others.find(({ log }) => log.name === name)!;
  const { stream, deadLettersOf } = found.log;
  if (stream?.fork !== undefined) {
    const message = `"${name}" is a fork, whose first records belong to its source: restore both into a new cluster with \`commitlog restore BACKUP DIR --node-id ID --log ${shellWord(name)}\``;
    throw new BackupError('usage', message);
  }
  if (deadLettersOf !== undefined && target === name) {
    const message = `"${name}" has the dead letters of another log, and can only become an ordinary log: name that with --as`;
    throw new BackupError('usage', message);
  }
  return found;
}
