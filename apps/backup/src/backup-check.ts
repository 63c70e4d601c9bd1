import type { Finding, Verification } from '@commitlog/log';
import { type BackedUpLog, type BackupContents, directoriesOf } from './backup-contents.js';
import { type BackupPlace, copyNamed, type FoundContents } from './backup-place.js';
import { BackupError } from './errors.js';
import { changedError, copyInBackup } from './log-copy.js';

/**
 * Compares BACKUP.json with the directories of a backup.
 *
 * @param verified the result for each existing copy, by its name followed by `/`
 * @returns damage for each log whose records are missing, and for each conflict between entries;
 *   and the number of records in compacted logs, which `verified` lacks
 */
export async function checkContents(
  { logs, damage }: FoundContents,
  verified: ReadonlyMap<string, Verification>,
  place: BackupPlace,
): Promise<{ readonly findings: readonly Finding[]; readonly records: number }> {
  const findings: Finding[] = [];
  let records = 0;
  const report = (file: string, message: string): void => void findings.push({ severity: 'damage', file, message });
  if (damage !== undefined) report('BACKUP.json', damage.message);
  else if (logs.length === 0) {
    report('BACKUP.json', 'lists no logs: the first run did not finish, or was not allowed to read any');
  }
  for (const conflict of conflictsIn(logs)) report('BACKUP.json', conflict);
  for (const log of logs) {
    if (log.directory === undefined) continue;
    if (log.unreadable !== undefined) report(copyNamed(log.directory), unreadableText(log));
    const file = copyNamed(log.directory);
    const found = verified.get(`${file}/`);
    if (found === undefined) report(file, `the directory of the log "${log.name}" is missing`);
    // A damaged log has its own findings. A directory without records does not store the offset at
    // which its log continues.
    if (found === undefined || !found.isSound || found.batches === 0) continue;
    const stored = await place.read(file);
    if (stored === undefined) throw changedError(place.pathOf(file));
    const { nextOffset: end, summary } = await copyInBackup(stored, place.pathOf(file));
    records += summary?.records ?? 0;
    // An interrupted run leaves more records than BACKUP.json states.
    if (end < log.nextOffset) report(file, endsEarly(log, end));
  }
  return { findings, records };
}

/** Adds the name of its log to each finding in a directory of the backup. */
export function withLogNames(findings: readonly Finding[], { logs }: BackupContents): readonly Finding[] {
  const names = new Map(logs.flatMap((log) => directoriesOf(log).map((directory) => [directory, log.name])));
  return findings.map((finding) => {
    const name = names.get(finding.file.split('/')[1]!);
    const owner =
      name === undefined ? 'records of earlier restore points, which are not repaired' : `the log "${name}"`;
    return { ...finding, message: `${finding.message} (${owner})` };
  });
}

/** The message for a log of which the cluster could not read all records. */
export function unreadableText({ name, unreadable }: BackedUpLog): string {
  return `the log "${name}" lacks records before offset ${unreadable!.end}, because its archive has lost them. Trim the log to that offset, or put the objects back and add --repair`;
}

/** The message for a log whose records end before the offset in BACKUP.json. */
export function endsEarly({ name, nextOffset }: BackedUpLog, end: number): string {
  return `the log "${name}" ends at offset ${end}, but BACKUP.json expects ${nextOffset}`;
}

type UniqueKey = 'id' | 'name' | 'directory';
const uniqueKeys: readonly UniqueKey[] = ['id', 'name', 'directory'];

const outdatedEntry = 'Run `commitlog backup BACKUP` again, or remove the outdated entry from BACKUP.json';
/** What to do if two entries have the same value in one of these fields. */
const remedies: Record<UniqueKey, string> = {
  id: outdatedEntry,
  name: outdatedEntry,
  directory:
    'Their records may be mixed: start another backup in an empty directory or prefix. To restore the other logs, remove both entries from BACKUP.json',
};

/**
 * Checks that no two entries share an id, a name or a directory. A list stored by an earlier
 * release may break this rule after a log was undeleted under another name.
 *
 * @returns a message for each conflict
 */
function conflictsIn(logs: readonly BackedUpLog[], keys = uniqueKeys): string[] {
  return keys.flatMap((key) => conflictsOf(key, logs));
}

function conflictsOf(key: UniqueKey, logs: readonly BackedUpLog[]): string[] {
  const shown = ({ name, id }: BackedUpLog): string => `"${name}" (id ${id})`;
  const owners = new Map<string, BackedUpLog>();
  const conflicts: string[] = [];
  for (const log of logs) {
    const value = log[key];
    if (value === undefined) continue;
    const owner = owners.get(value);
    if (owner === undefined) owners.set(value, log);
    // Two entries of one log have the same directory, and are reported for their id.
    else if (key === 'id' || owner.id !== log.id) {
      conflicts.push(
        `expected one log with the ${key} "${value}", found ${shown(owner)} and ${shown(log)}. ${remedies[key]}`,
      );
    }
  }
  return conflicts;
}

/** @throws BackupError `wrong-file` if two entries have the same value in one of the fields */
export function requireDistinct(
  dir: string,
  logs: readonly BackedUpLog[],
  keys: readonly UniqueKey[] = uniqueKeys,
): void {
  const [conflict] = conflictsIn(logs, keys);
  if (conflict === undefined) return;
  throw new BackupError('wrong-file', `the backup in ${dir} is inconsistent: ${conflict}`, { path: dir });
}
