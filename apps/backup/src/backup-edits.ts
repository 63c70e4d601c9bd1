import { shellWord } from '@commitlog/runtime/internal';
import { type BackedUpLog, type BackupContents, directoriesOf } from './backup-contents.js';
import { type BackupChange, type BackupPlace, copyNamed, type OpenBackup, unusedCopies } from './backup-place.js';
import { BackupError } from './errors.js';
import { damageOf, keptPoints } from './points.js';

/* Changes to a backup that need no cluster. */

/** Maximum number of choices in an error. */
const namedMax = 10;

/**
 * Deletes copies that the current restore point does not use. Earlier points lose their logs. If
 * one copy is refused, all stay.
 *
 * @param named their names, paths or addresses
 * @returns their names
 * @throws BackupError `wrong-input`, `wrong-file`
 */
export async function deleteCopies(place: BackupPlace, named: readonly string[]): Promise<readonly string[]> {
  const removeFrom = async (unused: readonly string[], change: BackupChange): Promise<ReadonlySet<string>> => {
    const copies = new Set(named.map((each) => chosen(each, unused, place)));
    await markErased(copies, { place, change });
    for (const copy of copies) await change.remove(copy);
    return copies;
  };
  if ((await place.kind()) === 'one-log') {
    const work = async (change: BackupChange): Promise<readonly string[]> => {
      const copies = await removeFrom(await place.copies(), change);
      await change.publish();
      return [...copies];
    };
    return await place.change(work, { isOneLog: true, repairs: false });
  }
  return await edit(place, async (contents, change) => {
    const copies = await removeFrom(await unusedCopies(contents.logs, place), change);
    await change.publish(contents);
    return [...copies];
  });
}

/**
 * Takes the logs of some copies out of the earlier points. Call it before they are removed, because
 * a later run may use their names for other records.
 */
export async function markErased(copies: ReadonlySet<string>, { place, change }: OpenBackup): Promise<void> {
  if (copies.size === 0) return;
  const losesCopy = (log: BackedUpLog): boolean => directoriesOf(log).some((each) => copies.has(copyNamed(each)));
  for (const point of await keptPoints(place)) {
    const contents = await point.read().catch(damageOf);
    if (contents instanceof BackupError || !contents.logs.some(losesCopy)) continue;
    await change.keep(point.name, { ...contents, logs: withErased(contents.logs, losesCopy) });
  }
}

/** A table that lacks some partitions would look whole, so those of a compacted log go together. */
function withErased(logs: readonly BackedUpLog[], losesCopy: (log: BackedUpLog) => boolean): readonly BackedUpLog[] {
  const tables = new Set(
    logs.flatMap((log) => (log.compaction && log.partition && losesCopy(log) ? log.partition.id : [])),
  );
  const isErased = (log: BackedUpLog): boolean => losesCopy(log) || tables.has(log.partition?.id ?? '');
  return logs.map((log) => (isErased(log) ? { ...log, isErased: true } : log));
}

/** Changes the backup of a cluster. @throws as {@link intactContents} */
export async function edit<T>(
  place: BackupPlace,
  work: (contents: BackupContents, change: BackupChange) => Promise<T>,
): Promise<T> {
  // A change would create the directory of a mistyped path.
  await intactContents(place);
  return await place.change(async (change) => work(await intactContents(place), change), {
    isOneLog: false,
    repairs: false,
  });
}

/** Without its list, every copy of a backup would look unused. @throws BackupError `wrong-file` */
export async function intactContents(place: BackupPlace): Promise<BackupContents> {
  const contents = await place.contents();
  const path = place.name;
  if (contents === undefined) throw new BackupError('wrong-file', `${path} is not the backup of a cluster`, { path });
  if (contents.damage === undefined) return contents;
  throw new BackupError('wrong-file', `${contents.damage.message}: run the backup with --repair first`, { path });
}

function chosen(named: string, names: readonly string[], place: BackupPlace): string {
  // A shell completes the name of a directory with a slash.
  const found = names.find((name) => [name, place.pathOf(name)].includes(named.replace(/\/$/, '')));
  if (found !== undefined) return found;
  const more =
    names.length > namedMax
      ? `, and more that \`commitlog log verify ${shellWord(place.name)} --json\` or \`commitlog backup ${shellWord(place.name)} --list --json\` lists`
      : '';
  const choices = names.length === 0 ? 'it has none' : `it has ${names.slice(0, namedMax).join(', ')}${more}`;
  throw new BackupError('wrong-input', `"${named}" is not an unused copy in ${place.name}: ${choices}`, {
    path: place.name,
  });
}
