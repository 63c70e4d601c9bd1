import { type BackupContents, listName, timeOfKeptName } from './backup-contents.js';
import type { BackupPlace } from './backup-place.js';
import { BackupError } from './errors.js';
import { isSchedule } from './schedule-logs.js';
import { timeText } from './words.js';

/*
 * A *restore point* is the list of logs and groups that one run has stored. All points refer to the
 * same copies of the records, each with its own range of offsets. The current point is BACKUP.json.
 * The next run keeps it as BACKUP-<time>.json before it replaces it.
 */

export interface Point {
  /** The name of its file. */
  readonly name: string;
  /** When its run ended. Unknown for the last point stored by an earlier release. */
  readonly timeMs: number | undefined;
  /** @throws BackupError `wrong-file` if it is damaged or missing, `unreadable-file` */
  readonly read: () => Promise<BackupContents>;
}

export interface EarlierPoint extends Point {
  readonly timeMs: number;
}

/** A restore point, as `backup --list` shows it. */
export interface PointSummary extends Pick<Point, 'name' | 'timeMs'> {
  /** Whether a restore uses it by default. */
  readonly isCurrent: boolean;
  /** Why it cannot be read. It then has no further fields. */
  readonly damage?: string;
  readonly clusterId?: string | undefined;
  /** Whether its run could not read all logs and groups. */
  readonly isIncomplete?: boolean;
  /** Without schedules. */
  readonly logs?: number;
  readonly groups?: number;
  /**
   * The range of the log that the caller has asked for; for a partitioned log, of each partition.
   */
  readonly ranges?: readonly {
    readonly log: string;
    readonly firstOffset?: number | undefined;
    readonly nextOffset: number;
  }[];
}

/** The current point of a backup of either kind; `undefined` if it has no list. */
export async function currentContents(place: BackupPlace): Promise<BackupContents | undefined> {
  return (await place.contents()) ?? (await place.onlyLogContents());
}

/** The points that runs have kept, oldest first. After an interruption, one is also the current. */
export async function keptPoints(place: BackupPlace): Promise<EarlierPoint[]> {
  const points = (await place.keptNames()).map((name) => ({
    name,
    timeMs: timeOfKeptName(name),
    async read(): Promise<BackupContents> {
      const [contents, path] = [await place.keptContents(name), place.pathOf(name)];
      if (contents === undefined) throw new BackupError('wrong-file', `${path} is missing`, { path });
      return contents;
    },
  }));
  return points.sort((one, other) => one.timeMs - other.timeMs);
}

/**
 * The points among which a restore chooses, the preferred one first.
 *
 * @param atMs leaves out the later points. Default: the current point comes first
 * @throws BackupError `usage` if there is no point at that time
 */
export async function pointsFrom(
  place: BackupPlace,
  current: BackupContents | undefined,
  atMs?: number,
): Promise<readonly Point[]> {
  const points: Point[] = (await keptPoints(place)).filter(({ timeMs }) => timeMs !== current?.timeMs).reverse();
  if (current !== undefined) points.unshift({ name: listName, timeMs: current.timeMs, read: async () => current });
  if (atMs === undefined) return points;
  const dated = points.filter((point): point is EarlierPoint => point.timeMs !== undefined);
  dated.sort((one, other) => other.timeMs - one.timeMs);
  const found = dated.filter(({ timeMs }) => timeMs <= atMs);
  if (found.length > 0) return found;
  const oldest = dated.at(-1);
  const has = oldest
    ? `the oldest is of ${timeText(oldest.timeMs)}`
    : 'an earlier release has written it: leave out --at';
  throw new BackupError('usage', `${place.name} has no restore point at or before ${timeText(atMs)}: ${has}`);
}

/**
 * Describes the restore points of a backup, oldest first. It needs no cluster.
 *
 * @param options.log only the points that have this log or partitioned log, with its offsets
 * @throws BackupError `wrong-file` if there is no backup, `unreadable-file`
 */
export async function listPoints(
  place: BackupPlace,
  { log: wanted }: { readonly log?: string | undefined } = {},
): Promise<readonly PointSummary[]> {
  const kind = await place.kind();
  if (kind === 'empty' || kind === 'node') throw place.noBackupError();
  const summaries: PointSummary[] = [];
  for (const { name, timeMs, read } of await pointsFrom(place, await currentContents(place))) {
    const point = { name, timeMs, isCurrent: name === listName };
    const contents = await read().catch(damageOf);
    if (contents instanceof BackupError) {
      summaries.push({ ...point, damage: contents.message });
      continue;
    }
    const { clusterId, isIncomplete = false, groups } = contents;
    const logs = contents.logs.filter((log) => !log.isErased && !isSchedule(log));
    const ranges = logs
      .filter((log) => wanted !== undefined && [log.name, log.partition?.name].includes(wanted))
      .map(({ name: log, firstOffset, nextOffset }) => ({ log, firstOffset, nextOffset }));
    if ((wanted === undefined ? logs : ranges).length === 0) continue;
    const counts = { logs: logs.length, groups: groups.length };
    summaries.push({ ...point, clusterId, isIncomplete, ...counts, ...(wanted !== undefined && { ranges }) });
  }
  return summaries.sort(({ timeMs: one = Number.MAX_VALUE }, { timeMs: other = Number.MAX_VALUE }) => one - other);
}

/** Returns the error of a point that is damaged, and throws any other. An outage is not damage. */
export function damageOf(error: unknown): BackupError {
  if (error instanceof BackupError && error.code === 'wrong-file') return error;
  throw error;
}
