import { type BackupContents, directoriesOf, listName } from '../backup-contents.js';
import { type BackupPlace, copyNamed } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { damageOf, pointsFrom } from '../points.js';
import { type KnownLog, KnownLogs, logNameOf } from './known-logs.js';

/** Which logs an erasure concerns. */
export interface ErasureSelection {
  /** A name that a log or a partitioned log has in any restore point. */
  readonly name: string;
  /** Selects all logs whose names begin with `name`. Default: false. */
  readonly isPrefix?: boolean | undefined;
  /** Keeps the newest copy of each compacted log, and all of other logs. Default: false. */
  readonly onlyEarlierCopies?: boolean | undefined;
}

/** What an erasure removes from a backup. */
export interface Erasure {
  /** Each name of the logs and their dead-letter logs, with the number of points that lose it. */
  readonly logs: readonly { readonly log: string; readonly points: number }[];
  /** Number of restore points that lose a log. */
  readonly points: number;
  readonly copies: readonly string[];
  /** The erased logs that the last run has found. The next one copies them again if they exist. */
  readonly inLastRun: readonly string[];
  /** The forks that lose the records of their source, and keep their own. */
  readonly forks: readonly string[];
  /** The copies that stay because no point says whose they are. */
  readonly unknownCopies: readonly string[];
  /** A message for each point that stays as it is because it cannot be read. */
  readonly damage: readonly string[];
}

export interface ErasurePlan {
  readonly erasure: Erasure;
  readonly chosen: readonly KnownLog[];
}

interface Backup {
  readonly place: BackupPlace;
  readonly current: BackupContents;
}

/**
 * Finds what an erasure removes. It changes nothing.
 *
 * @param ids the logs of an earlier plan, which replace those with the name
 * @throws BackupError `usage` if the selection is empty
 */
export async function planErasure(
  selection: ErasureSelection,
  backup: Backup,
  ids?: ReadonlySet<string>,
): Promise<ErasurePlan> {
  const { place, current } = backup;
  const known = await KnownLogs.in(place, current);
  const named = ids ? known.all.filter(({ entry }) => ids.has(entry.id)) : namedLogs(selection, known, place);
  const chosen = selection.onlyEarlierCopies
    ? known.sameAs(named.filter(({ entry }) => entry.compaction !== undefined))
    : known.withDependents(named, ({ entry, scheduleOf }) => entry.deadLettersOf ?? scheduleOf);
  if (chosen.size === 0 && ids === undefined) {
    const what = selection.isPrefix ? `no log that begins with "${selection.name}" is` : `"${selection.name}" is not`;
    throw new BackupError('usage', `${what} compacted: leave out --earlier-copies to erase all records`);
  }
  const all = await place.copies();
  const copies = all.filter((copy) => known.ownersOf(copy).some((log) => chosen.has(log)));
  const removed = selection.onlyEarlierCopies
    ? await earlierCopies(copies, { known, chosen }, backup)
    : wholeLogs(copies, { known, chosen });
  const unknownCopies = all.filter((copy) => known.ownersOf(copy).length === 0);
  return { erasure: { ...removed, unknownCopies, damage: known.damage }, chosen: [...chosen] };
}

function namedLogs({ name, isPrefix }: ErasureSelection, known: KnownLogs, place: BackupPlace): readonly KnownLog[] {
  const isNamed = (found: string): boolean => (isPrefix ? found.startsWith(name) : found === name);
  const named = known.all.filter(({ entry }) => isNamed(logNameOf(entry)));
  if (named.length > 0) return named;
  const partition = known.all.find(({ entry }) => isNamed(entry.name))?.entry;
  const message = partition
    ? `"${partition.name}" is a partition: name the log "${logNameOf(partition)}"`
    : `${place.name} has no log ${isPrefix ? 'whose name begins with ' : ''}${JSON.stringify(name)} in any restore point: check the name`;
  throw new BackupError('usage', message, { path: place.name });
}

interface Choice {
  readonly known: KnownLogs;
  readonly chosen: ReadonlySet<KnownLog>;
}

type Removed = Omit<Erasure, 'unknownCopies' | 'damage'>;

function wholeLogs(copies: readonly string[], { known, chosen }: Choice): Removed {
  const namesOf = (logs: readonly KnownLog[]): string[] =>
    [...new Set(logs.map(({ entry }) => logNameOf(entry)))].sort();
  const withForks = known.withDependents([...chosen], ({ entry }) => entry.fork?.source);
  const pointsByName = new Map<string, Set<string>>();
  for (const { entry, points } of chosen) {
    const ofName = pointsByName.getOrInsert(logNameOf(entry), new Set());
    for (const point of points) ofName.add(point);
  }
  return {
    ...countsOf(pointsByName),
    copies,
    inLastRun: namesOf([...chosen].filter(({ points }) => points.has(listName))),
    forks: namesOf([...withForks.difference(chosen)]),
  };
}

/** A deleted log has its newest copy in an earlier point. */
async function earlierCopies(copies: readonly string[], { known, chosen }: Choice, backup: Backup): Promise<Removed> {
  const ids = new Set(Array.from(chosen, ({ entry }) => entry.id));
  const newest = new Set(backup.current.logs.flatMap(directoriesOf).map(copyNamed));
  const pointsByName = new Map<string, Set<string>>();
  /** The logs that a later point has. */
  const seen = new Set<KnownLog>();
  for (const { name, read } of await pointsFrom(backup.place, backup.current)) {
    const contents = await read().catch(damageOf);
    if (contents instanceof BackupError) continue;
    const entries = contents.logs.filter((entry) => ids.has(entry.id) && !entry.isErased);
    const isLastOf = (id: string): boolean => !known.withId(id).some((log) => seen.has(log));
    const last = entries.filter(({ id }) => isLastOf(id));
    for (const directory of last.flatMap(directoriesOf)) newest.add(copyNamed(directory));
    for (const log of known.sameAs(last.flatMap(({ id }) => known.withId(id)))) seen.add(log);
    const losing = entries.filter((entry) => directoriesOf(entry).some((each) => !newest.has(copyNamed(each))));
    for (const entry of losing) pointsByName.getOrInsert(logNameOf(entry), new Set()).add(name);
  }
  return { ...countsOf(pointsByName), copies: copies.filter((copy) => !newest.has(copy)), inLastRun: [], forks: [] };
}

function countsOf(pointsByName: ReadonlyMap<string, ReadonlySet<string>>): Pick<Erasure, 'logs' | 'points'> {
  const logs = [...pointsByName.keys()].sort().map((log) => ({ log, points: pointsByName.get(log)!.size }));
  return { logs, points: new Set(pointsByName.values().flatMap((points) => [...points])).size };
}
