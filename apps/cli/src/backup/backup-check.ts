import { type Finding, inspectLog, type Verification } from '@commitlog/log';
import type { World } from '../world.js';
import { type BackedUpLog, type BackupContents, directoryOf } from './backup-contents.js';

/**
 * Compares BACKUP.json with the directories of a backup.
 *
 * @param verified the result for each existing directory, by its path
 * @returns damage for each log whose records are missing
 */
export async function missingRecords(
  { dir, logs }: Pick<BackupContents, 'logs'> & { readonly dir: string },
  verified: ReadonlyMap<string, Verification>,
  components: Pick<World, 'files'>,
): Promise<Finding[]> {
  const findings: Finding[] = [];
  const report = (file: string, message: string): void => void findings.push({ severity: 'damage', file, message });
  if (logs.length === 0) {
    report('BACKUP.json', 'lists no logs: the first run did not finish, or was not allowed to read any');
  }
  for (const log of logs) {
    if (log.directory === undefined) continue;
    const [file, path] = [`logs/${log.directory}`, directoryOf(dir, log.directory)];
    const found = verified.get(path);
    if (found === undefined) report(file, `the directory of the log "${log.name}" is missing`);
    // A damaged log has its own findings. A directory without records does not store the offset at
    // which its log continues.
    if (found === undefined || !found.isSound || found.records === 0) continue;
    const { start } = await inspectLog({ dir: path }, components);
    const end = start.nextOffset + found.records;
    // An interrupted run leaves more records than BACKUP.json states.
    if (end < log.nextOffset) report(file, endsEarly(log, end));
  }
  return findings;
}

/** The message for a log whose records end before the offset in BACKUP.json. */
export function endsEarly({ name, nextOffset }: BackedUpLog, end: number): string {
  return `the log "${name}" ends at offset ${end}, but BACKUP.json expects ${nextOffset}`;
}
