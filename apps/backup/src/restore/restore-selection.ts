import { defaultLog } from '@commitlog/api';
import { replayGroupOf } from '@commitlog/record';
import { BackupError } from '../errors.js';
import type { RestoreSource } from './restore-source.js';

/**
 * Limits a restore to some logs and partitioned logs. It keeps their dead letters, the sources of
 * their forks, and the groups that read them.
 *
 * @throws BackupError `usage` if the source lacks one of the names
 */
export function selected(source: RestoreSource, names: readonly string[]): RestoreSource {
  const logs = source.others.map(({ log }) => log);
  const ids = new Set<string>(names.filter((name) => name === defaultLog));
  for (const name of names.filter((each) => each !== defaultLog)) {
    const named = logs.filter((log) => log.name === name || log.partitionOf?.name === name);
    if (named.length === 0) {
      const hint = source.isOneLog ? 'the backup of one log becomes "default", so leave out --log' : 'check --log';
      throw new BackupError('usage', `the source has no log ${JSON.stringify(name)}: ${hint}`);
    }
    for (const { id } of named) ids.add(id);
  }
  for (const { id, deadLettersOf = '' } of logs) if (ids.has(deadLettersOf)) ids.add(id);
  const sources = new Map(logs.map(({ id, stream }) => [id, stream?.fork?.source]));
  // The loop also visits the ids that it adds.
  for (const id of ids) ids.add(sources.get(id) ?? id);
  const readers = source.groups.filter(({ cursors }) => [...cursors.keys()].some((id) => ids.has(id)));
  // A replay that waits for a member has no cursor yet.
  const groups = new Set(readers.flatMap(({ name }) => [name, replayGroupOf(name)]));
  return {
    ...source,
    first: ids.has(defaultLog) ? source.first : { copies: [], isUnused: true },
    others: source.others.filter(({ log }) => ids.has(log.id)),
    groups: source.groups.filter(({ name }) => groups.has(name)),
  };
}
