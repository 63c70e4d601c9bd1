import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { hasHyphenPart, isClassicLogName } from '@commitlog/api';
import type { GroupSubscription, LogDescription } from '@commitlog/client';
import { hasErrorCode, replaceFile } from '@commitlog/runtime';
import { CommandError } from '../errors.js';
import { makeDirectory, readText, unwritable } from '../small-file.js';
import type { World } from '../world.js';

/** What backups of earlier releases do not have. */
type LaterSettings = Pick<
  LogDescription,
  'contentType' | 'ttlMs' | 'expireTimeMs' | 'fork' | 'deleteTimeMs' | 'deadLettersOf' | 'partition'
>;

/** A log in the backup of a cluster. */
export interface BackedUpLog
  extends Pick<LogDescription, 'name' | 'id' | 'retention' | 'compaction' | 'kafka' | 'createTimeMs'>,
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
interface StoredContents extends BackupContents {
  /** Covers all other fields. Earlier releases neither write nor read it. */
  readonly checksum?: number;
  readonly version: number;
  /**
   * Deleted logs that forks still read. They are not in `logs`, because earlier releases would
   * restore them as existing ones.
   */
  readonly deletedLogs?: readonly BackedUpLog[];
}

const fileName = 'BACKUP.json';
/** Replaces a damaged list. It may be older, because earlier releases do not update it. */
const copyName = `${fileName}.copy`;
const fileBytesMax = 256 * 1024 * 1024;
/** Maximum number of earlier lists in a backup. */
const keptMax = 10;
const keptName = /^BACKUP-(\d+)\.json$/;

/** The directory of a log's records in the backup of a cluster. */
export function directoryOf(backup: string, directory: string): string {
  return join(backup, 'logs', directory);
}

/** Every directory of records, also of logs that the cluster has no longer. */
export async function directoriesIn(backup: string, { files }: Pick<World, 'files'>): Promise<readonly string[]> {
  try {
    return await files.list(directoryOf(backup, ''));
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return [];
    throw error;
  }
}

/**
 * @returns `undefined` if the directory is not the backup of a cluster
 * @throws CommandError `wrong-file`, `unreadable-file`
 */
export function readContents(dir: string, world: Pick<World, 'files'>): Promise<BackupContents | undefined> {
  return readList(join(dir, fileName), world);
}

/**
 * Like {@link readContents}, but returns the copy of a damaged list. If that is unusable too, the
 * list is empty.
 */
export async function salvageContents(
  dir: string,
  world: Pick<World, 'files'>,
): Promise<(BackupContents & { readonly damage?: CommandError }) | undefined> {
  try {
    return await readContents(dir, world);
  } catch (damage) {
    if (!(damage instanceof CommandError && damage.cause instanceof SyntaxError)) throw damage;
    const copy = await readList(join(dir, copyName), world).catch(() => undefined);
    return { logs: [], groups: [], ...copy, damage };
  }
}

/** The cause of the error for a damaged file is a SyntaxError. */
async function readList(path: string, world: Pick<World, 'files'>): Promise<BackupContents | undefined> {
  let text: string;
  try {
    text = await readText(path, { bytesMax: fileBytesMax }, world);
  } catch (error) {
    if (error instanceof CommandError && hasErrorCode(error.cause, 'ENOENT', 'ENOTDIR')) return undefined;
    throw error;
  }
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
    throw new CommandError('wrong-file', message, { path, cause });
  }
}

/**
 * Replaces the list. The records must be synced before.
 *
 * @throws CommandError `unwritable-file`
 */
export async function writeContents(dir: string, contents: BackupContents, world: Pick<World, 'files'>): Promise<void> {
  await makeDirectory(dir, world);
  for (const name of [fileName, copyName]) await writeList(join(dir, name), contents, world);
}

/**
 * Saves a list under a name with the current time, so that later runs do not replace it. Beyond
 * {@link keptMax} such files, it removes older ones. The oldest stays: it precedes all rollbacks.
 *
 * @returns the path of the file
 * @throws CommandError `unwritable-file`
 */
export async function keepContents(
  dir: string,
  contents: BackupContents,
  world: Pick<World, 'files' | 'clock'>,
): Promise<string> {
  const pathAt = (timeMs: number | string): string => join(dir, `BACKUP-${timeMs}.json`);
  // List first, so that the new file stays even if the clock was set back.
  const times = (await world.files.list(dir)).flatMap((name) => keptName.exec(name)?.[1] ?? []);
  const [_oldest, ...later] = times.sort((one, other) => Number(one) - Number(other)).map(pathAt);
  const path = pathAt(world.clock.wallMs());
  await writeList(path, contents, world);
  for (const surplus of later.slice(0, -(keptMax - 2))) {
    await world.files.remove(surplus).catch((error: unknown) => {
      throw unwritable(error, surplus);
    });
  }
  return path;
}

/** The readable lists that {@link keepContents} has saved. */
export async function* readKeptContents(dir: string, world: Pick<World, 'files'>): AsyncGenerator<BackupContents> {
  for (const name of (await world.files.list(dir)).filter((each) => keptName.test(each))) {
    // No restore needs these lists, so a damaged one must not stop a run.
    const contents = await readList(join(dir, name), world).catch(() => undefined);
    if (contents !== undefined) yield contents;
  }
}

/**
 * Moves a file or a directory that cannot be read out of use. It may have the only copy of records.
 *
 * @returns its new path
 * @throws CommandError `unwritable-file`
 */
export async function setAside(dir: string, path: string, world: Pick<World, 'files' | 'clock'>): Promise<string> {
  const parent = join(dir, 'damaged');
  const kept = join(parent, `${world.clock.wallMs()}-${basename(path)}`);
  await makeDirectory(parent, world);
  try {
    await world.files.rename(path, kept);
    await world.files.syncDirectory(parent);
  } catch (error) {
    throw unwritable(error, kept);
  }
  return kept;
}

async function writeList(
  path: string,
  { clusterId, logs, groups, partitioned, only }: BackupContents,
  { files }: Pick<World, 'files'>,
): Promise<void> {
  const stored: StoredContents = {
    version: logs.reduce((highest, log) => Math.max(highest, versionFor(log)), 1),
    clusterId,
    logs: logs.filter(({ deleteTimeMs }) => deleteTimeMs === undefined),
    deletedLogs: logs.filter(({ deleteTimeMs }) => deleteTimeMs !== undefined),
    groups,
    partitioned,
    only,
  };
  const text = `${JSON.stringify({ checksum: checksumOf(stored), ...stored }, undefined, 2)}\n`;
  await replaceFile(files, { path, text, permissions: 0o666 }).catch((error: unknown) => {
    throw unwritable(error, path);
  });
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
