import { crc32 } from 'node:zlib';
import { hasHyphenPart, isClassicLogName } from '@commitlog/api';
import type { GroupSubscription, LogDescription } from '@commitlog/client';
import { BackupError } from './errors.js';

/** What backups of earlier releases do not have. */
type LaterSettings = Pick<
  LogDescription,
  'contentType' | 'ttlMs' | 'expireTimeMs' | 'fork' | 'deleteTimeMs' | 'deadLettersOf' | 'partition'
>;

/** A log in the backup of a cluster. */
export interface BackedUpLog
  extends Pick<LogDescription, 'name' | 'id' | 'retention' | 'compaction' | 'archive' | 'kafka' | 'createTimeMs'>,
    Partial<LaterSettings> {
  readonly replicas: 1 | 3 | 5;
  /** Whether nothing can be appended to the log. */
  readonly isClosed?: boolean;
  /** The directory of its records, below `logs`; absent if nothing was appended. */
  readonly directory?: string;
  /** Directories, relative to the backup, that this compacted log no longer updates. */
  readonly earlierCopies?: readonly string[];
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
  /**
   * The epoch of each cursor's last reset. With it, a restore moves the cursor to the last result
   * of `transform`. Earlier releases did not store it.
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
  /** Only Kafka clients have used the group. */
  readonly expires?: boolean;
}

/** What the backup of a cluster has, as of its last run. */
export interface BackupContents {
  /** Absent if the command or the servers were of an earlier release. */
  readonly clusterId?: string | undefined;
  readonly logs: readonly BackedUpLog[];
  readonly groups: readonly BackedUpGroup[];
  /** The settings of partitioned logs. Each partition has their number and hash too. */
  readonly partitioned?: readonly LogDescription[] | undefined;
  /** Set if the backup has only the partitioned or compacted log with this name. */
  readonly only?: string | undefined;
}

/** The content of the file. */
export interface StoredContents extends BackupContents {
  /** Covers all other fields. Earlier releases neither write nor read it. */
  readonly checksum?: number;
  readonly version: number;
  /**
   * Deleted logs that forks still read. They are not in `logs`, because earlier releases would
   * restore them as existing ones.
   */
  readonly deletedLogs?: readonly BackedUpLog[];
}

export const listName = 'BACKUP.json';
/** Maximum number of earlier lists in a backup. */
const keptMax = 10;
const keptName = /^BACKUP-(\d+)\.json$/;

/** @throws BackupError `wrong-file`, whose cause is a SyntaxError if the text is damaged */
export function parseContents(text: string, path: string): BackupContents {
  try {
    const { checksum, ...stored } = JSON.parse(text) as StoredContents;
    if (checksum !== undefined && checksum !== checksumOf(stored)) {
      throw new SyntaxError('its checksum does not match (if you have edited the file, remove the field "checksum")');
    }
    const { version: found, clusterId, logs, deletedLogs = [], groups, partitioned, only } = stored;
    if (![1, 2, 3].includes(found)) throw new TypeError(`expected version 1, 2 or 3, found ${String(found)}`);
    for (const [name, list] of Object.entries({ logs, deletedLogs, groups, partitioned: partitioned ?? [] })) {
      if (!Array.isArray(list)) throw new TypeError(`expected a list "${name}"`);
    }
    return { clusterId, logs: [...logs, ...deletedLogs], groups, partitioned, only };
  } catch (cause) {
    const message = `${path} cannot be used: ${(cause as Error).message}`;
    throw new BackupError('wrong-file', message, { path, cause });
  }
}

/** The list as it is stored, with its version and checksum. */
export function storedContents({ clusterId, logs, groups, partitioned, only }: BackupContents): StoredContents {
  const stored: StoredContents = {
    version: logs.reduce((highest, log) => Math.max(highest, versionFor(log)), 1),
    clusterId,
    logs: logs.filter(({ deleteTimeMs }) => deleteTimeMs === undefined),
    deletedLogs: logs.filter(({ deleteTimeMs }) => deleteTimeMs !== undefined),
    groups,
    partitioned,
    only,
  };
  return { checksum: checksumOf(stored), ...stored };
}

export function keptNameAt(timeMs: number): string {
  return `BACKUP-${timeMs}.json`;
}

export function isKeptName(name: string): boolean {
  return keptName.test(name);
}

/** The kept lists to remove when one is added. The oldest stays: it precedes all rollbacks. */
export function surplusKept(names: readonly string[]): readonly string[] {
  const timeOf = (name: string): number => Number(keptName.exec(name)![1]);
  return [...names].sort((one, other) => timeOf(one) - timeOf(other)).slice(1, -(keptMax - 2));
}

/** Earlier releases refuse a later version. They would drop its settings, or not find its names. */
function versionFor({ name, partition, compaction, kafka }: BackedUpLog): number {
  if (hasHyphenPart(name) || partition?.earlierPartitions !== undefined) return 3;
  const isClassic =
    isClassicLogName(name) && (partition?.hash ?? 'crc32') === 'crc32' && (compaction ?? kafka) === undefined;
  return isClassic ? 1 : 2;
}

function checksumOf(stored: StoredContents): number {
  return crc32(JSON.stringify(stored));
}
