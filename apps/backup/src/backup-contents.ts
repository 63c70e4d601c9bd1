import { crc32 } from 'node:zlib';
import { hasHyphenPart, isClassicLogName, scheduleTargetOf } from '@commitlog/api';
import type { GroupLogDescription, GroupSubscription, LogDescription } from '@commitlog/client';
import { BackupError } from './errors.js';

/** What backups stored by earlier releases do not have. */
type LaterSettings = Pick<
  LogDescription,
  'contentType' | 'ttlMs' | 'expireTimeMs' | 'fork' | 'deleteTimeMs' | 'deadLettersOf' | 'partition'
>;

/** The offsets of a batch. */
export type BatchRange = readonly [first: number, next: number];

/** A log in the backup of a cluster. */
export interface BackedUpLog
  extends Pick<LogDescription, 'name' | 'id' | 'retention' | 'compaction' | 'archive' | 'kafka' | 'createTimeMs'>,
    Partial<LaterSettings> {
  readonly replicas: 1 | 3 | 5;
  /** Whether nothing can be appended to the log. */
  readonly isClosed?: boolean;
  /** The directory of its records, below `logs`; absent if nothing was appended. */
  readonly directory?: string;
  /**
   * Of a compacted log: the directory of the first of its copies that have followed each other, one
   * after each compaction or trim. Absent if stored by an earlier release, which has replaced the
   * copy in its directory.
   */
  readonly series?: string | undefined;
  /** The compaction from which its copy was begun. A repair needs it if the head is lost. */
  readonly generation?: number | undefined;
  /**
   * Set if the cluster could not read some archived records. `end` is the offset after the last of
   * them, and `directories` have the readable ones before it.
   */
  readonly unreadable?: { readonly end: number; readonly directories: readonly string[] } | undefined;
  /** Whether a run has copied a blank. The list then needs version 4. */
  readonly hasBlanks?: boolean;
  /** Whether transactions wrote to the log around the time of the run. */
  readonly hasTransactions?: boolean;
  /** The batches of the transactions that were undecided at the cut. A restore blanks them. */
  readonly undecided?: readonly BatchRange[];
  /**
   * Once a log has had transactions: the ids of its cluster and of itself. Only that log continues
   * this copy, because a restored one may differ in which records are blanks.
   */
  readonly boundTo?: string;
  /** The version of the log at the cut, and the number of records in its copy, if that is sound. */
  readonly copied?: { readonly version: string; readonly records: number };
  /** Whether the run could not read the log to its end. */
  readonly isOutdated?: boolean;
  /** Whether the records have left the backup since. Only in earlier restore points. */
  readonly isErased?: boolean;
  /** Only from earlier releases: the copies that this compacted log no longer updates. */
  readonly earlierCopies?: readonly string[];
  /** Where the log began. Its copy may begin earlier. Absent if stored by an earlier release. */
  readonly firstOffset?: number | undefined;
  /** Offset of the next record, and a term: a log without records continues there. */
  readonly nextOffset: number;
  readonly term: number;
}

/** A consumer group in a backup. */
export interface BackedUpGroup {
  readonly name: string;
  readonly createTimeMs: number;
  readonly subscriptions?: readonly GroupSubscription[];
  /** The next offset to process in each log, by the id of the log. */
  readonly cursors: Readonly<Record<string, number>>;
  /** The true cursors, where the run has held `cursors` back because another log has failed. */
  readonly laterCursors?: Readonly<Record<string, number>>;
  /**
   * The epoch of each cursor's last reset. With it, a restore moves the cursor to the last result
   * of `transform`. Absent if stored by an earlier release.
   */
  readonly resetEpochs?: Readonly<Record<string, number>>;
  /** The name of the log with the results of `transform`, by the id of each input. */
  readonly outputs?: Readonly<Record<string, string>>;
  /** Whether the members take a replay for this group alone, by the id of each log. */
  readonly takesReplays?: Readonly<Record<string, boolean>>;
  /** Where the unfinished replays end, by the id of each dead-letter log. */
  readonly replayEnds?: Readonly<Record<string, number>>;
  /** Whether the group gets records again after a reset, by the id of each log. */
  readonly repeats?: Readonly<Record<string, boolean>>;
  /** The ranges of letters that are no longer pending, by the id of each dead-letter log. */
  readonly supersededLetters?: Readonly<Record<string, readonly (readonly [first: number, next: number])[]>>;
  /**
   * The offsets that an earlier restore has found for a partitioned output, by input id and then by
   * partition. After a growth, `3/8` is partition 3 at a count of 8.
   */
  readonly restoredResults?: Readonly<Record<string, readonly number[] | Readonly<Record<string, number>>>>;
  /** What Kafka clients have committed together with the cursors, by the id of each log. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** Which records after each cursor are finished, or wait for a retry. */
  readonly progress?: Readonly<Record<string, NonNullable<GroupLogDescription['progress']>>>;
  /** Only Kafka clients have used the group. */
  readonly expires?: boolean;
  /** Names and patterns of the paused logs. */
  readonly paused?: readonly string[];
}

/** What a run has found in the cluster: a restore point. */
export interface BackupContents {
  /** Whether all its logs and groups are the cluster at one instant. */
  readonly isCut?: boolean | undefined;
  /** That instant, or else when the run ended. Absent if stored by an earlier release. */
  readonly timeMs?: number | undefined;
  /** Since this time, every run has kept its predecessor as a point. */
  readonly pointsSinceMs?: number | undefined;
  /** Whether the run could not read all logs and groups. */
  readonly isIncomplete?: boolean | undefined;
  /** Absent if stored by an earlier release. */
  readonly clusterId?: string | undefined;
  readonly logs: readonly BackedUpLog[];
  readonly groups: readonly BackedUpGroup[];
  /** The settings of partitioned logs. Each partition has their number and hash too. */
  readonly partitioned?: readonly LogDescription[] | undefined;
  /** Set if the backup has only the log or partitioned log with this name, and its schedule. */
  readonly only?: string | undefined;
  /** The entries of the logs whose erasure has begun. The backup may still have their records. */
  readonly erasing?: readonly BackedUpLog[] | undefined;
}

/** The content of the file. */
export interface StoredContents extends BackupContents {
  /** Covers all other fields. Absent if stored by an earlier release. */
  readonly checksum?: number;
  readonly version: number;
  /** Deleted logs that forks still read. They are stored apart from `logs`. */
  readonly deletedLogs?: readonly BackedUpLog[];
}

export const listName = 'BACKUP.json';
/** The list in the backup of one plain log. */
export const onlyLogListName = 'LOG.json';
/** The `directory` of that log, whose records are in the backup's own directory. */
export const onlyDirectory = '.';
const keptName = /^BACKUP-(\d{1,15})\.json$/;

/** @throws BackupError `wrong-file`, whose cause is a SyntaxError if the text is damaged */
export function parseContents(text: string, path: string): BackupContents {
  try {
    const { checksum, ...stored } = JSON.parse(text) as StoredContents;
    if (checksum !== undefined && checksum !== checksumOf(stored)) {
      throw new SyntaxError('its checksum does not match (if you have edited the file, remove the field "checksum")');
    }
    const { version: found, clusterId, logs, deletedLogs = [], groups, partitioned, only } = stored;
    if (![1, 2, 3, 4, 5].includes(found)) throw new TypeError(`expected version 1 to 5, found ${String(found)}`);
    for (const [name, list] of Object.entries({ logs, deletedLogs, groups, partitioned: partitioned ?? [] })) {
      if (!Array.isArray(list)) throw new TypeError(`expected a list "${name}"`);
    }
    const { isCut, timeMs, pointsSinceMs, isIncomplete, erasing } = stored;
    return {
      isCut,
      timeMs,
      pointsSinceMs,
      isIncomplete,
      clusterId,
      logs: [...logs, ...deletedLogs],
      groups,
      partitioned,
      only,
      erasing,
    };
  } catch (cause) {
    const message = `${path} cannot be used: ${(cause as Error).message}`;
    throw new BackupError('wrong-file', message, { path, cause });
  }
}

/** The list as it is stored, with its version and checksum. */
export function storedContents(contents: BackupContents): StoredContents {
  const { isCut, timeMs, pointsSinceMs, isIncomplete, clusterId, logs, groups, partitioned, only } = contents;
  const stored: StoredContents = {
    version: logs.reduce((highest, log) => Math.max(highest, versionFor(log)), isCut ? 5 : 1),
    isCut,
    timeMs,
    pointsSinceMs,
    isIncomplete,
    clusterId,
    logs: logs.filter(({ deleteTimeMs }) => deleteTimeMs === undefined),
    deletedLogs: logs.filter(({ deleteTimeMs }) => deleteTimeMs !== undefined),
    groups,
    partitioned,
    only,
    erasing: contents.erasing,
  };
  return { checksum: checksumOf(stored), ...stored };
}

export function keptNameAt(timeMs: number): string {
  return `BACKUP-${timeMs}.json`;
}

export function isKeptName(name: string): boolean {
  return keptName.test(name);
}

export function timeOfKeptName(name: string): number {
  return Number(keptName.exec(name)![1]);
}

/** Whether a run may have chosen this name. The user may have other files next to the copies. */
export function isCopyDirectory(name: string): boolean {
  return /^(default|[0-9a-f]{32})(\.\d+)?$/.test(name);
}

/** The copies of a log are in the directories `id`, `id.2`, `id.3` and so on. */
export function partsOfName(directory: string): { readonly id: string; readonly number: number } {
  const [, id = directory, number = 1] = /^(.+)\.(\d+)$/.exec(directory) ?? [];
  return { id, number: Number(number) };
}

/** The same in two entries of a log, unless the later one may have other records. */
export function seriesOf({ series, directory }: BackedUpLog): string | undefined {
  return series ?? directory;
}

/** Whether a later run may have replaced the copy of an entry with one that lacks its values. */
export function mayBeReplaced({ compaction, series, directory }: BackedUpLog): boolean {
  return compaction !== undefined && directory !== undefined && series === undefined;
}

/** A renamed log keeps its id. A restored one keeps its name and its creation time. */
export function identitiesOf({ id, name, createTimeMs }: BackedUpLog): readonly string[] {
  return [id, `${createTimeMs} ${name}`];
}

/** The directories with the records of an entry, in the order of their offsets. */
export function directoriesOf({ directory, unreadable, isErased }: BackedUpLog): readonly string[] {
  return directory === undefined || isErased ? [] : [...(unreadable?.directories ?? []), directory];
}

/** The offset at which a log's own records began. A fork has the earlier ones from its source. */
export function ownStartOf({ fork }: Pick<BackedUpLog, 'fork'>): number {
  return fork?.offset ?? 0;
}

/** A reader refuses an unknown version, because it would drop settings or restore wrong records. */
function versionFor({ name, partition, compaction, kafka, unreadable, hasBlanks, undecided }: BackedUpLog): number {
  if (undecided !== undefined || scheduleTargetOf(name) !== undefined) return 5;
  if (unreadable !== undefined || hasBlanks) return 4;
  if (hasHyphenPart(name) || partition?.earlierPartitions !== undefined) return 3;
  const isClassic =
    isClassicLogName(name) && (partition?.hash ?? 'crc32') === 'crc32' && (compaction ?? kafka) === undefined;
  return isClassic ? 1 : 2;
}

function checksumOf(stored: StoredContents): number {
  return crc32(JSON.stringify(stored));
}
